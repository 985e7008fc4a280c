// SPDX-License-Identifier: Apache-2.0
#include "storage/apache_store.h"

#include <unistd.h>

#include <algorithm>

#include "base/bytes.h"
#include "logging/log.h"
#include "protocol/record.h"
#include "state/apache_config.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");
constexpr std::int64_t kCheckpointSlackMs = 3000;
constexpr std::size_t kCheckpointBytes = 4096;
constexpr int kQueueFileDepth = 2;  // consumequeue/TOPIC/QUEUE/FILE

// Whether there is a file in one of the topics' queues.
Result<bool> any_queue_file(io::FileSystem& files, const std::string& directory, int depth) {
  const auto there = files.exists(directory);
  if (!there || !*there) return there;
  const auto entries = GANTRY_TRY(files.list(directory));
  for (const io::DirectoryEntry& entry : entries) {
    if (depth == 0 && !entry.is_directory) return true;
    if (depth == 0 || !entry.is_directory) continue;
    const auto found = any_queue_file(files, directory + "/" + entry.name, depth - 1);
    if (!found || *found) return found;
  }
  return false;
}

}  // namespace

Result<void> ApacheStore::mark_in_use() {
  auto marked = io::write_file_atomically(files_, path("abort"), std::to_string(::getpid()));
  if (marked || marked.error().code != ErrorCode::kDiskFull) return marked;
  kLog.warn("the store is not marked as in use for RocketMQ: {}", marked.error().message);
  return {};
}

Result<void> ApacheStore::mark_stopped() {
  // The marker is missing if the disk was full at the start.
  const auto marked = GANTRY_TRY(in_use());
  if (!marked) return {};
  GANTRY_TRY(files_.remove(path("abort")));
  return files_.sync_directory(root_);
}

Result<LogPosition> ApacheStore::replay_start(const replog::Log& log) const {
  const std::int64_t file_bytes = log.file_bytes();
  std::int64_t safe_ms = INT64_MAX;
  const auto aborted = GANTRY_TRY(in_use());
  if (aborted) {
    safe_ms = std::min(checkpoint_time_ms(kLogTimeAt), checkpoint_time_ms(kQueuesTimeAt)) -
              kCheckpointSlackMs;
  }
  LogPosition start = log.files_end() - file_bytes;
  for (; start > log.begin(); start = start - file_bytes) {
    std::string head(protocol::kRecordBytesMin, '\0');
    GANTRY_TRY(log.peek(start, head));
    const auto magic = load_be<std::uint32_t>(head.data() + 4);
    if (magic != protocol::kRecordMagicV1 && magic != protocol::kRecordMagicV2) continue;
    const bool v6 = (load_be<std::int32_t>(head.data() + protocol::kSysFlagAt) &
                     protocol::sys_flag::kBornHostV6) != 0;
    if (load_be<std::int64_t>(head.data() + 48 + (v6 ? 20 : 8)) <= safe_ms) break;
  }
  return start;
}

Result<LogPosition> ApacheStore::queues_end(const replog::Log& log,
                                            LogPosition replay_start) const {
  const auto there = GANTRY_TRY(any_queue_file(files_, path("consumequeue"), kQueueFileDepth));
  if (!there) return log.begin();
  const auto aborted = GANTRY_TRY(in_use());
  return aborted ? replay_start : log.files_end();
}

std::int64_t ApacheStore::checkpoint_time_ms(std::size_t at) const {
  const auto bytes = io::read_file(files_, path("checkpoint"));
  if (!bytes || bytes->size() < at + sizeof(std::int64_t)) return 0;
  return load_be<std::int64_t>(bytes->data() + at);
}

Result<void> ApacheStore::write(const state::StateMachine& state, const replog::Log& log) {
  GANTRY_TRY(
      state::write_apache_config(files_, state::render_apache_config(state), path("config")));
  std::string checkpoint(kCheckpointBytes, '\0');
  store_be<std::int64_t>(checkpoint.data() + kLogTimeAt, log.last_store_time_ms());
  store_be<std::int64_t>(checkpoint.data() + kQueuesTimeAt, log.last_store_time_ms());
  // Keep the index time, because Gantry never adds to RocketMQ's index files.
  store_be<std::int64_t>(checkpoint.data() + kIndexTimeAt, index_time_ms());
  store_be<std::int64_t>(checkpoint.data() + kCommittedAt, log.committed().v);
  return io::write_file_atomically(files_, path("checkpoint"), checkpoint);
}

}  // namespace gantry::storage

// SPDX-License-Identifier: Apache-2.0
#include "storage/dedup_index.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "runtime/process_limits.h"
#include "storage/digest_text.h"
#include "storage/record_facts.h"
#include "storage/record_step.h"

namespace gantry::storage {
namespace {

constexpr std::string_view kDedupQueue = "window";
constexpr std::int64_t kDedupFileBytes = 300'000 * index::ConsumeQueue::kEntryBytes;
constexpr std::size_t kDedupOpenFiles = 2;
constexpr std::int64_t kDedupEntriesPerRead = 4096;

std::size_t dedup_capacity() {
  constexpr std::int64_t kBytesMax = 512 << 20;
  const std::int64_t bytes = std::min(runtime::process_limits().memory_bytes / 16, kBytesMax);
  return static_cast<std::size_t>(bytes) / DedupWindow::kEntryBytes;
}

DedupEntry dedup_entry(const index::QueueEntry& entry) {
  return {entry.position, static_cast<std::uint64_t>(entry.tags_code)};
}

}  // namespace

bool is_first_copy(const protocol::RecordView& record) {
  return record.reconsume_times == 0 &&
         (record.prepared_transaction_offset == 0 ||
          std::holds_alternative<LiteLink>(step_in(record.prepared_transaction_offset)));
}

DedupIndex::DedupIndex(io::FileSystem& files, std::string directory,
                       const config::BrokerConfig& config, const Clock& clock,
                       const state::ClockSteps& steps)
    : config_(config),
      clock_(clock),
      steps_(steps),
      queues_(files, std::move(directory), kDedupFileBytes, kDedupOpenFiles),
      window_(dedup_capacity(), static_cast<std::uint64_t>(clock.steady_us())) {}

Result<void> DedupIndex::load(LogPosition log_begin, LogPosition log_applied, bool writes_lost) {
  window_.clear();
  GANTRY_TRY(queues_.reload(log_begin, log_applied, writes_lost));
  index::ConsumeQueue* const queue = queues_.find(kDedupQueue, 0);
  return queue == nullptr || queue->min() == queue->max() ? Result<void>() : fill_window(*queue);
}

// Store time is not known yet, so ages count from the newest entry.
Result<void> DedupIndex::fill_window(index::ConsumeQueue& queue) {
  const auto newest = GANTRY_TRY(queue.at(queue.max() - 1));
  const std::int64_t newest_ms = dedup_entry(newest).store_ms(clock_.wall_ms());
  const QueueOffset lowest =
      std::max(queue.min(), queue.max() - static_cast<std::int64_t>(window_.capacity()));
  QueueOffset at = queue.max();
  while (at > lowest) {
    at = std::max(lowest, at - kDedupEntriesPerRead);
    const auto entry = GANTRY_TRY(queue.at(at));
    if (age_ms(dedup_entry(entry), newest_ms) > 1000 * config_.dedup_window_s) break;
  }
  std::vector<index::QueueEntry> entries(kDedupEntriesPerRead);
  while (true) {
    const auto count = GANTRY_TRY(queue.read(at, entries));
    if (count == 0) return {};
    for (const index::QueueEntry& entry : std::span(entries).first(count)) {
      if (!entry.blank() && entry.size > 0) window_.add(dedup_entry(entry));
    }
    at += static_cast<std::int64_t>(count);
  }
}

void DedupIndex::add(const protocol::RecordView& record, std::string_view digest_text) {
  if (!is_first_copy(record)) return;
  const std::uint64_t digest = DigestText::parse(digest_text);
  const DedupEntry entry = DedupEntry::of(digest, record.position, record.store_timestamp_ms);
  window_.add(entry);
  queues_.append(kDedupQueue, 0, queues_.get(kDedupQueue, 0).max(),
                 {record.position, static_cast<std::int32_t>(record.total_size),
                  static_cast<std::int64_t>(entry.code)},
                 record.position + record.total_size);
}

Result<void> DedupIndex::add_original(const protocol::RecordView& record) {
  auto original = GANTRY_TRY(protocol::decode_record(record.body));
  original.store_timestamp_ms = record.born_timestamp_ms;
  original.position = record.position;
  original.total_size = record.total_size;
  add(original, RecordFacts::of(original.properties).digest);
  return {};
}

bool DedupIndex::is_intact() {
  queues_.watch([] {});
  queues_.check_bounds([](std::string_view, LogPosition) { return true; });
  index::ConsumeQueue* const queue = queues_.find(kDedupQueue, 0);
  if (queue == nullptr) return true;
  std::vector<index::QueueEntry> entries(kDedupEntriesPerRead);
  QueueOffset at =
      std::max(queue->min(), queue->max() - static_cast<std::int64_t>(window_.capacity()));
  while (queue->damage().empty() && at < queue->max()) {
    const std::size_t count = queue->read(at, entries).value_or(0);
    if (count == 0) return false;
    at += static_cast<std::int64_t>(count);
  }
  return queue->damage().empty();
}

std::int64_t DedupIndex::age_ms(const DedupEntry& entry, std::int64_t now_ms) const {
  const std::int64_t unstepped_ms = now_ms - steps_.since(entry.position);
  return unstepped_ms - entry.store_ms(unstepped_ms);
}

// An entry that seems to be days ahead is so old that its time has wrapped.
void DedupIndex::expire(std::int64_t now_ms) {
  constexpr std::int64_t kAheadMsMax = 86'400'000;
  while (const DedupEntry* const oldest = window_.oldest()) {
    const std::int64_t age = age_ms(*oldest, now_ms);
    if (age <= 1000 * config_.dedup_window_s && age > -kAheadMsMax) return;
    window_.drop_oldest();
  }
  window_.clear();
}

}  // namespace gantry::storage

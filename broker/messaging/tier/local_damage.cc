// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/tier/local_damage.h"

#include <algorithm>

#include "errors/cause.h"
#include "replog/log_repair.h"

namespace gantry::broker {

LogPosition upload_start(storage::StoreView& storage) {
  // A trim can be in flight when tiered storage is enabled. It then deletes records that were never
  // uploaded. Skip those.
  return std::max(storage.state().tier().offloaded_end(),
                  std::min(storage.state().trim_position(), storage.log().begin()));
}

Result<void> recreate_lost_files(storage::StoreWriter& storage) {
  const replog::Log& log = storage.log();
  while (storage.state().tier().is_enabled() && upload_start(storage) < log.begin()) {
    if (const auto made = storage.prepend_log_file(); !made) {
      return make_error(ErrorCode::kCorrupt, Cause::kDamagedLog,
                        "a log file is missing: " + made.error().message);
    }
    storage.log_repair().report_damage(log.begin(), log.begin() + log.file_bytes());
    storage.queues().for_each([](std::string_view, std::int32_t, const index::ConsumeQueue& queue) {
      queue.report_damage({QueueOffset(0), queue.min()});
    });
  }
  return {};
}

bool upload_awaits_repair(storage::StoreView& storage) {
  const LogPosition from = upload_start(storage);
  const LogPosition to = storage.log().files().file_start(from) + storage.log().file_bytes();
  return storage.log_repair().is_damaged(from, to) || storage.queue_repair().is_running();
}

void report_damage(storage::StoreView& storage, const tier::FoundDamage& damage,
                   LogPosition seen_at) {
  for (const replog::DamagedRange& range : damage.log) {
    storage.log_repair().report_damage(range.from, range.to);
  }
  for (const auto& [queue, range] : damage.queues) {
    const auto begin = storage.state().topics().begin(queue.first);
    if (begin && *begin <= seen_at) storage.report_damage(queue.first, queue.second, range);
  }
}

std::string describe_damage(storage::StoreView& storage) {
  std::string problem = storage.log_repair().problem();
  if (problem.empty()) problem = storage.queue_repair().error();
  return problem.empty() ? problem : numbered(Cause::kDamagedLog, problem);
}

}  // namespace gantry::broker

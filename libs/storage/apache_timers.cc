// SPDX-License-Identifier: Apache-2.0
#include "storage/apache_timers.h"

#include <fmt/core.h>

#include <algorithm>
#include <limits>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/decimal.h"
#include "logging/log.h"
#include "protocol/properties.h"
#include "protocol/timer_bodies.h"
#include "storage/record_facts.h"
#include "storage/record_step.h"
#include "storage/topic_records.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");
constexpr const char* kCheckpoint = "config/timercheck";
constexpr std::int64_t kPrecisionMs = 1000;
constexpr std::string_view kRollTimes = "TIMER_ROLL_TIMES";
constexpr std::size_t kTimerCheckpointBytes = 4096;  // the file's size: one page

// RocketMQ has delivered the timers up to `delivered` whose queue offset is below `taken`.
struct Progress {
  state::TimerKey delivered{};
  QueueOffset taken{};
};

state::TimerKey last_before(std::int64_t out_ms) {
  return {out_ms - 1, LogPosition(std::numeric_limits<std::int64_t>::max())};
}

Result<Progress> read_progress(const Parts& parts) {
  const auto bytes = io::read_file(parts.files, parts.path(kCheckpoint));
  if (!bytes && bytes.error().code == ErrorCode::kNotFound) return Progress{};
  if (!bytes) return std::unexpected(bytes.error());
  const auto checkpoint = protocol::TimerCheckpoint::decode(*bytes);
  if (!checkpoint) {
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("{}: {}; which timers RocketMQ has delivered is not known; "
                                  "remove the file to have all that are stored delivered again",
                                  parts.path(kCheckpoint), checkpoint.error().message));
  }
  if (checkpoint->next_ms <= 0) return Progress{};
  return Progress{last_before(checkpoint->next_ms), QueueOffset(checkpoint->queue_offset)};
}

// Finds the timer records that a later copy has replaced. RocketMQ copies a long-running timer and
// counts the copies. Gantry may have moved a timer before the store was given back to RocketMQ.
class Copies {
 public:
  // Call in log order.
  void add(const protocol::RecordView& record, const RecordFacts& facts) {
    const auto rolls = leading_number<std::int32_t>(property_of(record, kRollTimes));
    const RecordStep step = step_in(record.prepared_transaction_offset);
    if (const auto* const moved = std::get_if<TimerMove>(&step)) {
      replaced_.insert(moved->from);
    } else if (rolls > 0) {
      replace_one(identity(record, facts, rolls - 1));
    }
    by_identity_.emplace(identity(record, facts, rolls), record.position);
  }
  bool is_replaced(LogPosition position) const { return replaced_.contains(position); }

 private:
  static std::string_view property_of(const protocol::RecordView& record, std::string_view name) {
    return protocol::find_property(record.properties, name).value_or("");
  }
  // The unique key is not enough: a producer may send a message again for another time.
  static std::string identity(const protocol::RecordView& record, const RecordFacts& facts,
                              std::int32_t rolls) {
    return fmt::format("{} {} {} {} {} {} {}", rolls, facts.timer_out_ms, record.born_timestamp_ms,
                       record.body_crc, property_of(record, protocol::property::kRealTopic),
                       property_of(record, protocol::property::kRealQueueId), facts.uniq_key);
  }
  void replace_one(const std::string& identity) {
    while (const auto found = by_identity_.extract(identity)) {
      if (replaced_.insert(found.mapped()).second) return;
    }
  }

  std::unordered_multimap<std::string, LogPosition> by_identity_;
  std::set<LogPosition> replaced_;
};

ApacheTimers timers_behind(Parts& parts, const state::TimerKey& delivered,
                           const Progress& apache = {}) {
  ApacheTimers timers{delivered, {}, {}};
  Copies copies;
  for_each_record(parts, state::kTimerTopic, 0, {}, [&](const protocol::RecordView& record) {
    const RecordFacts facts = RecordFacts::of(record.properties);
    const TimerEntry timer{{facts.timer_out_ms, record.position},
                           static_cast<std::int32_t>(record.total_size),
                           !facts.recalled_key.empty()};
    // A recall stays pending until all timers of its due time have been delivered.
    if (timer.recall ? timer.key.out_ms < delivered.out_ms : timer.key <= delivered) return;
    if (!timer.recall && timer.key <= apache.delivered && record.queue_offset < apache.taken) {
      return timers.replaced.push_back(timer.key);  // it was already delivered
    }
    if (!timer.recall) copies.add(record, facts);  // a second recall does no harm
    timers.waiting.push_back(timer);
  });
  const auto is_replaced = [&](const TimerEntry& timer) {
    return copies.is_replaced(timer.key.position);
  };
  for (const TimerEntry& timer : timers.waiting) {
    if (is_replaced(timer)) timers.replaced.push_back(timer.key);
  }
  std::erase_if(timers.waiting, is_replaced);
  return timers;
}

}  // namespace

Result<void> leave_timers_to_apache(io::FileSystem& files, const std::string& store_root,
                                    QueueOffset from, std::int64_t now_ms) {
  for (const char* name : {"timerlog", "timerwheel"}) {
    const std::string path = store_root + "/" + name;
    const auto exists = GANTRY_TRY(files.exists(path));
    if (exists) GANTRY_TRY(files.remove_recursively(path));
  }
  const protocol::TimerCheckpoint checkpoint{.next_ms = now_ms / kPrecisionMs * kPrecisionMs,
                                             .log_position = 0,
                                             .queue_offset = from.v,
                                             .masters_queue_offset = from.v,
                                             .version = {}};
  std::string bytes = checkpoint.encode();
  bytes.resize(kTimerCheckpointBytes);
  const std::string path = store_root + "/" + kCheckpoint;
  GANTRY_TRY(files.create_directories(io::parent_directory(path)));
  return io::write_file_atomically(files, path, bytes);
}

Result<ApacheTimers> read_apache_timers(Parts& parts) {
  const auto apache = GANTRY_TRY(read_progress(parts));
  state::TimerKey delivered = apache.delivered;
  for_each_record(parts, state::kTimerTopic, 0, apache.taken,
                  [&](const protocol::RecordView& record) {
                    const std::int64_t out_ms = RecordFacts::of(record.properties).timer_out_ms;
                    if (out_ms > 0) delivered = std::min(delivered, last_before(out_ms));
                  });
  return timers_behind(parts, delivered, apache);
}

Result<void> index_apache_timers(Parts& parts, bool is_imported) {
  const auto timers =
      GANTRY_TRY(is_imported ? timers_behind(parts, parts.state.timers().delivered())
                             : read_apache_timers(parts));
  GANTRY_TRY(parts.timers.clear());
  const std::vector<TimerEntry>& waiting = timers.waiting;
  for (const TimerEntry& timer : waiting) parts.timers.add(timer, timer.key.position + timer.size);
  if (const auto messages = std::ranges::count(waiting, false, &TimerEntry::recall); messages > 0) {
    kLog.info("taking over {} pending timer messages", messages);
  }
  return {};
}

}  // namespace gantry::storage

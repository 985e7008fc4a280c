// SPDX-License-Identifier: Apache-2.0
#include "backup/carry_over.h"

#include <set>

#include "backup/pending_records.h"
#include "state/system_topics.h"
#include "storage/record_step.h"
#include "storage/timer_order.h"

namespace gantry::backup {
namespace {

constexpr std::size_t kEndsPerCommand = 100;

class Carrier {
 public:
  Carrier(const state::StateMachine& state, LogExtension& log, QueueEnds ends,
          LogPosition dedup_from)
      : state_(state), log_(log), ends_(std::move(ends)), pending_(state, dedup_from) {}

  Result<void> record_queue_ends() {
    std::vector<state::QueueEnd> ends;
    for (const auto& [topic, queues] : ends_.topics) {
      if (state_.topics().find(topic) == nullptr) continue;
      for (const auto& [id, end] : queues) ends.push_back({topic, id, QueueOffset(end)});
    }
    for (std::span rest(ends); !rest.empty();) {
      const std::size_t count = std::min(rest.size(), kEndsPerCommand);
      GANTRY_TRY(log_.append(
          state::set_queue_ends_command(log_.stamp(), rest.first(count), state_.applied())));
      rest = rest.subspan(count);
    }
    return {};
  }

  Result<void> take_earlier(const protocol::RecordView& record) {
    if (pending_.waits(record)) GANTRY_TRY(write_again(record));
    if (!pending_.is_in_dedup_window(record)) return {};
    const bool is_wrapped = replog::internal_kind(record).has_value();
    auto fields =
        log_.internal(replog::InternalRecord::kOriginal, is_wrapped ? record.body : record.bytes);
    fields.born_timestamp_ms = (is_wrapped ? record.born_timestamp_ms : record.store_timestamp_ms) +
                               state_.clock_steps().since(record.position);
    return log_.fits(fields) ? log_.append(fields) : Result<void>();
  }

  // A delay level delivers in the order of its queue, so its later messages move as well.
  Result<void> move_later_delays(LogPosition begin) {
    if (moved_levels_.empty()) return {};
    return log_.scan(begin, [this](const protocol::RecordView& record) {
      const bool moves =
          record.topic == state::kScheduleTopic && moved_levels_.contains(record.queue_id);
      return moves ? write_again(record) : Result<void>();
    });
  }

 private:
  Result<void> write_again(const protocol::RecordView& record) {
    protocol::RecordFields fields = protocol::fields_of(record);
    fields.queue_offset = QueueOffset(ends_.topics[std::string(record.topic)][record.queue_id]++);
    fields.store_timestamp_ms = log_.store_ms();
    storage::RecordStep step = storage::TimerMove{record.position};
    std::string properties;
    if (record.topic == state::kTimerTopic)
      fields.properties = properties = storage::properties_for_move(record);
    if (record.topic == state::kTransHalfTopic) step = storage::TransactionStep{record.position};
    if (record.topic == state::kScheduleTopic) {  // its age decides when it is due
      step = storage::DelayStep{record.queue_id + 1, record.queue_offset};
      fields.store_timestamp_ms =
          record.store_timestamp_ms + state_.clock_steps().since(record.position);
      moved_levels_.insert(record.queue_id);
    }
    fields.prepared_transaction_offset = storage::to_field(step);
    return log_.append(fields);
  }

  const state::StateMachine& state_;
  LogExtension& log_;
  QueueEnds ends_;
  const PendingRecords pending_;
  std::set<std::int32_t> moved_levels_;  // by queue id
};

}  // namespace

Result<void> carry_over(Archive& archive, const Earlier& earlier, LogPosition begin,
                        const state::StateMachine& state, LogExtension& log) {
  const auto text = earlier.queue_ends.read(archive);
  auto ends = GANTRY_TRY(text ? QueueEnds::decode(*text) : std::unexpected(text.error()));
  Carrier carrier(state, log, std::move(ends), LogPosition(earlier.dedup_from));
  GANTRY_TRY(carrier.record_queue_ends());
  for (const Piece& piece : earlier.records) {
    const auto records = GANTRY_TRY(piece.read(archive));
    GANTRY_TRY(
        for_each_record(records, [&](const auto& record) { return carrier.take_earlier(record); }));
  }
  GANTRY_TRY(carrier.move_later_delays(begin));
  return log.append(state::trim_log_command(log.stamp(), begin));
}

}  // namespace gantry::backup

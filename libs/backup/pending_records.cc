// SPDX-License-Identifier: Apache-2.0
#include "backup/pending_records.h"

#include <algorithm>

#include "protocol/body_codec.h"
#include "replog/internal_topic.h"
#include "state/system_topics.h"
#include "storage/dedup_index.h"
#include "storage/record_facts.h"

namespace gantry::backup {

PendingRecords::PendingRecords(const state::StateMachine& state, LogPosition dedup_from)
    : timers_(state.timers()), delays_(state.delays()), dedup_from_(dedup_from) {
  for (const auto& [position, open] : state.transactions().all()) halves_.push_back(position);
}

bool PendingRecords::waits(const protocol::RecordView& record) const {
  if (record.topic == state::kTransHalfTopic)
    return std::ranges::binary_search(halves_, record.position);
  if (record.topic == state::kScheduleTopic)
    return record.queue_offset >= delays_.next(record.queue_id + 1);
  if (record.topic != state::kTimerTopic) return false;
  const auto facts = storage::RecordFacts::of(record.properties);
  if (facts.recalled_key.empty()) return timers_.waits({facts.timer_out_ms, record.position});
  return record.position >= timers_.moved_below() &&
         facts.timer_out_ms >= timers_.delivered().out_ms;
}

bool PendingRecords::is_in_dedup_window(const protocol::RecordView& record) const {
  if (record.position < dedup_from_) return false;
  if (const auto kind = replog::internal_kind(record))
    return kind == replog::InternalRecord::kOriginal;
  return storage::is_first_copy(record) &&
         !storage::RecordFacts::of(record.properties).digest.empty();
}

Result<void> for_each_record(std::string_view records,
                             const std::function<Result<void>(const protocol::RecordView&)>& take) {
  while (!records.empty()) {
    const auto record = GANTRY_TRY(protocol::decode_record(records));
    GANTRY_TRY(take(record));
    records.remove_prefix(record.total_size);
  }
  return {};
}

template <class F, protocol::Is<QueueEnds> T>
void describe(F& f, T& t) {
  f("topics", t.topics);
}

std::string QueueEnds::encode() const { return protocol::encode_body(*this); }

Result<QueueEnds> QueueEnds::decode(std::string_view text) {
  return protocol::decode_body<QueueEnds>("the queue ends", text);
}

}  // namespace gantry::backup

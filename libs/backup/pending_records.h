// SPDX-License-Identifier: Apache-2.0
// The data that a broker still needs from its offloaded log files, besides segments. Plain values.
#pragma once

#include <functional>
#include <vector>

#include "protocol/record.h"
#include "state/state_machine.h"

namespace gantry::backup {

class PendingRecords {
 public:
  // `dedup_from` is the start of the deduplication window.
  PendingRecords(const state::StateMachine& state, LogPosition dedup_from);

  // Whether the record is a timer, recall, delayed message or half message that is still pending.
  bool waits(const protocol::RecordView& record) const;
  bool is_in_dedup_window(const protocol::RecordView& record) const;
  LogPosition dedup_from() const { return dedup_from_; }

 private:
  state::TimerTable timers_;
  state::DelayTable delays_;
  std::vector<LogPosition> halves_;  // ascending
  LogPosition dedup_from_;
};

// `records` follow each other without gaps.
Result<void> for_each_record(std::string_view records,
                             const std::function<Result<void>(const protocol::RecordView&)>& take);

// By topic and queue id. A queue whose messages are all offloaded cannot be rebuilt from the log.
struct QueueEnds {
  std::map<std::string, std::map<std::int32_t, std::int64_t>> topics;

  std::string encode() const;
  static Result<QueueEnds> decode(std::string_view text);
};

}  // namespace gantry::backup

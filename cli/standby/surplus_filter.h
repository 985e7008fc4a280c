// SPDX-License-Identifier: Apache-2.0
// Decides which records beyond a fork must be sent again. A message can have several records, and
// the new primary may hold the first of them. No I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "client/send_request.h"
#include "protocol/record.h"
#include "storage/delay_levels.h"

namespace gantry::cli {

enum class LeftOut : std::uint8_t {
  kOpenTransaction,
  kEarlierCommit,  // its half message precedes the fork
  kEarlierRecall,  // its timer precedes the fork
  kRolledBack,
  kRecalled,
  kCopy,
  kRetry,  // its original or a later retry is sent
  kInternal,
};

// Pass all records in log order to preview(), and then again to take().
class SurplusFilter {
 public:
  SurplusFilter(LogPosition fork, std::int64_t file_bytes, storage::DelayLevels levels,
                bool keeps_earlier_commits)
      : fork_(fork),
        file_bytes_(file_bytes),
        levels_(std::move(levels)),
        keeps_earlier_commits_(keeps_earlier_commits) {}

  void preview(const protocol::RecordView& record);
  std::optional<client::OutgoingMessage> take(const protocol::RecordView& record);

  // Call after the last take(). Counts of 0 are omitted.
  std::map<LeftOut, std::int64_t> left_out() const;
  // The size of the expired or corrupt ranges between the fork and `end`, where the log ended.
  std::int64_t missing_bytes(LogPosition end) const;

 private:
  using TimerName = std::tuple<std::string, std::string, std::string>;
  static TimerName timer_name(const protocol::RecordView& record);
  using MessageName = std::tuple<std::string, std::string, std::uint32_t>;  // topic, id, body's CRC
  static MessageName message_name(const protocol::RecordView& record, std::string_view topic);

  bool admits(const protocol::RecordView& record);
  bool admits_transaction_end(const protocol::RecordView& record, LogPosition half);
  bool admits_retry(const protocol::RecordView& record);
  bool is_copy(const protocol::RecordView& record) const;
  bool leave_out(LeftOut reason);
  std::int64_t due_ms(const protocol::RecordView& record) const;

  const LogPosition fork_;
  const std::int64_t file_bytes_;
  const storage::DelayLevels levels_;
  const bool keeps_earlier_commits_;
  LogPosition previewed_end_ = fork_;
  std::map<LogPosition, LogPosition> gaps_;                 // end -> start of each missing range
  std::set<std::pair<std::int32_t, QueueOffset>> delayed_;  // level and offset of each original
  struct Recall {
    LogPosition last;  // it cancels the timers that were sent before this position
    bool has_timer = false;
  };
  std::map<TimerName, Recall> recalls_;
  struct Failures {
    bool is_sent_again = false;                 // to all groups
    std::map<std::string, LogPosition> last{};  // the last retry or dead letter of each group
  };
  std::map<MessageName, Failures> failures_;
  std::set<LogPosition> open_halves_;
  std::set<LogPosition> earlier_halves_;  // relocated from before the fork
  std::map<LeftOut, std::int64_t> left_out_;
};

}  // namespace gantry::cli

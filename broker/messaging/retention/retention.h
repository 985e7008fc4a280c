// SPDX-License-Identifier: Apache-2.0
// When old log files may go, by RocketMQ's rules: older than fileReservedTime at the hour
// deleteWhen (or at any hour when the disk is fuller than diskMaxUsedSpaceRatio), regardless of age
// above diskSpaceCleanForciblyRatio; above diskSpaceWarningLevelRatio messages are refused. A file
// is old when its last message is; the file that is being written, and the one before if the log
// goes on in an empty one, always stay. Whoever needs something in what goes (retention_hold.h) is
// asked to make way before. The decision is a replicated trim; files are deleted when it is
// applied. With tiered storage, only offloaded files go, and nothing is given up. They also go by
// tierLocalTime, by tierLocalBytes and when the disk is nearly full. Leader only, log shard only;
// never waits for the disk.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "broker/common/log_lookup.h"
#include "broker/messaging/context.h"
#include "broker/messaging/queue/retention_hold.h"
#include "broker/messaging/retention/relocation_budget.h"
#include "broker/messaging/retention/retention_rules.h"
#include "broker/messaging/tier/tiering.h"

namespace gantry::broker {

class Retention final : private LifecycleListener {
 public:
  struct Users {
    std::vector<RetentionHold*> waiting;  // their messages are never offloaded
    RetentionHold* timers = nullptr;      // one of them
    std::vector<RetentionHold*> leases;   // they can read offloaded messages
  };
  Retention(MessagingContext& context, Tiering& tiering, Users users)
      : LifecycleListener(context.lifecycle, Stage::kBackground),
        context_(context),
        tiering_(tiering),
        users_(std::move(users)) {}

  // One round. `at_any_hour` (code 329): expired files go now.
  void run(bool at_any_hour);
  // Used part of the log's disk, 0 to 1; -1: unknown.
  double disk_ratio() const;

 private:
  void on_started() override;
  void on_stopping() override {
    timer_.reset();
    repeat_timer_.reset();
  }
  void on_leading(Term /*term*/) override { run(false); }  // only a leader trims
  // One search for what may go: begun by run(), ends in finish().
  struct Round {
    std::int64_t reserved_ms = 0;  // fileReservedTime
    Reach reach = Reach::kNothing;
    bool is_early = false;  // by the rules for offloaded files
  };
  void begin_round(const Round& round);
  void begin_early_round();
  std::vector<RetentionHold*> users() const;
  bool is_over_local_bytes(LogPosition begin) const;
  // How far the log may go for lack of disk space.
  LogPosition end_of_forced_trim() const;
  // Up to where `user` is asked to make way.
  LogPosition relocation_limit(const RetentionHold& user, LogPosition keep, const Round& round);
  // Whether the record at `position` has been stored for longer than is reserved.
  bool old(LogPosition position, std::int64_t store_ms, const Round& round) const;
  void refuse_messages_if_full(double used_percent);
  // Whether the file that begins there is complete and another with messages follows.
  bool complete(LogPosition file) const;
  // The first file whose successor begins with a message that is not old.
  LogPosition first_not_followed_by_old(LogLookup& lookup, const Round& round) const;
  void check_last_message(LogPosition file, const Round& round);
  std::optional<std::int64_t> scan_last_message_ms(LogPosition file) const;
  void finish(LogPosition keep, const Round& round);
  // Asks those users that need something below `keep` to make way, from the one at `first` on.
  void ask_users(std::size_t first, LogPosition keep, const Round& round);
  // Up to where nobody needs the log any more.
  LogPosition spare_needed(LogPosition keep, const Round& round) const;
  void trim(LogPosition keep);

  // Store time of the last message of a complete file, found by reading its end once.
  struct LastMessage {
    LogPosition file;
    std::optional<std::int64_t> store_ms;
  };

  void end_round();

  MessagingContext& context_;
  Tiering& tiering_;
  const Users users_;
  bool is_early_round_due_ = false;
  bool is_disk_nearly_full_ = false;
  RelocationBudget budget_;
  LogPosition trimmed_to_;  // by this process
  bool running_ = false;    // a round or its trim
  bool asked_ = false;      // somebody asked for a round meanwhile; it follows
  std::optional<LastMessage> last_message_;
  std::unique_ptr<runtime::Timer> timer_, repeat_timer_;
};

}  // namespace gantry::broker

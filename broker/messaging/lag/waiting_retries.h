// SPDX-License-Identifier: Apache-2.0
// Counts the messages that wait for a retry: sent-back messages that are not due yet, and popped
// messages whose consumer has postponed them. Leader only, log shard only.
//
// No index has the group of a delayed message. The first query of a term therefore reads the
// pending ones, newest first. Later ones are counted as they commit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/lifetime.h"
#include "broker/common/log_lookup.h"
#include "broker/messaging/context.h"
#include "state/timer_table.h"

namespace gantry::broker {

class WaitingRetries final : private LifecycleListener, private storage::CommitObserver {
 public:
  WaitingRetries(MessagingContext& context, std::size_t bytes_max);
  ~WaitingRetries() override;

  // Whether count() is exact yet. Starts reading the pending messages if that has not begun.
  bool catch_up();
  // The group's waiting messages that came from `topic`.
  std::int64_t count(std::string_view group, std::string_view topic);
  // The topics from which the group has sent back messages that still wait.
  std::vector<std::string> topics_of(std::string_view group) const;
  // Whether the memory budget is exhausted, so that further messages are not counted.
  bool is_full() const { return bytes_ >= bytes_max_; }

 private:
  // Maps a retry topic and the messages' original topic to the number of messages.
  using Counts = std::map<std::pair<std::string, std::string>, std::int64_t>;
  struct Delayed {
    QueueOffset offset;  // in the queue of its delay level
    Counts::iterator count;
  };
  // The entries before `end` of a queue of delayed messages or timers have yet to be read.
  struct Unread {
    std::string_view topic;
    std::int32_t queue_id = 0;
    QueueOffset end;
  };

  void on_message(const protocol::RecordView& record, std::int64_t tags_code) override;
  void on_following() override;
  void on_stopping() override { on_following(); }
  void read_on();
  void read_piece(LogLookup& lookup);
  void add(const protocol::RecordView& record, std::int64_t tags_code);
  void release(Counts::iterator count);
  void drop_delivered();

  MessagingContext& context_;
  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  Counts counts_;
  std::map<std::int32_t, std::deque<Delayed>> levels_;  // by delay level, in the order of offsets
  // Retries that have become timers, because their log file was deleted.
  std::map<state::TimerKey, Counts::iterator> timers_;
  LogPosition timers_moved_below_;
  std::vector<Unread> unread_;
  std::optional<Lifetime> tenure_;  // set from the first query of a term to its end
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Which message has to be at which place of which queue, worked out from the committed log alone: a
// topic has what follows its creation, and nothing of an earlier topic of its name. Throws
// Violation when the log itself is wrong: two messages at one place.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "state/state_machine.h"
#include "storage/storage.h"

namespace gantry::simtest {

class ExpectedQueues final : private state::StateMachine::Listener {
 public:
  // `log`: every byte that was ever committed, from position 0 on.
  explicit ExpectedQueues(std::string_view log);

  // Throws Violation unless the member's queues lead to exactly these messages, as far as its log
  // goes back.
  void compare(storage::Storage& member, int number) const;
  bool has_message(std::string_view topic, std::int32_t queue_id, QueueOffset offset) const;
  // Of all messages of the topics that exist.
  std::set<LogPosition> positions() const;

 private:
  using Places = std::map<QueueOffset, LogPosition>;

  void on_topics_changed(std::span<const std::string> names) override;
  void read(const protocol::RecordView& record);

  state::StateMachine machine_;
  std::set<std::int64_t> steps_;  // taken, as records hold them
  std::map<std::string, std::map<std::int32_t, Places>, std::less<>> topics_;  // those that exist
};

}  // namespace gantry::simtest

// SPDX-License-Identifier: Apache-2.0
// Tracks the topics that one NameServer has yet to receive. A large topic table is sent in parts,
// in name order. Sending it once is called a round. Topics that change during a round are sent
// between its parts.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "protocol/register_broker.h"
#include "state/topic_table.h"

namespace gantry::broker {

class RegistrationParts {
 public:
  // A part of this size holds about 700 topics, which the shard copies in one loop iteration.
  static constexpr std::size_t kPartBytes = 128 << 10;
  // If more topics than this have changed, the whole table is sent instead of the changes.
  static constexpr std::size_t kChangesMax = 10'000;

  struct Part {
    protocol::RegistrationPart place;
    std::vector<const protocol::TopicConfig*> topics;  // valid until the table changes
    // The topic table's version at the start of the latest transfer of all topics.
    protocol::DataVersion version;
  };

  // Schedules sending all topics once (a "round"), after any round that is in progress.
  void want_round() { wants_round_ = true; }
  void want(const std::set<std::string>& changed);
  // Forgets all unsent topics. The next topic change then causes the whole topic table to be sent.
  void forget() { *this = RegistrationParts(); }

  // Records that this version of the table is being sent whole, in a single registration.
  void note_all_told(protocol::DataVersion version) {
    forget();
    version_ = version;
  }
  bool has_only_changes() const { return !wants_round_ && !next_; }
  bool pending() const { return wants_round_ || next_ || !changed_.empty(); }
  // Returns the next part to send. pending() must be true.
  Part take(const state::TopicTable& table);

 private:
  Part take_changes(const state::TopicTable& table);
  Part take_of_round(const state::TopicTable& table);

  bool wants_round_ = false;
  // While the whole table is being sent, this is the first topic of the next part.
  std::optional<std::string> next_;
  // The topic table's version when sending all topics last began; nullopt before that.
  std::optional<protocol::DataVersion> version_;
  std::set<std::string> changed_;
  bool changes_are_next_ = false;
};

}  // namespace gantry::broker

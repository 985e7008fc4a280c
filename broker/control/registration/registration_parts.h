// SPDX-License-Identifier: Apache-2.0
// Tracks the topics that one NameServer has yet to receive, and splits a large table into parts. A
// round sends every topic once, in name order. Topics that change meanwhile go into separate parts,
// which alternate with those of the round.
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
  // About 3,000 topics, which take some milliseconds to encode.
  static constexpr std::size_t kPartBytes = 512 << 10;
  // More changes than this wait for a round.
  static constexpr std::size_t kChangesMax = 10'000;

  struct Part {
    protocol::RegistrationPart place;
    std::vector<const protocol::TopicConfig*> topics;  // valid until the table changes
    protocol::DataVersion version;                     // of the table when the round began
  };

  // Requests a new round, which starts after the current one.
  void want_round() { wants_round_ = true; }
  void want(const std::set<std::string>& changed);
  // Drops everything that is pending. The next request starts a round.
  void forget() { *this = RegistrationParts(); }

  // The NameServer gets this version of the table in one registration.
  void note_all_told(protocol::DataVersion version) {
    forget();
    version_ = version;
  }
  bool has_only_changes() const { return !wants_round_ && !next_; }
  bool pending() const { return wants_round_ || next_ || !changed_.empty(); }
  // Requires pending().
  Part take(const state::TopicTable& table);

 private:
  Part take_changes(const state::TopicTable& table);
  Part take_of_round(const state::TopicTable& table);

  bool wants_round_ = false;
  std::optional<std::string> next_;               // the topic at which the current round continues
  std::optional<protocol::DataVersion> version_;  // empty until a round has begun
  std::set<std::string> changed_;
  bool changes_are_next_ = false;
};

}  // namespace gantry::broker

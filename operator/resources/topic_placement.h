// SPDX-License-Identifier: Apache-2.0
// Keeps topics on their broker sets: decides where each GantryTopic belongs, takes the steps of its
// moves, and watches the topics that are moving without a resource. Not thread-safe.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/placement.h"
#include "operator/common/managed_kind.h"
#include "operator/resources/topic_sets.h"

namespace gantry::ops {

class TopicPlacement {
 public:
  TopicPlacement(client::Connections& connections, const Clock& clock)
      : placer_(connections, clock, {.copies_users = false}) {}

  // Begins a pass. `sets` includes the draining ones.
  void read(std::vector<BrokerSet> sets);
  void read_again();
  client::TopicPlacer& placer() { return placer_; }

  ManagedKind::Scope scope(const CustomResource& resource, const protocol::TopicConfig& topic,
                           bool is_established);
  // Takes the next steps toward the sets that scope() has chosen in this pass.
  ManagedKind::Besides move(const CustomResource& resource, const std::string& topic);
  bool has_judged() const { return has_judged_; }
  // Maps a draining set to a topic of this pass that is open there, but not on all its other sets.
  const std::map<std::string, std::string>& needing_draining_sets() const { return needing_; }

  // Ends a pass by handling the topics that move() has not seen. Returns false while one joins.
  bool watch_others(const Claimed& claimed);

 private:
  struct Choice {
    Names sets{};
    bool is_new = false;  // nobody uses the topic yet, so its sets need not join
    std::string fixed_because{};
  };
  std::vector<TopicOnSet> sets_of(const CustomResource& resource, const std::string& topic) const;
  // Fails with kUnavailable if the choice has to wait. Any other error rejects the spec.
  Result<void> choose(const CustomResource& resource, const protocol::TopicConfig& topic,
                      bool is_established, Choice& choice);
  std::string warning_of_more_queues(const protocol::TopicConfig& topic);

  client::TopicPlacer placer_;
  std::vector<BrokerSet> sets_;
  std::map<std::string, std::int64_t> queues_;  // by set: current and future writable queues
  std::map<std::string, Names> chosen_;         // by topic, in this pass
  Names moved_;                                 // in this pass
  std::map<std::string, std::string> needing_;
  bool has_judged_ = false;  // scope() was called in this pass
};

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
// Copies the chosen topics of another cluster. Topics take turns, and one that fails does not stop
// the others. Owned by the main thread.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/common/topic_data.h"
#include "cli/mirror/mirror_topic.h"

namespace gantry::cli {

class Mirror {
 public:
  struct Choice {
    std::function<bool(const std::string& topic)> wants;
    std::map<std::string, std::string> renamed;  // broker sets that have another name here
    bool with_retries = false;  // also the retry and dead-letter topics of the topics' groups
  };

  Mirror(MirroredClusters clusters, Choice choice)
      : clusters_(clusters), choice_(std::move(choice)) {}

  // Discovers new topics, queues and leaders, and retries the topics that have failed.
  Outcome refresh();
  // Checks the sources for new messages.
  void look();
  void copy_some();
  Outcome copy_groups();

  bool caught_up() const;
  std::int64_t copied() const { return copied_; }
  // The number of topics selected at the last refresh.
  std::size_t topics() const { return topics_; }
  // Returns the errors of the topics that have failed since the last call.
  std::vector<Error> take_errors() { return std::exchange(errors_, {}); }

 private:
  using Plan = TopicMirror::Plan;

  Outcome note_leaderless_sources();
  // Warns once per set about settings that the target lacks, and notes whether the set has pops.
  void inspect_source(const Plan& plan);
  void note_hidden_pops(const Plan& plan, std::string_view why);
  Outcome create_groups();
  std::expected<std::vector<Plan>, Failure> make_plans();
  Outcome add_group_topics(const TopicMap& all, TopicMap& chosen) const;
  std::expected<BrokerNode, Failure> target_of(const BrokerNode& source) const;
  // Drops the mirrors for which `step` fails.
  void for_each(const std::function<Result<void>(TopicMirror&)>& step);
  void failed(const Plan& plan, Error error);

  MirroredClusters clusters_;
  const Choice choice_;
  std::vector<BrokerNode> sources_, targets_;                           // the leaders
  std::map<std::pair<std::string, std::string>, TopicMirror> mirrors_;  // by topic and broker set
  std::set<std::string> source_sets_;                                   // all that were ever seen
  struct Source {
    bool has_pop_timers = false;  // it is RocketMQ 5, and its timers can be read
    bool hides_pops = false;      // its POP retry topics are copied, even without --retries
    client::PopRecords pops{client::PopRecords::Depth::kAll};
  };
  std::map<std::string, Source> inspected_;  // by address
  std::vector<Error> errors_;
  std::size_t topics_ = 0;
  std::int64_t copied_ = 0;
};

}  // namespace gantry::cli

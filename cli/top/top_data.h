// SPDX-License-Identifier: Apache-2.0
// What `gantry top` shows: broker sets with their leaders, the rates of topics, and the lag of
// groups. A refresh asks for as many topics and groups as its time allows, and begins with those
// that it has not asked for the longest time: a large cluster has older numbers, and no wrong ones.
// Owned by the main thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/context.h"
#include "cli/common/failure.h"
#include "cli/common/summary_source.h"

namespace gantry::cli {

struct SetRow {
  std::string cluster;
  std::string name;
  std::string leader;  // its address; empty: there is none
  std::size_t members = 0;
  double in_per_s = 0, out_per_s = 0;
  double disk_ratio = 0;
  std::string error;  // not empty: the leader does not answer
};

struct TopicRow {
  std::string topic;
  std::int64_t messages = 0;       // that are stored
  std::optional<double> in_per_s;  // from the second look on
};

struct GroupRow {
  std::string group;
  std::int64_t lag = 0;
  double out_per_s = 0;  // average of the last minute
};

class TopData {
 public:
  explicit TopData(Context& context) : context_(context) {}

  // Looks at each topic and group once, or stops after `budget`.
  Outcome refresh(std::chrono::milliseconds budget);

  const std::vector<SetRow>& sets() const { return sets_; }
  std::vector<TopicRow> topics() const;
  std::vector<GroupRow> groups() const;

 private:
  struct Looked {
    std::vector<std::string> brokers;  // broker sets that have it
    std::int64_t asked_us = 0;
  };
  struct Topic : Looked {
    TopicRow row;
    std::int64_t end = 0;     // sum of the queues' ends,
    std::int64_t end_us = 0;  // at that time
  };
  struct Group : Looked {
    GroupRow row;
  };

  std::int64_t now_us() const { return context_.env.clock.steady_us(); }
  void refresh_sets(const std::vector<BrokerNode>& nodes);
  void ask_leader(SetRow& set);
  Outcome refresh_names();
  using Sources = std::map<std::string, SummarySource, std::less<>>;  // by broker set
  void look(const std::string& name, Topic& topic, Sources& sources);
  void look(const std::string& name, Group& group, Sources& sources);

  Context& context_;
  std::vector<SetRow> sets_;
  std::map<std::string, BrokerNode, std::less<>> leaders_;  // that answer, by broker set
  struct Silence {
    std::int64_t since_us = 0;
    std::string error;
  };
  std::map<std::string, Silence, std::less<>> silent_;  // those that do not, by address
  std::map<std::string, Topic, std::less<>> topics_;
  std::map<std::string, Group, std::less<>> groups_;
  std::int64_t names_us_ = 0;  // when topics and groups were listed
};

}  // namespace gantry::cli

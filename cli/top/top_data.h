// SPDX-License-Identifier: Apache-2.0
// The data that `gantry top` shows: broker sets with their leaders, topic rates and group lag. A
// refresh queries as many topics and groups as its time allows, least recently queried first. In a
// large cluster the numbers are therefore older, but not wrong. Owned by the main thread.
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
  std::string leader;  // address; empty if there is no leader
  std::size_t members = 0;
  double in_per_s = 0, out_per_s = 0;
  double disk_ratio = 0;
  std::string error;  // set if the leader does not respond
};

struct TopicRow {
  std::string topic;
  std::int64_t messages = 0;       // stored messages
  std::optional<double> in_per_s;  // known from the second sample on
};

struct GroupRow {
  std::string group;
  std::int64_t lag = 0;
  double out_per_s = 0;  // average of the last minute
};

class TopData {
 public:
  explicit TopData(Context& context) : context_(context) {}

  // Queries each topic and group once, or stops after `budget`.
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
    std::int64_t end = 0;     // sum of the queues' end offsets
    std::int64_t end_us = 0;  // when `end` was sampled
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
  std::map<std::string, BrokerNode, std::less<>> leaders_;  // responding, by broker set
  struct Silence {
    std::int64_t since_us = 0;
    std::string error;
  };
  std::map<std::string, Silence, std::less<>> silent_;  // unreachable leaders, by address
  std::map<std::string, Topic, std::less<>> topics_;
  std::map<std::string, Group, std::less<>> groups_;
  std::int64_t names_us_ = 0;  // when topics and groups were listed
};

}  // namespace gantry::cli

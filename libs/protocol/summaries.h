// SPDX-License-Identifier: Apache-2.0
// Code 290007: the offsets of many topics and the lag of many groups in one request, for tools.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::protocol {

struct SummariesHeader {
  static constexpr std::size_t kNamesMax = 200;  // in each list

  std::string_view topics;  // separated by ';'
  std::string_view groups;
  bool with_ages = false;
  bool with_order = false;
  // Asks for `term` and `loads` instead of the summaries.
  bool for_scaling = false;
  // With for_scaling: the topics of each group, as positions in `topics`, such as "0,1;1".
  std::string_view group_topics{};
  bool ignores_filters = false;  // with for_scaling: every message counts, as a drain needs

  static void fields(auto& f, auto& t) {
    f.may("topics", t.topics);
    f.may("groups", t.groups);
    f.may("withAges", t.with_ages);
    f.may("withOrder", t.with_order);
    f.may("forScaling", t.for_scaling);
    f.may("groupTopics", t.group_topics);
    f.may("ignoreFilters", t.ignores_filters);
  }
};

struct TopicSummary {
  std::vector<std::int64_t> min_offsets, max_offsets;  // by queue id
  // These two are set only for `with_order`.
  std::optional<bool> is_static{};
  std::optional<std::string> ordered_by{};  // a group that consumes the topic in order, or empty
};

struct GroupSummary {
  std::int64_t lag = 0;
  std::int64_t retained_lag = 0;  // without messages that have been deleted
  std::int64_t missed = 0;        // deleted unconsumed after the group began their queue
  std::int64_t oldest_ms = 0;     // store time of the oldest unconsumed message, or 0
  double consume_tps = 0;
  bool online = false;
  // Only for `with_ages`: whether the members' subscriptions differ, or messages wait for a retry.
  // Neither necessarily shows in the lag.
  std::optional<bool> has_symptoms{};
};

// A group's work on one broker set, in the requested topics and in its retry topics. A retired
// topic counts as absent.
struct GroupLoad {
  std::int64_t lag = 0;
  std::int64_t ready = 0;  // the part of `lag` that has not been delivered
  // Counters that grow within a term, unless a topic or the group is deleted. `redelivered` is the
  // part of `delivered` that was popped again, or that a pull from an earlier offset has made ready
  // again. `stored` counts all messages of these topics, also those that the filter rejects.
  std::int64_t delivered = 0, redelivered = 0, stored = 0;
  std::vector<std::int32_t> queues{};  // the readable queues of each requested topic
  // Only for a group that consumes lite topics: how many of them have lag.
  std::optional<std::int64_t> lite_topics{};
  std::int64_t consumers = 0;
  // Whether the latest delivery was an unordered pop. Absent before the first delivery.
  std::optional<bool> shares_queues{};
  bool broadcasts = false;
  bool is_throttled = false;
};

// Leaves out unknown topics, and the names that would make the response too large.
struct Summaries {
  std::map<std::string, TopicSummary, std::less<>> topics;
  std::map<std::string, GroupSummary, std::less<>> groups;
  // Only for_scaling. `loads` follows the order of the requested groups, and may end early. A
  // member that is not the leader rejects the request.
  std::optional<std::int64_t> term{};
  std::optional<std::vector<GroupLoad>> loads{};

  std::string to_json() const;
  static Result<Summaries> from_json(std::string_view body);
};

}  // namespace gantry::protocol

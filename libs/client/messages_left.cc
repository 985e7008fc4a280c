// SPDX-License-Identifier: Apache-2.0
#include "client/messages_left.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>
#include <ranges>

#include "client/incidents.h"
#include "protocol/consumer_running_info.h"
#include "protocol/group_topics.h"
#include "protocol/lite.h"

namespace gantry::client {
namespace {

constexpr std::string_view kDelayLevelKey = "scheduleMessageOffset_";  // its value is "next,end"

using Online = std::optional<protocol::ConsumerConnection>;

Result<Online> online_members(Broker leader, const std::string& group) {
  auto members = leader.consumers(group);
  if (members) return Online(*std::move(members));
  if (members.error().code == ErrorCode::kNotFound) return Online();
  return std::unexpected(std::move(members).error());
}

// Broadcast consumers keep their own offsets. An online group also waits for a topic that it has
// dropped, while the broker keeps that subscription for its backlog.
Result<bool> waits_for_topic(Broker leader, const std::string& group, const std::string& topic) {
  const auto members = GANTRY_TRY(online_members(leader, group));
  if (!members) return true;
  if (members->message_model == protocol::MessageModel::kBroadcasting) return false;
  if (members->subscription_table.contains(topic) || protocol::popped_topic(group, topic) != topic)
    return true;
  return GANTRY_TRY(leader.subscription(group, topic)).has_value();
}

void add_lag(Reasons& left, const std::string& group, std::int64_t messages,
             const std::string& topic) {
  if (messages > 0) {
    left.push_back(
        fmt::format("the group {} has not consumed {} messages of {}", group, messages, topic));
  }
}

// Returns whether a group is bound to the topic.
Result<bool> add_lite_lag(Broker leader, const SetTables& set, const std::string& topic,
                          Reasons& left) {
  bool is_bound = false;
  for (const auto& [name, group] : set.groups.groups) {
    if (!set.is_bound(name, topic)) continue;
    const auto info = GANTRY_TRY(leader.lite_group(name, 1));
    add_lag(left, name, info.lag, topic);
    is_bound = true;
  }
  return is_bound;
}

// Returns the groups that have, or will have, offsets in the topic.
Result<Names> add_unconsumed(Connections& connections, const SetTables& set, Sets sets,
                             const std::string& topic, Reasons& left) {
  Broker leader(connections, set.leader);
  const auto queues = GANTRY_TRY(read_queue_ends(connections, set, topic));
  Names groups = groups_of(sets, topic);
  const std::int64_t stored = count_unconsumed(set, topic, {}, queues);
  if (stored == 0) return groups;
  const auto subscribers = GANTRY_TRY(leader.groups_of_topic(topic));
  for (const std::string& group : subscribers) {
    if (set.groups.groups.contains(group) && !set.is_bound(group, topic)) groups.insert(group);
  }
  const protocol::TopicConfig* const config = set.find_topic(topic);
  auto is_consumed = config != nullptr && config->has_lites()
                         ? add_lite_lag(leader, set, topic, left)
                         : Result<bool>(false);
  if (!is_consumed) return std::unexpected(is_consumed.error());
  for (const std::string& group : groups) {
    const auto waits = GANTRY_TRY(waits_for_topic(leader, group, topic));
    if (!waits) continue;
    add_lag(left, group, count_unconsumed(set, topic, group, queues), topic);
    is_consumed = true;
  }
  if (!*is_consumed)
    left.push_back(fmt::format("no group consumes the {} messages of {}", stored, topic));
  return groups;
}

// A consumer that does not report its offsets cannot be waited for.
Result<void> add_broadcast_lag(Connections& connections, const SetTables& set,
                               const std::string& topic, Reasons& left) {
  Broker leader(connections, set.leader);
  const auto groups = GANTRY_TRY(leader.groups_of_topic(topic));
  const auto queues = GANTRY_TRY(read_queue_ends(connections, set, topic));
  for (const std::string& group : groups) {
    const auto members = GANTRY_TRY(online_members(leader, group));
    if (!members || members->message_model != protocol::MessageModel::kBroadcasting) continue;
    std::int64_t behind = 0;
    for (const auto& member : members->connection_set) {
      const auto info = leader.running_info(group, member.client_id);
      if (!info) continue;
      for (const auto& [queue, held] : info->queues) {
        const auto ends = queues.find(queue.queue_id);
        if (queue.topic != topic || queue.broker_name != set.name || ends == queues.end()) continue;
        behind += std::max<std::int64_t>(
            0, ends->second.max_offset - std::max(held.commit_offset, ends->second.min_offset));
      }
    }
    add_lag(left, group, behind, topic);
  }
  return {};
}

// An empty `topic` means all topics.
Result<void> add_timers(Broker leader, const std::string& topic, Reasons& left) {
  const auto timers = GANTRY_TRY(leader.timer_metrics());
  for (const auto& [target, waiting] : timers.topics) {
    const bool is_retry = protocol::is_retry_topic(target) &&
                          (target.ends_with('_' + topic) || target.ends_with('+' + topic));
    if (waiting.count <= 0 || !(topic.empty() || target == topic || is_retry)) continue;
    left.push_back(
        fmt::format("{} messages of {} wait for their delivery time", waiting.count, target));
  }
  return {};
}

}  // namespace

std::int64_t count_unconsumed(const SetTables& set, const std::string& topic,
                              std::string_view group, const QueueEnds& queues) {
  std::int64_t messages = 0;
  for (const auto& [id, ends] : queues) {
    const std::int64_t from = std::max(ends.min_offset, set.offset_of(topic, group, id));
    messages += std::max<std::int64_t>(0, ends.max_offset - from);
  }
  return messages;
}

Result<Reasons> unconsumed_messages(Connections& connections, const SetTables& set, Sets sets,
                                    const std::string& topic) {
  Reasons left;
  const auto groups = GANTRY_TRY(add_unconsumed(connections, set, sets, topic, left));
  for (const std::string& group : groups) {
    for (const std::string& retries :
         {protocol::pop_retry_topic(group, topic), protocol::pop_retry_topic_v2(group, topic)}) {
      if (!set.group_topics.contains(retries)) continue;
      const auto queues = GANTRY_TRY(read_queue_ends(connections, set, retries));
      add_lag(left, group, count_unconsumed(set, retries, group, queues), retries);
    }
  }
  return left;
}

// Transactions and timers are counted before the queues, into which their messages move.
Result<Reasons> messages_left(Connections& connections, const SetTables& set, Sets sets,
                              const std::string& topic) {
  const Broker leader(connections, set.leader);
  Reasons left;
  const auto open = GANTRY_TRY(open_transactions(leader, {.topic = topic, .count_max = 1}));
  if (open.total > 0) left.push_back(fmt::format("{} transactions are open", open.total));
  GANTRY_TRY(add_timers(leader, topic, left));
  const auto unconsumed = GANTRY_TRY(unconsumed_messages(connections, set, sets, topic));
  left.insert(left.end(), unconsumed.begin(), unconsumed.end());
  if (left.empty()) GANTRY_TRY(add_broadcast_lag(connections, set, topic, left));
  return left;
}

Result<Reasons> messages_left(Connections& connections, const SetTables& set, Sets sets) {
  Broker leader(connections, set.leader);
  Reasons left;
  const auto info = GANTRY_TRY(leader.leader_runtime_info());
  std::int64_t delayed = 0;
  for (const auto& [key, value] : info) {
    const std::size_t comma = value.find(',');
    if (!key.starts_with(kDelayLevelKey) || comma == std::string::npos) continue;
    delayed += std::max(0LL, std::atoll(value.c_str() + comma + 1) - std::atoll(value.c_str()));
  }
  if (delayed > 0) left.push_back(fmt::format("{} delayed messages are not due yet", delayed));
  if (const auto open = info.find("gantryOpenTransactions"); open == info.end()) {
    left.emplace_back("its leader does not report whether transactions are open");
  } else if (open->second != "0") {
    left.push_back(fmt::format("{} transactions are open", open->second));
  }
  GANTRY_TRY(add_timers(leader, {}, left));
  for (const auto* const topics : {&set.topics, &set.group_topics}) {
    for (const auto& [topic, config] : *topics)
      GANTRY_TRY(add_unconsumed(connections, set, sets, topic, left));
  }
  return left;
}

std::string join_reasons(const Reasons& reasons) {
  constexpr std::size_t kShownMax = 5;
  std::string text;
  for (const std::string& what : reasons | std::views::take(kShownMax))
    text += (text.empty() ? "" : ", ") + what;
  if (reasons.size() > kShownMax) text += fmt::format(", and {} more", reasons.size() - kShownMax);
  return text;
}

}  // namespace gantry::client

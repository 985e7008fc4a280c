// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/group_loads.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/decimal.h"
#include "broker/common/retry_topics.h"
#include "broker/messaging/lag/lag_service.h"
#include "protocol/group_topics.h"

namespace gantry::broker {
namespace {

// Computing loads blocks the shard. Once they cover this many queues, no further group is added. A
// topic without queues counts as one, and so do kLitesPerQueue lite topics.
constexpr std::size_t kLoadedQueuesMax = 4096, kLitesPerQueue = 4;

using TopicsOfGroup = std::vector<std::string_view>;

std::unexpected<Refusal> refuse_load_request(std::string remark) {
  return refuse(protocol::ResponseCode::kInvalidParameter, Cause::kMalformedRequest,
                std::move(remark));
}

std::size_t count_fields(std::string_view text, char separator) {
  return static_cast<std::size_t>(std::ranges::count(text, separator)) + 1;
}

// Removes the first field from `text`, and returns it.
std::string_view take_field(std::string_view& text, char separator) {
  const std::string_view field = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(field.size() + 1, text.size()));
  return field;
}

// An empty name would shift the positions of those after it.
bool has_empty_name(std::string_view list, std::span<const std::string_view> names) {
  if (list.ends_with(';')) list.remove_suffix(1);
  return !list.empty() && count_fields(list, ';') != names.size();
}

std::expected<TopicsOfGroup, Refusal> topics_at(std::string_view positions,
                                                std::span<const std::string_view> topics) {
  const std::size_t count = positions.empty() ? 0 : count_fields(positions, ',');
  if (count > protocol::SummariesHeader::kNamesMax) {
    return refuse_load_request(fmt::format("groupTopics may give a group at most {} topics",
                                           protocol::SummariesHeader::kNamesMax));
  }
  TopicsOfGroup named;
  while (named.size() < count) {
    const std::string_view text = take_field(positions, ',');
    std::size_t position = 0;
    if (!read_decimal(text, position) || position >= topics.size()) {
      return refuse_load_request(
          fmt::format("groupTopics has '{:.32}', which is no position in a list of {} topics", text,
                      topics.size()));
    }
    named.push_back(topics[position]);
  }
  return named;
}

std::expected<std::vector<TopicsOfGroup>, Refusal> parse_group_topics(
    const protocol::SummariesHeader& asked, std::span<const std::string_view> topics,
    std::span<const std::string_view> groups) {
  if (has_empty_name(asked.topics, topics) || has_empty_name(asked.groups, groups))
    return refuse_load_request("with forScaling, topics and groups may contain no empty name");
  std::string_view rest = asked.group_topics;
  const std::size_t lists = rest.empty() && groups.empty() ? 0 : count_fields(rest, ';');
  if (lists != groups.size()) {
    return refuse_load_request(
        fmt::format("groupTopics has {} lists of topics for {} groups", lists, groups.size()));
  }
  std::vector<TopicsOfGroup> all;
  while (all.size() < lists) {
    all.push_back(GANTRY_TRY(topics_at(take_field(rest, ';'), topics)));
  }
  return all;
}

std::size_t queues_covered(const HandlerContext& context, const std::string& topic,
                           const TopicLoad& load) {
  const auto* const lites = load.lite_topics ? context.storage.state().lites().of(topic) : nullptr;
  const std::size_t counted =
      lites == nullptr ? 0 : std::min<std::size_t>(lites->size(), LiteLags::kLitesPerPart);
  return static_cast<std::size_t>(std::max(load.queues, 1)) + counted / kLitesPerQueue;
}

protocol::GroupLoad load_of_group(HandlerContext& context, const std::string& group,
                                  const TopicsOfGroup& topics, bool ignores_filters,
                                  std::size_t& covered) {
  std::map<std::string, TopicLoad, std::less<>> parts{{protocol::retry_topic(group), {}}};
  for (const std::string_view topic : topics) {
    parts.try_emplace(std::string(topic));
    for (std::string& retries : pop_retry_topics(context.storage.proposals(), group, topic))
      parts.try_emplace(std::move(retries));
  }
  protocol::GroupLoad load;
  std::uint64_t latest = 0;
  for (auto& [topic, part] : parts) {
    part = context.messaging.lag.load(group, topic, ignores_filters);
    covered += queues_covered(context, topic, part);
    const DeliveryCounts& deliveries = part.counters.deliveries;
    load.lag += part.inflight + part.ready;
    load.ready += part.ready;
    load.delivered += deliveries.messages;
    load.redelivered += deliveries.repeated;
    load.stored += part.counters.stored;
    if (part.lite_topics) load.lite_topics = part.lite_topics;
    // A Java consumer that pops its topics still pulls its retry topic.
    if (deliveries.latest > latest && !protocol::is_retry_topic(topic)) {
      latest = deliveries.latest;
      load.shares_queues = deliveries.shares_queues;
    }
  }
  for (const std::string_view topic : topics)
    load.queues.push_back(parts.find(topic)->second.queues);
  if (const ConsumerGroup* const online = context.messaging.clients.consumers(group)) {
    load.consumers = std::ssize(online->client_ids());
    load.broadcasts = online->message_model == protocol::MessageModel::kBroadcasting;
  }
  return load;
}

}  // namespace

std::expected<protocol::Summaries, Refusal> group_loads(HandlerContext& context,
                                                        const protocol::SummariesHeader& asked,
                                                        std::span<const std::string_view> topics,
                                                        std::span<const std::string_view> groups) {
  const auto group_topics = GANTRY_TRY(parse_group_topics(asked, topics, groups));
  if (!context.storage.leading()) {
    return refuse(protocol::ResponseCode::kServiceNotAvailable, Cause::kNoLeader,
                  "only the leader of a broker set knows the load of its groups");
  }
  const auto throttled = context.messaging.quotas.reads.throttled();
  std::vector<protocol::GroupLoad> loads;
  std::size_t covered = 0;
  for (std::size_t i = 0; i < groups.size() && covered < kLoadedQueuesMax; ++i) {
    loads.push_back(load_of_group(context, std::string(groups[i]), group_topics[i],
                                  asked.ignores_filters, covered));
    loads.back().is_throttled = throttled.contains(groups[i]);
  }
  protocol::Summaries all;
  all.term = context.storage.raft().term().v;
  all.loads = std::move(loads);
  return all;
}

}  // namespace gantry::broker

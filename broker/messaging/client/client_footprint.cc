// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/client/client_footprint.h"

#include <set>
#include <string>

#include "memory/estimates.h"
#include "memory/memory_budget.h"
#include "state/footprint.h"

namespace gantry::broker {
namespace {

// Returns the bytes that registering `client` in `group` adds. `online` is the group's current
// entry, or null if the group is offline.
template <class Group>
std::size_t growth_by_member(const Group* online, std::string_view group,
                             const ClientChannel& client) {
  const std::size_t after = footprint<Group>(group, client);
  if (online == nullptr) return after;
  const auto known = online->channels.find(client.id);
  return memory::growth(
      known == online->channels.end() ? 0 : footprint<Group>(group, known->second), after);
}

std::size_t growth_by_subscriber(const ConsumerGroup* online, const ClientChannel& client,
                                 const protocol::ConsumerData& consumer) {
  if (online == nullptr) return MemberSubscriptions().growth_by(0, consumer.subscriptions);
  const auto known = online->channels.find(client.id);
  return online->member_subscriptions.growth_by(
      known == online->channels.end() ? 0 : known->second.subscriptions_key,
      consumer.subscriptions);
}

}  // namespace

std::size_t footprint_of_id(std::string_view client_id) {
  return 3 * memory::key_bytes(client_id) + sizeof(ClientChannel);
}

std::size_t footprint(const protocol::HeartbeatData& heartbeat) {
  std::size_t bytes = 2 * memory::text_bytes(heartbeat.client_id);
  for (const std::string& group : heartbeat.producer_groups) bytes += memory::key_bytes(group);
  for (const protocol::ConsumerData& consumer : heartbeat.consumers) {
    bytes += sizeof(consumer) + memory::text_bytes(consumer.group_name);
    for (const auto& subscription : consumer.subscriptions) bytes += state::footprint(subscription);
  }
  return bytes;
}

std::size_t growth_by(const ClientManager& known, const ClientChannel& client,
                      const protocol::HeartbeatData& heartbeat) {
  std::size_t bytes = 0;
  if (!heartbeat.producer_groups.empty() && !known.is_producer(client)) {
    bytes += footprint_of_id(client.client_id);
  }
  for (const std::string& group : heartbeat.producer_groups) {
    bytes += growth_by_member(known.producers(group), group, client);
  }
  for (const protocol::ConsumerData& consumer : heartbeat.consumers) {
    const ConsumerGroup* const online = known.consumers(consumer.group_name);
    bytes += growth_by_member(online, consumer.group_name, client);
    if (!heartbeat.without_sub) bytes += growth_by_subscriber(online, client, consumer);
    // If the heartbeat repeats a topic, each repetition is charged as a whole new subscription.
    // This overestimates the memory, but is cheaper than an exact count.
    std::set<std::string_view> topics;
    for (const protocol::SubscriptionData& subscription : consumer.subscriptions) {
      const bool is_repeated = !topics.insert(subscription.topic).second;
      const auto* const old =
          online == nullptr || is_repeated ? nullptr : online->subscription(subscription.topic);
      bytes += memory::growth(old == nullptr ? 0 : state::footprint(*old),
                              state::footprint(subscription));
    }
  }
  return bytes;
}

}  // namespace gantry::broker

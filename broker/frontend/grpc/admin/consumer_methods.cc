// SPDX-License-Identifier: Apache-2.0
// The Admin methods that list online consumers and their subscriptions.
#include <fmt/core.h>

#include "broker/frontend/grpc/admin/methods.h"
#include "net/connection.h"
#include "protocol/client_connection.h"
#include "protocol/consumer_running_info.h"
#include "protocol/group_topics.h"
#include "protocol/lite.h"
#include "protocol/request_headers.h"
#include "protocol/topic_list.h"
#include "protocol/version.h"

namespace gantry::broker::grpc::admin {
namespace {

using protocol::ConsumerRunningInfo;
using protocol::RequestCode;
using protocol::SubscriptionData;
using Names = std::set<std::string>;

// A consumer group, merged from all broker sets.
struct Group {
  struct Member {
    wire::Consumer consumer;
    std::string broker;  // the address of a broker that can reach the client
  };
  std::string name;
  wire::Model model = wire::ANY_MODEL;
  std::map<std::string, Member> members{};                               // keyed by client id
  std::map<std::string, SubscriptionData, std::less<>> subscriptions{};  // keyed by topic
};

wire::Consumer consumer_of(const protocol::ClientConnection& client, wire::Model model) {
  wire::Consumer consumer;
  consumer.set_id(as_utf8(client.client_id));
  consumer.set_version(protocol::version_name(client.version));
  consumer.set_language(std::string(protocol::language_name(client.language)));
  consumer.set_hostname(consumer.id().substr(0, consumer.id().find('@')));
  if (const auto address = net::parse_host_port(client.client_addr))
    consumer.set_address(as_utf8(address->host));
  consumer.set_model(model);
  return consumer;
}

Outcome<Group> find_group(Cluster& cluster, const std::string& name, const std::string& topic) {
  const auto leaders = GANTRY_TRY(cluster.leaders(topic));
  Group group{name};
  for (const auto& [set, address] : leaders) {
    auto online = GANTRY_TRY(cluster.ask<protocol::ConsumerConnection>(
        address, make_request(RequestCode::kGetConsumerConnectionList,
                              protocol::ConsumerGroupHeader{name})));
    group.subscriptions.merge(online.subscription_table);
    const bool broadcasts = online.message_model == protocol::MessageModel::kBroadcasting;
    for (const protocol::ClientConnection& client : online.connection_set) {
      group.model = broadcasts ? wire::BROADCASTING : wire::CLUSTERING;
      group.members.insert({client.client_id, {consumer_of(client, group.model), address}});
    }
  }
  return group;
}

// Returns the groups that match the request's topic and group name. One of the two can be empty.
Outcome<std::vector<Group>> find_groups(Cluster& cluster, const wire::RelationsRequest& request) {
  const std::string &topic = request.topic().name(), &wanted = request.group().name();
  Names names;
  if (topic.empty()) {
    names.insert(wanted);
  } else {
    const auto sets = GANTRY_TRY(cluster.ask_all<protocol::GroupList>(
        topic, make_request(RequestCode::kQueryTopicConsumeByWho, protocol::TopicHeader{topic})));
    for (const auto& [set, list] : sets) names.insert(list.groups.begin(), list.groups.end());
  }
  std::vector<Group> groups;
  for (const std::string& name : names) {
    if (!wanted.empty() && name != wanted) continue;
    groups.push_back(GANTRY_TRY(find_group(cluster, name, topic)));
  }
  return groups;
}

Outcome<ConsumerRunningInfo> ask_member(Cluster& cluster, const Group& group, const std::string& id,
                                        bool with_stack) {
  const auto member = group.members.find(id);
  if (member == group.members.end()) {
    return std::unexpected(Problem{
        wire::NOT_FOUND, fmt::format("the client {} of the group {} is not online", id, group.name),
        Cause::kClientOffline});
  }
  return cluster.ask<ConsumerRunningInfo>(
      member->second.broker,
      protocol::Command::request(to_int(RequestCode::kGetConsumerRunningInfo))
          .with("consumerGroup", group.name)
          .with("clientId", id)
          .with("jstackEnable", with_stack ? "true" : "false"));
}

Outcome<ConsumerRunningInfo> ask_client(Cluster& cluster, const auto& request, bool with_stack) {
  const auto group = GANTRY_TRY(find_group(cluster, request.group().name(), {}));
  return ask_member(cluster, group, request.client_id(), with_stack);
}

// Asks client `id` for its subscriptions. If it does not respond, returns those of its group.
std::vector<SubscriptionData> subscriptions_of(Cluster& cluster, const Group& group,
                                               const std::string& id, wire::Status& status) {
  const auto info = ask_member(cluster, group, id, false);
  if (info) return info->subscriptions;
  set(status, {wire::OK, "some clients are shown with the subscriptions of their group: " +
                             info.error().why});
  std::vector<SubscriptionData> all;
  all.reserve(group.subscriptions.size());
  for (const auto& [topic, subscription] : group.subscriptions) all.push_back(subscription);
  return all;
}

bool is_asked_for(const wire::RelationsRequest& request, const std::string& topic) {
  return request.topic().name().empty() ? !protocol::is_retry_topic(topic)
                                        : topic == request.topic().name();
}

wire::Filter filter_of(const SubscriptionData& subscription) {
  wire::Filter filter;
  filter.set_type(subscription.is_tag_type() ? wire::TAG : wire::SQL);
  filter.set_expression(as_utf8(subscription.sub_string));
  return filter;
}

// `online` is null if the group has offsets in the topic, but no online consumer subscribes to it.
wire::Relation relation_of(const Group& group, const std::string& topic,
                           const SubscriptionData* online) {
  wire::Relation relation;
  relation.mutable_group()->set_name(as_utf8(group.name));
  relation.mutable_topic()->set_name(as_utf8(topic));
  relation.set_model(group.model);
  relation.set_is_online(online != nullptr);
  if (online != nullptr) *relation.mutable_filter() = filter_of(*online);
  return relation;
}

wire::QueueState state_of(const protocol::HeldQueue& held) {
  wire::QueueState state;
  state.set_commit_offset(held.commit_offset);
  state.set_cached_min(held.cached_min);
  state.set_cached_max(held.cached_max);
  state.set_cached_count(held.cached_count);
  state.set_cached_mib(held.cached_mib);
  state.set_taken_min(held.taken_min);
  state.set_taken_max(held.taken_max);
  state.set_taken_count(held.taken_count);
  state.set_locked(held.locked);
  state.set_unlock_tries(held.unlock_tries);
  state.set_last_lock_ms(held.last_lock_ms);
  state.set_dropped(held.dropped);
  state.set_last_pull_ms(held.last_pull_ms);
  state.set_last_consume_ms(held.last_consume_ms);
  return state;
}

wire::Rates rates_of(const protocol::ConsumeStatus& status) {
  wire::Rates rates;
  rates.set_pull_ms(status.pull_rt);
  rates.set_pulled_per_second(status.pull_tps);
  rates.set_consume_ms(status.consume_rt);
  rates.set_consumed_per_second(status.consume_ok_tps);
  rates.set_failed_per_second(status.consume_failed_tps);
  rates.set_failed(status.consume_failed_messages);
  return rates;
}

Outcome<void> keep_subscribers_of_lite(Cluster& cluster, const wire::ConsumersRequest& request,
                                       Group& group) {
  const std::string& topic = request.topic().name();
  if (topic.empty()) return bad_request("a liteTopic requires its parent topic");
  const auto sets = GANTRY_TRY(cluster.ask_all<protocol::LiteTopicInfo>(
      topic, make_request(RequestCode::kGetLiteTopicInfo,
                          protocol::LiteTopicHeader{.topic = topic, .lite = request.lite()})));
  Names ids;
  for (const auto& [set, info] : sets) {
    for (const protocol::LiteSubscriber& subscriber : info.subscribers) {
      if (subscriber.group == group.name) ids.insert(subscriber.client_id);
    }
  }
  std::erase_if(group.members, [&](const auto& member) { return !ids.contains(member.first); });
  return {};
}

}  // namespace

Outcome<wire::ConsumersResponse> list_consumers(Cluster& cluster,
                                                const wire::ConsumersRequest& request) {
  const std::string& topic = request.topic().name();
  auto group = GANTRY_TRY(find_group(cluster, request.group().name(), topic));
  if (!request.lite().empty()) GANTRY_TRY(keep_subscribers_of_lite(cluster, request, group));
  wire::ConsumersResponse response;
  if (!topic.empty() && !group.subscriptions.contains(topic)) return response;
  for (const auto& [id, member] : group.members) *response.add_consumers() = member.consumer;
  return response;
}

Outcome<wire::RelationsResponse> list_relations(Cluster& cluster,
                                                const wire::RelationsRequest& request) {
  const auto groups = GANTRY_TRY(find_groups(cluster, request));
  const std::string& wanted = request.topic().name();
  const auto topics =
      GANTRY_TRY(wanted.empty() ? topics_of(cluster, request.group().name()) : Names{wanted});
  wire::RelationsResponse response;
  for (const Group& group : groups) {
    for (const auto& [topic, online] : group.subscriptions) {
      if (is_asked_for(request, topic))
        *response.add_relations() = relation_of(group, topic, &online);
    }
    for (const std::string& topic : topics) {
      if (!group.subscriptions.contains(topic))
        *response.add_relations() = relation_of(group, topic, nullptr);
    }
  }
  return response;
}

Outcome<wire::SubscribersResponse> list_subscribers(Cluster& cluster,
                                                    const wire::RelationsRequest& request) {
  const auto groups = GANTRY_TRY(find_groups(cluster, request));
  wire::SubscribersResponse response;
  for (const Group& group : groups) {
    for (const auto& [id, member] : group.members) {
      for (const SubscriptionData& own :
           subscriptions_of(cluster, group, id, *response.mutable_status())) {
        if (!is_asked_for(request, own.topic)) continue;
        wire::Subscriber& subscriber = *response.add_subscribers();
        *subscriber.mutable_consumer() = member.consumer;
        *subscriber.mutable_relation() = relation_of(group, own.topic, &own);
      }
    }
  }
  return response;
}

Outcome<wire::ReportResponse> tell_report(Cluster& cluster, const wire::ReportRequest& request) {
  const auto info = GANTRY_TRY(ask_client(cluster, request, false));
  wire::ReportResponse response;
  wire::Report& report = *response.mutable_report();
  for (const auto& [name, value] : info.properties)
    *report.add_properties() = property_of(name, value);
  for (const SubscriptionData& one : info.subscriptions)
    (*report.mutable_filters())[as_utf8(one.topic)] = filter_of(one);
  for (const auto& [topic, status] : info.status)
    (*report.mutable_rates())[as_utf8(topic)] = rates_of(status);
  for (const auto& [queue, held] : info.queues) {
    wire::HeldQueue& added = *report.add_queues();
    *added.mutable_queue() = queue_of(queue);
    *added.mutable_state() = state_of(held);
  }
  return response;
}

Outcome<wire::Answer> print_stack(Cluster& cluster, const wire::ClientRequest& request) {
  const auto info = GANTRY_TRY(ask_client(cluster, request, true));
  wire::Answer answer;
  answer.set_text(as_utf8(info.stack.value_or("")));
  if (!answer.text().empty()) return answer;
  return std::unexpected(
      Problem{wire::NOT_FOUND, "the client returned no stack trace", Cause::kClientDoesNotAnswer});
}

}  // namespace gantry::broker::grpc::admin

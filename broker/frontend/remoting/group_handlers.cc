// SPDX-License-Identifier: Apache-2.0
// Handles requests that create, change, delete and list consumer groups, forbid a group to read a
// topic, and list a group's topics and subscriptions.
#include <fmt/core.h>

#include <array>
#include <utility>

#include "broker/control/admin/group_admin.h"
#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/deletion_limit.h"
#include "broker/frontend/remoting/leader_forwarder.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/frontend/remoting/table_page.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/client/group_resolver.h"
#include "broker/messaging/client/pull_rules.h"
#include "protocol/deletion_lists.h"
#include "protocol/group_bodies.h"
#include "protocol/topic_list.h"

namespace gantry::broker {
namespace {

using protocol::RequestCode;
using protocol::ResponseCode;

void on_put_group(RemotingContext& context, Exchange& exchange) {
  auto group = protocol::SubscriptionGroupConfig::from_json(exchange.request().body);
  if (!group)
    return exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest,
                          group.error().message);
  put_groups(context, context.access.quota_user(exchange), {*std::move(group)},
             arrival_of(exchange), reply_later(exchange));
}

void on_put_group_list(RemotingContext& context, Exchange& exchange) {
  auto list = protocol::SubscriptionGroupList::from_json(exchange.request().body);
  if (!list)
    return exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest,
                          list.error().message);
  put_groups(context, context.access.quota_user(exchange), std::move(list->configs),
             arrival_of(exchange), reply_later(exchange));
}

void on_delete_group(RemotingContext& context, Exchange& exchange,
                     const protocol::DeleteGroupHeader& header) {
  delete_group(context, header.group,
               header.clean_offsets ? state::CleanOffsets::kYes : state::CleanOffsets::kNo,
               reply_later(exchange));
}

void on_delete_group_list(RemotingContext& context, Exchange& exchange) {
  const auto list = protocol::GroupDeletionList::from_json(exchange.request().body);
  if (auto ok = check_deletion_list("group name", list ? list->groups.size() : 0); !ok) {
    return reply(exchange, ok.error());
  }
  delete_groups(context, list->groups,
                list->clean_offsets ? state::CleanOffsets::kYes : state::CleanOffsets::kNo,
                reply_later(exchange));
}

// Slightly overestimates the group's JSON size. Uses a constant where it can, as encoding is slow.
std::size_t group_json_bytes(const protocol::SubscriptionGroupConfig& group) {
  constexpr std::size_t kFieldsBytes = 420;
  const bool is_plain = group.attributes.empty() && !group.subscription_data_set &&
                        !group.group_retry_policy.customized;
  return 2 * group.group_name.size() + (is_plain ? kFieldsBytes : group.to_json().size());
}

std::size_t bans_json_bytes(const state::GroupTable& table, std::string_view group) {
  constexpr std::size_t kPunctuationBytes = 8;
  const auto bans = table.all_forbidden().find(group);
  if (bans == table.all_forbidden().end()) return 0;
  std::size_t bytes = group.size() + kPunctuationBytes;
  for (const auto& [topic, bits] : bans->second) bytes += topic.size() + kPunctuationBytes;
  return bytes;
}

void on_all_groups(RemotingContext& context, Exchange& exchange,
                   const protocol::GroupPageHeader& header) {
  const state::GroupTable& table = context.storage.state().groups();
  protocol::SubscriptionGroupTable body;
  body.data_version = table.data_version();
  const auto add = [&](const protocol::SubscriptionGroupConfig& group) {
    body.groups.emplace(group.group_name, group);
    const auto bans = table.all_forbidden().find(group.group_name);
    if (bans != table.all_forbidden().end()) body.forbidden.insert(*bans);
  };
  if (!header.only.empty()) {
    if (const auto* const group = table.find(header.only)) add(*group);
    return exchange.reply(body_response(body.to_json()));
  }
  const auto page = table_page(table.all(), header.first, [&](const auto& group) {
    return group_json_bytes(group) + bans_json_bytes(table, group.group_name);
  });
  if (!page) return reply(exchange, page.error());
  for (const auto* group : *page) add(*group);
  protocol::Command answer = body_response(body.to_json());
  answer.with("totalGroupNum", std::to_string(table.size()));
  exchange.reply(std::move(answer));
}

void on_group_config(RemotingContext& context, Exchange& exchange,
                     const protocol::GroupHeader& header) {
  const auto* group =
      context.messaging.groups.find_or_create(header.group, context.access.quota_user(exchange));
  if (group == nullptr) {
    return reply(exchange, context.messaging.groups.not_found(
                               header.group, context.access.quota_user(exchange),
                               fmt::format("No group in this broker. group: {}", header.group)));
  }
  exchange.reply(body_response(group->to_json()));
}

void on_forbidden(RemotingContext& context, Exchange& exchange,
                  const protocol::ForbiddenHeader& header) {
  protocol::GroupForbidden body;
  body.group = header.group;
  body.topic = header.topic;
  body.readable = header.readable.value_or(may_read(context, body.group, body.topic));
  if (!header.readable) return exchange.reply(body_response(body.to_json()));
  allow_to_read(context, body.group, body.topic, body.readable,
                reply_later(exchange, body.to_json()));
}

void on_topics_of_group(RemotingContext& context, Exchange& exchange,
                        const protocol::GroupHeader& header) {
  protocol::TopicList list;
  list.topics = context.storage.offsets().topics_of(header.group);
  list.broker_addr = context.address;
  exchange.reply(body_response(list.to_json()));
}

void on_subscription_of_group(RemotingContext& context, Exchange& exchange,
                              const protocol::GroupTopicHeader& header) {
  protocol::QuerySubscriptionResponse body;
  body.group = header.group;
  body.topic = header.topic;
  const ConsumerGroup* const group = context.messaging.clients.consumers(body.group);
  if (const auto* online = group != nullptr ? group->subscription(body.topic) : nullptr) {
    body.subscription_data = *online;
  } else if (exchange.request().ext.get("alsoOffline") == "true") {  // from Gantry's tools
    const auto* const stored = context.storage.state().subscriptions().find(body.group);
    if (const auto* data = stored != nullptr ? stored->find(body.topic) : nullptr)
      body.subscription_data = *data;
  }
  exchange.reply(body_response(body.to_json()));
}

void reads_groups(const protocol::CommandView& request, Needs& out) {
  const std::string_view only = request.ext.get(protocol::GroupPageHeader::kOnlyField);
  only.empty() ? out.every_group(access::kList) : out.group(only, access::kGet);
}

constexpr auto kRows = std::to_array<Row>({
    {RequestCode::kUpdateAndCreateSubscriptionGroup, on_put_group,
     administration(needs::create_group)},
    {RequestCode::kUpdateAndCreateSubscriptionGroupList, on_put_group_list,
     administration(needs::create_groups)},
    {RequestCode::kDeleteSubscriptionGroup, typed<on_delete_group>,
     administration(needs::group<"groupName", access::kDelete>)},
    {RequestCode::kDeleteSubscriptionGroupList, on_delete_group_list,
     administration(needs::delete_groups)},
    as_list_request({RequestCode::kGetAllSubscriptionGroupConfig, typed<on_all_groups>,
                     anybody_serves(reads_groups)}),
    {RequestCode::kGetSubscriptionGroupConfig, typed<on_group_config>,
     anybody_serves(needs::group<"group", access::kGet>)},
    {RequestCode::kUpdateAndGetGroupForbidden, typed<on_forbidden>,
     administration(needs::all_of<needs::topic<"topic", access::kUpdate>,
                                  needs::group<"group", access::kUpdate>>)},
    {RequestCode::kQueryTopicsByConsumer, typed<on_topics_of_group>,
     anybody_serves(needs::group<"group", access::kGet>)},
    {RequestCode::kQuerySubscriptionByConsumer, typed<on_subscription_of_group>,
     anybody_serves(
         needs::all_of<needs::topic<"topic", access::kGet>, needs::group<"group", access::kGet>>)},
});

}  // namespace

std::span<const Row> group_requests() { return kRows; }

}  // namespace gantry::broker

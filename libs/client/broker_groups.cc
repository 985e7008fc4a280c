// SPDX-License-Identifier: Apache-2.0
#include <algorithm>

#include "client/broker.h"
#include "client/broker_calls.h"
#include "client/connections.h"
#include "protocol/consumer_running_info.h"
#include "protocol/group_bodies.h"
#include "protocol/group_topics.h"
#include "protocol/query_assignment.h"
#include "protocol/reset_offset.h"

namespace gantry::client {
namespace {

using protocol::Command;
using protocol::RequestCode;
using protocol::SubscriptionGroupTable;

std::size_t merge_groups(SubscriptionGroupTable& into, SubscriptionGroupTable&& page) {
  const std::size_t count = page.groups.size();
  into.groups.merge(page.groups);
  into.forbidden.merge(page.forbidden);
  return count;
}

protocol::GroupQueueHeader group_header_of(std::string_view group,
                                           const protocol::MessageQueue& queue) {
  return {.group = group, .queue = {.topic = queue.topic, .queue_id = queue.queue_id}};
}

// %RETRY%shop_refunds also holds the POP retries of a group shop for a topic refunds.
bool shares_retry_topic(Broker& broker, std::string_view group) {
  for (std::size_t at = group.find('_'); at != std::string_view::npos;
       at = group.find('_', at + 1)) {
    const auto consumers = broker.groups_of_topic(group.substr(at + 1));
    if (consumers && std::ranges::count(*consumers, group.substr(0, at)) > 0) return true;
  }
  return false;
}

}  // namespace

Result<std::map<std::string, protocol::SubscriptionGroupConfig, std::less<>>> Broker::groups() {
  auto table = GANTRY_TRY(group_table());
  return std::move(table.groups);
}

Result<SubscriptionGroupTable> Broker::group_table() {
  return ask_pages<SubscriptionGroupTable>(RequestCode::kGetAllSubscriptionGroupConfig, "groupSeq",
                                           "maxGroupNum", "totalGroupNum", merge_groups);
}

Result<std::optional<protocol::SubscriptionGroupConfig>> Broker::find_group(std::string_view name) {
  // A broker that ignores the field responds with all groups, or rejects if there are too many.
  auto table = ask_body<SubscriptionGroupTable>(
      make_request(RequestCode::kGetAllSubscriptionGroupConfig,
                   protocol::GroupPageHeader{.first = std::nullopt, .only = name}));
  if (!table && table.error().code == ErrorCode::kInvalidArgument) {
    if (auto all = group_table()) table = std::move(all);
  }
  if (!table) return std::unexpected(std::move(table).error());
  const auto found = table->groups.find(name);
  if (found == table->groups.end()) return std::nullopt;
  return std::move(found->second);
}

Result<void> Broker::forbid_reading(std::string_view group, std::string_view topic) {
  GANTRY_TRY(ask(Command::request(protocol::to_int(RequestCode::kUpdateAndGetGroupForbidden))
                     .with("group", std::string(group))
                     .with("topic", std::string(topic))
                     .with("readable", "false")));
  return {};
}

Result<void> Broker::update_group(const protocol::SubscriptionGroupConfig& config) {
  auto request = Command::request(protocol::to_int(RequestCode::kUpdateAndCreateSubscriptionGroup));
  request.body = config.to_json();
  GANTRY_TRY(ask(std::move(request)));
  return {};
}

Result<void> Broker::delete_group(std::string_view group) {
  // Delete the group last, so that a retry after a failure still finds it.
  if (!shares_retry_topic(*this, group)) GANTRY_TRY(delete_topic(protocol::retry_topic(group)));
  GANTRY_TRY(ask(make_request(RequestCode::kDeleteSubscriptionGroup,
                              protocol::DeleteGroupHeader{.group = group, .clean_offsets = true})));
  return {};
}

Result<void> Broker::set_request_mode(const protocol::SetMessageRequestMode& mode) {
  auto request = Command::request(protocol::to_int(RequestCode::kSetMessageRequestMode));
  request.body = mode.to_json();
  GANTRY_TRY(ask(std::move(request)));
  return {};
}

Result<protocol::MessageRequestModeTable> Broker::request_modes() {
  auto answer =
      GANTRY_TRY(ask(Command::request(protocol::to_int(RequestCode::kGetAllMessageRequestMode))));
  return protocol::MessageRequestModeTable::from_json(answer.body);
}

Result<protocol::ConsumerConnection> Broker::consumers(std::string_view group) {
  return ask_body<protocol::ConsumerConnection>(
      make_request(RequestCode::kGetConsumerConnectionList, protocol::ConsumerGroupHeader{group}));
}

Result<std::optional<protocol::SubscriptionData>> Broker::subscription(std::string_view group,
                                                                       std::string_view topic) {
  return ask_body<protocol::QuerySubscriptionResponse>(
             make_request(RequestCode::kQuerySubscriptionByConsumer,
                          protocol::GroupTopicHeader{.group = group, .topic = topic})
                 .with("alsoOffline", "true"))
      .transform([](const auto& response) { return response.subscription_data; });
}

Result<protocol::ConsumerRunningInfo> Broker::running_info(std::string_view group,
                                                           std::string_view client_id) {
  return ask_body<protocol::ConsumerRunningInfo>(
      Command::request(protocol::to_int(RequestCode::kGetConsumerRunningInfo))
          .with("consumerGroup", std::string(group))
          .with("clientId", std::string(client_id))
          .with("jstackEnable", "false"));
}

Result<protocol::ConsumeStats> Broker::consume_stats(std::string_view group,
                                                     std::string_view topic) {
  return ask_body<protocol::ConsumeStats>(
      make_request(RequestCode::kGetConsumeStats,
                   protocol::ConsumeStatsHeader{
                       .group = group, .topic = topic, .topics = {}, .with_lag = true}));
}

Result<protocol::MessageQueueMap<std::int64_t>> Broker::reset_offset(const Reset& reset) {
  const protocol::ResetOffsetHeader header{.topic = reset.topic,
                                           .group = reset.group,
                                           .queue_id = reset.queue_id,
                                           .timestamp_ms = reset.timestamp_ms,
                                           .offset = reset.offset,
                                           .force = true};
  auto body = GANTRY_TRY(ask_body<protocol::ResetOffsetBody>(
      make_request(RequestCode::kInvokeBrokerToResetOffset, header)));
  return std::move(body.offset_table);
}

Result<std::optional<std::int64_t>> Broker::consumer_offset(std::string_view group,
                                                            const protocol::MessageQueue& queue) {
  auto answer = GANTRY_TRY(connections_.call(
      address_, make_request(RequestCode::kQueryConsumerOffset,
                             protocol::QueryOffsetHeader{.of = group_header_of(group, queue),
                                                         .zero_if_not_found = false})));
  if (has_code(answer, protocol::ResponseCode::kQueryNotFound)) {
    return std::optional<std::int64_t>{};
  }
  GANTRY_TRY(require_success(answer, who_));
  const auto offset = GANTRY_TRY(int_field(answer, "offset", who_));
  return std::optional<std::int64_t>(offset);
}

Result<void> Broker::commit_offset(std::string_view group, const protocol::MessageQueue& queue,
                                   std::int64_t offset) {
  GANTRY_TRY(ask(make_request(
      RequestCode::kUpdateConsumerOffset,
      protocol::UpdateOffsetHeader{.of = group_header_of(group, queue), .offset = offset})));
  return {};
}

Result<void> Broker::set_offset(std::string_view group, const protocol::MessageQueue& queue,
                                std::int64_t offset) {
  const protocol::UpdateOffsetHeader header{.of = group_header_of(group, queue), .offset = offset};
  GANTRY_TRY(
      ask(make_request(RequestCode::kUpdateConsumerOffset, header).with("gantryReset", "true")));
  return {};
}

}  // namespace gantry::client

// SPDX-License-Identifier: Apache-2.0
// Handles requests that create, change, delete, list and clean topics, or report a topic's
// statistics and consumers.
#include <fmt/core.h>

#include <array>
#include <optional>
#include <utility>

#include "base/ascii.h"
#include "broker/common/topic_slices.h"
#include "broker/control/admin/topic_admin.h"
#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/deletion_limit.h"
#include "broker/frontend/remoting/leader_forwarder.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/frontend/remoting/table_page.h"
#include "broker/messaging/queue/named_queue.h"
#include "protocol/deletion_lists.h"
#include "protocol/topic_list.h"
#include "state/attribute_rules.h"

namespace gantry::broker {
namespace {

using protocol::RequestCode;
using protocol::ResponseCode;

// Returns nullopt if it has rejected the request.
std::optional<protocol::TopicConfig> read_topic(Exchange& exchange,
                                                const protocol::CreateTopicHeader& header) {
  const auto filter = protocol::topic_filter_type_from_name(header.filter_type);
  if (!filter) {
    exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest, filter.error().message);
    return std::nullopt;
  }
  protocol::TopicConfig config;
  config.topic_name = header.topic;
  config.read_queue_nums = header.read_queue_nums;
  config.write_queue_nums = header.write_queue_nums;
  config.perm = header.perm;
  config.topic_sys_flag = header.sys_flag;
  config.order = header.order;
  config.topic_filter_type = *filter;
  return config;
}

void on_create_topic(RemotingContext& context, Exchange& exchange,
                     const protocol::CreateTopicHeader& header) {
  auto config = read_topic(exchange, header);
  if (!config) return;
  put_topics(context, context.access.quota_user(exchange),
             {{*std::move(config), std::string(header.attributes)}}, arrival_of(exchange),
             reply_later(exchange));
}

void on_create_static_topic(RemotingContext& context, Exchange& exchange,
                            const protocol::CreateTopicHeader& header) {
  auto config = read_topic(exchange, header);
  if (!config) return;
  const auto detail = protocol::TopicQueueMappingDetail::from_json(exchange.request().body);
  if (!detail)
    return exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest,
                          detail.error().message);
  put_static_topic(context, context.access.quota_user(exchange), *std::move(config), *detail,
                   reply_later(exchange));
}

void on_create_topic_list(RemotingContext& context, Exchange& exchange) {
  auto list = protocol::TopicConfigList::from_json(exchange.request().body);
  if (!list)
    return exchange.reply(ResponseCode::kSystemError, Cause::kMalformedRequest,
                          list.error().message);
  std::vector<TopicChange> changes;
  for (protocol::TopicConfig& config : list->configs) {
    std::string attributes = state::attribute_text(config.attributes);
    changes.push_back({std::move(config), std::move(attributes)});
  }
  put_topics(context, context.access.quota_user(exchange), std::move(changes), arrival_of(exchange),
             reply_later(exchange));
}

void on_delete_topic(RemotingContext& context, Exchange& exchange,
                     const protocol::TopicHeader& header) {
  delete_topics(context, {std::string(header.topic)}, reply_later(exchange));
}

void on_purge_topic(RemotingContext& context, Exchange& exchange,
                    const protocol::TopicHeader& header) {
  purge_topic(context, std::string(header.topic), reply_later(exchange));
}

void on_delete_topic_list(RemotingContext& context, Exchange& exchange) {
  auto list = protocol::TopicDeletionList::from_json(exchange.request().body);
  if (auto ok = check_deletion_list("topic", list ? list->topics.size() : 0); !ok) {
    return reply(exchange, ok.error());
  }
  delete_topics(context, std::move(list->topics), reply_later(exchange));
}

void on_all_topics(RemotingContext& context, Exchange& exchange,
                   const protocol::TopicPageHeader& header) {
  const state::TopicTable& table = context.storage.state().topics();
  const auto page = table_page(table.all(), header.first, json_bytes);
  if (!page) return reply(exchange, page.error());
  protocol::TopicConfigTable body;
  body.data_version = table.data_version();
  for (const protocol::TopicConfig* topic : *page) body.topics.emplace(topic->topic_name, *topic);
  protocol::Command answer = body_response(body.to_json());
  answer.with("totalTopicNum", std::to_string(table.size()));
  exchange.reply(std::move(answer));
}

void on_topic_config(RemotingContext& context, Exchange& exchange,
                     const protocol::TopicHeader& header) {
  const auto queue = resolve_queue(context, header.topic);
  if (!queue) {
    return exchange.reply(ResponseCode::kTopicNotExist, Cause::kNoTopic,
                          fmt::format("No topic in this broker. topic: {}", header.topic));
  }
  protocol::TopicConfig shown = queue->config;
  shown.topic_name = header.topic;
  const bool with_mapping = is_true(exchange.request().ext.get("lo"));
  exchange.reply(
      body_response(with_mapping ? protocol::to_json_with_mapping(shown) : shown.to_json()));
}

void on_topic_stats(RemotingContext& context, Exchange& exchange,
                    const protocol::TopicHeader& header) {
  answer_from_log(context, exchange,
                  [&context, topic = std::string(header.topic)](LogLookup& lookup) {
                    return json_or_refusal(topic_stats(context, lookup, topic));
                  });
}

void on_system_topics(RemotingContext& context, Exchange& exchange) {
  protocol::TopicList list;
  list.topics = context.storage.system_topics().names();
  exchange.reply(body_response(list.to_json()));
}

void on_consumed_by_who(RemotingContext& context, Exchange& exchange,
                        const protocol::TopicHeader& header) {
  protocol::GroupList list;
  list.groups = groups_of_topic(context, header.topic);
  exchange.reply(body_response(list.to_json()));
}

void on_success(RemotingContext& /*context*/, Exchange& exchange) {
  exchange.reply(ResponseCode::kSuccess);
}

constexpr auto kRows = std::to_array<Row>({
    {RequestCode::kUpdateAndCreateTopic, typed<on_create_topic>,
     administration(needs::topic<"topic", access::kCreate>)},
    {RequestCode::kUpdateAndCreateTopicList, on_create_topic_list,
     administration(needs::create_topics)},
    {RequestCode::kDeleteTopicInBroker, typed<on_delete_topic>,
     administration(needs::topic<"topic", access::kDelete>)},
    {RequestCode::kPurgeTopic, typed<on_purge_topic>,
     administration(needs::topic<"topic", access::kDelete>)},
    {RequestCode::kDeleteTopicInBrokerList, on_delete_topic_list,
     administration(needs::delete_topics)},
    {RequestCode::kUpdateAndCreateStaticTopic, typed<on_create_static_topic>,
     administration(needs::topic<"topic", access::kCreate>)},
    as_list_request({RequestCode::kGetAllTopicConfig, typed<on_all_topics>,
                     anybody_serves(needs::every_topic<access::kList>)}),
    {RequestCode::kGetTopicConfig, typed<on_topic_config>,
     anybody_serves(needs::topic<"topic", access::kGet>)},
    {RequestCode::kGetTopicStatsInfo, typed<on_topic_stats>,
     anybody_serves(needs::topic<"topic", access::kGet>)},
    {RequestCode::kGetSystemTopicListFromBroker, on_system_topics,
     anybody_serves(needs::every_topic<access::kList>)},
    as_list_request({RequestCode::kQueryTopicConsumeByWho, typed<on_consumed_by_who>,
                     anybody_serves(needs::topic<"topic", access::kGet>)}),
    // There is nothing to clean, because trimming the log also trims the queues.
    {RequestCode::kCleanExpiredConsumeQueue, on_success,
     anybody_serves(needs::cluster<access::kUpdate>)},
    // There is nothing to clean, because deleting a topic also deletes its queues.
    {RequestCode::kCleanUnusedTopic, on_success, administration(needs::cluster<access::kUpdate>)},
});

}  // namespace

std::span<const Row> topic_requests() { return kRows; }

}  // namespace gantry::broker

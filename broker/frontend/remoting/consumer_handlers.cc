// SPDX-License-Identifier: Apache-2.0
// Handles administrative requests that list connected clients, report the progress of consumer
// groups, and reset, copy or list offsets.
#include <fmt/core.h>

#include <array>
#include <utility>

#include "broker/control/admin/consumer_progress.h"
#include "broker/control/admin/group_admin.h"
#include "broker/control/admin/group_loads.h"
#include "broker/control/admin/move_offsets.h"
#include "broker/control/admin/summaries.h"
#include "broker/frontend/auth/access_control.h"
#include "broker/frontend/remoting/answers.h"
#include "broker/frontend/remoting/requests.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/lag/lag_service.h"
#include "config/option.h"
#include "protocol/group_bodies.h"
#include "state/apache_config.h"

namespace gantry::broker {
namespace {

using protocol::RequestCode;
using protocol::ResponseCode;

std::vector<protocol::ClientConnection> connections_of(const auto& group) {
  std::vector<protocol::ClientConnection> connections;
  for (const auto& [id, c] : group.channels) {
    connections.push_back({c.client_id, c.address, c.language, c.version});
  }
  return connections;
}

void on_consumer_connections(RemotingContext& context, Exchange& exchange,
                             const protocol::ConsumerGroupHeader& header) {
  const ConsumerGroup* group = context.messaging.clients.consumers(header.group);
  if (group == nullptr) {
    return exchange.reply(ResponseCode::kConsumerNotOnline, Cause::kClientOffline,
                          fmt::format("the consumer group[{}] not online", header.group));
  }
  protocol::ConsumerConnection body;
  body.consume_type = group->consume_type;
  body.message_model = group->message_model;
  body.consume_from_where = group->consume_from_where;
  for (const auto& [topic, subscription] : group->subscriptions) {
    body.subscription_table.emplace(topic, subscription.data);
  }
  body.connection_set = connections_of(*group);
  exchange.reply(body_response(body.to_json()));
}

void on_producer_connections(RemotingContext& context, Exchange& exchange,
                             const protocol::ProducerGroupHeader& header) {
  const ProducerGroup* group = context.messaging.clients.producers(header.group);
  if (group == nullptr) {
    return exchange.reply(ResponseCode::kSystemError, Cause::kClientOffline,
                          fmt::format("the producer group[{}] not exist", header.group));
  }
  protocol::ProducerConnection body;
  body.connection_set = connections_of(*group);
  exchange.reply(body_response(body.to_json()));
}

void on_all_producers(RemotingContext& context, Exchange& exchange) {
  protocol::ProducerTableInfo body;
  for (const auto& [name, group] : context.messaging.clients.all_producers()) {
    for (const auto& [id, c] : group.channels) {
      body.data[name].push_back(
          {c.client_id, "/" + c.address, c.language, c.version, c.last_heartbeat_ms});
    }
  }
  exchange.reply(body_response(body.to_json()));
}

void on_consume_stats(RemotingContext& context, Exchange& exchange,
                      const protocol::ConsumeStatsHeader& header) {
  const std::string group(header.group);
  std::vector<std::string> topics;
  if (!header.topic.empty()) {
    topics.emplace_back(header.topic);
  } else if (header.with_lag && header.topics.empty()) {
    topics = context.messaging.lag.topics_of(group);
  } else {
    topics =
        header.topics.empty() ? topics_consumed(context, group) : config::split_list(header.topics);
    std::ranges::sort(topics);
    topics.erase(std::ranges::unique(topics).begin(), topics.end());
  }
  answer_from_log(context, exchange,
                  [&context, group, topics, with_lag = header.with_lag,
                   with_readers = header.with_readers](LogLookup& lookup) {
                    protocol::ConsumeStats stats = progress(context, lookup, group, topics);
                    if (with_lag) add_lag(context, lookup, group, topics, stats);
                    if (with_readers) add_readers(context, group, stats);
                    return body_response(stats.to_json());
                  });
}

void on_broker_consume_stats(RemotingContext& context, Exchange& exchange,
                             const protocol::BrokerConsumeStatsHeader& header) {
  answer_from_log(context, exchange, [&context, ordered = header.ordered](LogLookup& lookup) {
    return body_response(progress_of_all(context, lookup, ordered).to_json());
  });
}

void on_summaries(RemotingContext& context, Exchange& exchange,
                  const protocol::SummariesHeader& header) {
  // Split the lists with the same function as the permission check. Otherwise the response could
  // include a topic or group that was not checked.
  const auto topics = needs::names_in(header.topics, ';');
  const auto groups = needs::names_in(header.groups, ';');
  if (std::max(topics.size(), groups.size()) > protocol::SummariesHeader::kNamesMax) {
    return exchange.reply(ResponseCode::kSystemError, Cause::kRequestTooLarge,
                          fmt::format("a request may name at most {0} topics and {0} groups",
                                      protocol::SummariesHeader::kNamesMax));
  }
  if (header.for_scaling)
    return exchange.reply(json_or_refusal(group_loads(context, header, topics, groups)));
  using Names = std::vector<std::string>;
  answer_from_log(
      context, exchange,
      [&context, topics = Names(topics.begin(), topics.end()),
       groups = Names(groups.begin(), groups.end()), with_ages = header.with_ages,
       with_order = header.with_order](LogLookup& lookup) {
        return body_response(
            summarize(context, lookup, topics, groups, with_ages, with_order).to_json());
      });
}

void on_time_span(RemotingContext& context, Exchange& exchange,
                  const protocol::GroupTopicHeader& header) {
  answer_from_log(context, exchange,
                  [&context, group = std::string(header.group),
                   topic = std::string(header.topic)](LogLookup& lookup) {
                    return json_or_refusal(time_spans(context, lookup, group, topic));
                  });
}

void on_reset_offset(RemotingContext& context, Exchange& exchange,
                     const protocol::ResetOffsetHeader& header) {
  move_offsets(context,
               {.topic = std::string(header.topic),
                .group = std::string(header.group),
                .queue_id = header.queue_id,
                .timestamp_ms = header.timestamp_ms,
                .offset = header.offset,
                .force = header.force,
                .user = std::string(context.access.quota_user(exchange))},
               [late = exchange.late()](const auto& moved) { late.reply(json_or_refusal(moved)); });
}

void on_clone_offsets(RemotingContext& context, Exchange& exchange,
                      const protocol::CloneOffsetsHeader& header) {
  if (const TopicCheck may = context.access.topic_check(exchange); may && header.topic.empty()) {
    for (const std::string& topic : context.storage.offsets().topics_of(header.from)) {
      // Skip retry topics. Checking one would demand Update permission on the source group, which
      // this request only reads.
      if (protocol::is_retry_topic(topic) || may(topic, access::kUpdate)) continue;
      return exchange.reply(ResponseCode::kNoPermission, Cause::kNotAllowed,
                            fmt::format("the user may not Update Topic:{}, in which {} has offsets",
                                        topic, header.from));
    }
  }
  clone_offsets(context, header.from, header.to, header.topic, reply_later(exchange));
}

void on_correction_offset(RemotingContext& context, Exchange& exchange,
                          const protocol::CorrectionOffsetHeader& header) {
  const protocol::QueryCorrectionOffsetBody body{
      lowest_offsets(context, header.topic, header.compare_group, header.filter_groups)};
  exchange.reply(body_response(body.to_json()));
}

void on_all_consumer_offsets(RemotingContext& context, Exchange& exchange) {
  exchange.reply(body_response(state::consumer_offset_json(context.storage.state())));
}

void on_all_delay_offsets(RemotingContext& context, Exchange& exchange) {
  exchange.reply(body_response(state::delay_offset_json(context.storage.state())));
}

constexpr auto kRows = std::to_array<Row>({
    {RequestCode::kGetConsumerConnectionList, typed<on_consumer_connections>,
     anybody_serves(needs::group<"consumerGroup", access::kGet>)},
    {RequestCode::kGetProducerConnectionList, typed<on_producer_connections>,
     anybody_serves(needs::cluster<access::kGet>)},
    as_list_request({RequestCode::kGetAllProducerInfo, on_all_producers,
                     anybody_serves(needs::cluster<access::kGet>)}),
    as_list_request({RequestCode::kGetConsumeStats, typed<on_consume_stats>,
                     anybody_serves(needs::all_of<needs::topic<"topic", access::kGet>,
                                                  needs::each_topic<"topicList", ';', access::kGet>,
                                                  needs::group<"consumerGroup", access::kGet>>)}),
    as_list_request({RequestCode::kGetBrokerConsumeStats, typed<on_broker_consume_stats>,
                     anybody_serves(needs::cluster<access::kGet>)}),
    {RequestCode::kGetSummaries, typed<on_summaries>,
     anybody_serves(needs::all_of<needs::each_topic<"topics", ';', access::kGet>,
                                  needs::each_group<"groups", ';', access::kGet>>)},
    {RequestCode::kQueryConsumeTimeSpan, typed<on_time_span>,
     anybody_serves(
         needs::all_of<needs::topic<"topic", access::kGet>, needs::group<"group", access::kGet>>)},
    {RequestCode::kInvokeBrokerToResetOffset, typed<on_reset_offset>,
     administration(needs::all_of<needs::topic<"topic", access::kUpdate>,
                                  needs::group<"group", access::kUpdate>>)},
    {RequestCode::kCloneGroupOffset, typed<on_clone_offsets>,
     administration(needs::all_of<needs::group<"destGroup", access::kUpdate>,
                                  needs::group<"srcGroup", access::kSub | access::kGet>,
                                  needs::topic<"topic", access::kUpdate>>)},
    as_list_request(
        {RequestCode::kQueryCorrectionOffset, typed<on_correction_offset>,
         anybody_serves(needs::all_of<needs::topic<"topic", access::kGet>,
                                      needs::group<"compareGroup", access::kGet>,
                                      needs::each_group<"filterGroups", ',', access::kGet>>)}),
    as_list_request({RequestCode::kGetAllConsumerOffset, on_all_consumer_offsets,
                     anybody_serves(needs::cluster<access::kGet>)}),
    {RequestCode::kGetAllDelayOffset, on_all_delay_offsets,
     anybody_serves(needs::cluster<access::kGet>)},
});

}  // namespace

std::span<const Row> consumer_requests() { return kRows; }

}  // namespace gantry::broker

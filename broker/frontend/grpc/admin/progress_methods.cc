// SPDX-License-Identifier: Apache-2.0
// The Admin methods that report consumer lag and reset offsets.
#include <algorithm>
#include <set>

#include "broker/frontend/grpc/admin/methods.h"
#include "protocol/consume_stats.h"
#include "protocol/consume_time_span.h"
#include "protocol/group_topics.h"
#include "protocol/lite.h"
#include "protocol/request_headers.h"
#include "protocol/reset_offset.h"

namespace gantry::broker::grpc::admin {
namespace {

using protocol::RequestCode;
using Names = std::set<std::string>;

Names topics_in(const wire::ProgressRequest& request) {
  Names topics;
  for (const wire::Resource& topic : request.topics()) topics.insert(topic.name());
  return topics;
}

void add(wire::Lag& lag, const protocol::OffsetWrapper& offsets) {
  lag.set_total(lag.total() + offsets.lag());
  lag.set_in_flight(lag.in_flight() + offsets.in_flight());
  lag.set_ready(lag.total() - lag.in_flight());
  lag.set_last_consumed_ms(std::max(lag.last_consumed_ms(), offsets.last_timestamp_ms));
}

Outcome<std::vector<protocol::QueueTimeSpan>> spans_of(Cluster& cluster, const std::string& group,
                                                       const std::string& topic) {
  const auto sets = GANTRY_TRY(cluster.ask_all<protocol::QueryConsumeTimeSpan>(
      topic,
      make_request(RequestCode::kQueryConsumeTimeSpan, protocol::GroupTopicHeader{group, topic})));
  std::vector<protocol::QueueTimeSpan> spans;
  for (const auto& [name, body] : sets)
    std::ranges::copy(body.consume_time_span_set, std::back_inserter(spans));
  return spans;
}

// Adds the topic's lag, including the messages that POP has moved to a retry topic.
Outcome<void> add_topic(Cluster& cluster, const std::string& group, const std::string& topic,
                        wire::Lag& own, wire::Lag& total) {
  const std::string topics = topic + ';' + protocol::pop_retry_topic(group, topic) + ';' +
                             protocol::pop_retry_topic_v2(group, topic);
  const auto sets = GANTRY_TRY(cluster.ask_all<protocol::ConsumeStats>(
      topic,
      make_request(RequestCode::kGetConsumeStats,
                   protocol::ConsumeStatsHeader{.group = group, .topic = {}, .topics = topics})));
  const auto spans = GANTRY_TRY(spans_of(cluster, group, topic));
  for (wire::Lag* const lag : {&own, &total}) {
    for (const auto& [name, stats] : sets) {
      for (const auto& [queue, offsets] : stats.offset_table) add(*lag, offsets);
    }
    for (const protocol::QueueTimeSpan& span : spans) {
      if (span.delay_time_ms > to_ms(lag->delay())) set(*lag->mutable_delay(), span.delay_time_ms);
    }
  }
  return {};
}

Outcome<wire::LagResponse> lag_of_lite(Cluster& cluster, const wire::ProgressRequest& request) {
  if (request.topics_size() != 1)
    return bad_request("a lite_topic requires exactly one parent topic");
  const auto sets = GANTRY_TRY(cluster.ask_all<protocol::LiteGroupInfo>(
      request.topics(0).name(),
      make_request(RequestCode::kGetLiteGroupInfo,
                   protocol::LiteGroupHeader{
                       .group = request.group().name(), .lite = request.lite(), .count_max = 1})));
  wire::LagResponse response;
  for (const auto& [name, info] : sets) add(*response.mutable_lag(), {.broker_offset = info.lag});
  (*response.mutable_by_lite())[request.lite()] = response.lag();
  return response;
}

}  // namespace

Outcome<Names> topics_of(Cluster& cluster, const std::string& group) {
  const auto sets = GANTRY_TRY(cluster.ask_all<protocol::ConsumeStats>(
      {}, make_request(RequestCode::kGetConsumeStats,
                       protocol::ConsumeStatsHeader{.group = group, .topic = {}, .topics = {}})));
  Names topics;
  for (const auto& [name, stats] : sets) {
    for (const auto& [queue, offsets] : stats.offset_table) {
      if (!protocol::is_retry_topic(queue.topic)) topics.insert(queue.topic);
    }
  }
  return topics;
}

Outcome<wire::LagResponse> tell_lag(Cluster& cluster, const wire::ProgressRequest& request) {
  if (!request.lite().empty()) return lag_of_lite(cluster, request);
  const std::string& group = request.group().name();
  const auto topics =
      GANTRY_TRY(request.topics().empty() ? topics_of(cluster, group) : topics_in(request));
  wire::LagResponse response;
  for (const std::string& topic : topics) {
    GANTRY_TRY(add_topic(cluster, group, topic, (*response.mutable_by_topic())[topic],
                         *response.mutable_lag()));
  }
  if (!request.topics().empty()) return response;
  // The lag of the group's retry topic counts toward the total, but is not listed under any topic.
  wire::Lag retries;
  const auto added =
      add_topic(cluster, group, protocol::retry_topic(group), retries, *response.mutable_lag());
  if (!added && added.error().code != wire::TOPIC_NOT_FOUND) return std::unexpected(added.error());
  return response;
}

Outcome<wire::TimeSpansResponse> tell_time_spans(Cluster& cluster,
                                                 const wire::ProgressRequest& request) {
  if (request.topics().empty()) return bad_request("the request specifies no topic");
  wire::TimeSpansResponse response;
  for (const std::string& topic : topics_in(request)) {
    const auto spans = GANTRY_TRY(spans_of(cluster, request.group().name(), topic));
    for (const protocol::QueueTimeSpan& from : spans) {
      wire::TimeSpan& span = *response.add_spans();
      *span.mutable_queue() = queue_of(from.message_queue);
      span.set_oldest_ms(from.min_timestamp_ms);
      span.set_newest_ms(from.max_timestamp_ms);
      span.set_consumed_ms(from.consume_timestamp_ms);
      span.set_delay_ms(from.delay_time_ms);
    }
  }
  return response;
}

Outcome<wire::Answer> reset_offsets(Cluster& cluster, const wire::ResetRequest& request) {
  const std::int64_t ms = to_ms(request.time());
  if (ms <= 0) return bad_request("expected a reset_timestamp after the Unix epoch");
  const std::string& topic = request.topic().name();
  const auto sets = GANTRY_TRY(cluster.ask_all<protocol::ResetOffsetBody>(
      topic, make_request(RequestCode::kInvokeBrokerToResetOffset,
                          protocol::ResetOffsetHeader{.topic = topic,
                                                      .group = request.group().name(),
                                                      .queue_id = -1,
                                                      .timestamp_ms = ms,
                                                      .offset = {},
                                                      .force = true})));
  for (const auto& [name, moved] : sets) {
    if (moved.offset_table.empty())
      return std::unexpected(
          Problem{wire::INTERNAL_SERVER_ERROR, "the broker set " + name + " has reset no offset"});
  }
  return wire::Answer();
}

}  // namespace gantry::broker::grpc::admin

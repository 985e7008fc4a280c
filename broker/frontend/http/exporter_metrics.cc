// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/exporter_metrics.h"

#include <algorithm>

#include "broker/common/stats.h"
#include "broker/control/replication/raft_peers.h"
#include "broker/frontend/http/consumer_lag.h"
#include "broker/frontend/http/samples.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/client/consumer_reports.h"
#include "broker/messaging/queue/named_queue.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "state/name_rules.h"

namespace gantry::broker {
namespace {

using metrics::Labels;
using metrics::MetricSpec;

// Limits the rocketmq-exporter label that lists a group's client addresses. For a large group, the
// full list would take many kilobytes.
constexpr std::size_t kJoinedMax = 1000;

// Adds the `cluster` and `broker` labels even where rocketmq-exporter omits them. Each broker
// exports only its own values, so the series of different brokers must be distinguishable.
Labels with_broker(const ScrapeStep& step, Labels labels) {
  labels.emplace_back("cluster", step.sources.context.config.broker_cluster_name);
  labels.emplace_back("broker", step.sources.context.config.broker_name);
  return labels;
}

// Exports a counter's rate per second over the last minute, unless it has never counted anything.
void sample_rate(const ScrapeStep& step, const MetricSpec& spec, StatName name,
                 const std::string& key, const Labels& labels) {
  const BrokerStats& stats = step.sources.context.stats;
  if (stats.has_item(name, key)) step.sink.sample(spec, labels, stats.item(name, key).minute().tps);
}

void collect_followers(const ScrapeStep& step) {
  static constexpr MetricSpec kDiff{.name = "rocketmq_broker_commitlog_diff",
                                    .help = "Replication lag of a follower in bytes"};
  const replog::RaftStatus status = step.sources.context.storage.raft();
  for (const auto& follower : status.followers()) {
    const auto hello = step.sources.peers.hello_of(follower.id);
    if (!hello || hello->client_address.empty()) continue;
    step.sink.sample(kDiff, with_broker(step, {{"brokerIP", hello->client_address}}),
                     number(follower.lag_bytes));
  }
}

void export_broker(const ScrapeStep& step) {
  static constexpr MetricSpec kPuts{.name = "rocketmq_broker_tps",
                                    .help = "Messages stored per second"};
  static constexpr MetricSpec kGets{.name = "rocketmq_broker_qps",
                                    .help = "Messages delivered per second"};
  const HandlerContext& context = step.sources.context;
  if (!context.storage.leading()) return;
  // Asks clients for fresh statistics. Their responses are exported by the next scrape.
  step.sources.reports.refresh();
  const Labels labels = with_broker(step, {{"brokerIP", context.address}});
  const std::string& cluster = context.config.broker_cluster_name;
  sample_rate(step, kPuts, StatName::kBrokerPutNums, cluster, labels);
  sample_rate(step, kGets, StatName::kBrokerGetNums, cluster, labels);
  collect_followers(step);
  collect_exporter_runtime(step);
}

void append(std::string& list, std::string_view item) {
  if (list.size() + item.size() > kJoinedMax) return;
  if (!list.empty()) list += ',';
  list += item;
}

void collect_reports(const ScrapeStep& step, const std::string& group, const ClientChannel& client,
                     const ConsumerReports::Topics& topics) {
  static constexpr MetricSpec kFailed{
      .name = "rocketmq_client_consume_fail_msg_count",
      .help = "Messages that a consumer failed to consume in an hour"};
  static constexpr MetricSpec kFailedRate{
      .name = "rocketmq_client_consume_fail_msg_tps",
      .help = "Messages that a consumer fails to consume per second"};
  static constexpr MetricSpec kRate{
      .name = "rocketmq_client_consume_ok_msg_tps",
      .help = "Messages that a consumer consumes successfully per second"};
  static constexpr MetricSpec kTime{.name = "rocketmq_client_consume_rt",
                                    .help = "Time to consume a message in milliseconds"};
  static constexpr MetricSpec kPullTime{.name = "rocketmq_client_consumer_pull_rt",
                                        .help = "Pull latency in milliseconds"};
  static constexpr MetricSpec kPullRate{.name = "rocketmq_client_consumer_pull_tps",
                                        .help = "Messages that a consumer pulls per second"};
  for (const auto& [topic, status] : topics) {
    const Labels labels = {{"clientAddr", client.address},
                           {"clientId", client.client_id},
                           {"group", group},
                           {"topic", topic}};
    step.sink.sample(kFailed, labels, number(status.consume_failed_messages));
    step.sink.sample(kFailedRate, labels, status.consume_failed_tps);
    step.sink.sample(kRate, labels, status.consume_ok_tps);
    step.sink.sample(kTime, labels, status.consume_rt);
    step.sink.sample(kPullTime, labels, status.pull_rt);
    step.sink.sample(kPullRate, labels, status.pull_tps);
  }
}

void export_group(const ScrapeStep& step, const std::string& name) {
  static constexpr MetricSpec kProducers{.name = "rocketmq_producer_count",
                                         .help = "Connected producers of a group"};
  static constexpr MetricSpec kConsumers{.name = "rocketmq_group_count",
                                         .help = "Connected consumers of a group"};
  const MetricSources& sources = step.sources;
  if (!sources.context.storage.leading()) return;
  if (const ProducerGroup* group = sources.context.messaging.clients.producers(name)) {
    step.sink.sample(kProducers, with_broker(step, {{"group", name}}),
                     number(group->channels.size()));
  }
  const ConsumerGroup* group = sources.context.messaging.clients.consumers(name);
  if (group == nullptr) return;
  std::string addresses, client_ids;
  for (const auto& [id, client] : group->channels) {
    append(addresses, client.address);
    append(client_ids, client.client_id);
    if (const auto* topics = sources.reports.find(name, id)) {
      collect_reports(step, name, client, *topics);
    }
  }
  step.sink.sample(
      kConsumers,
      with_broker(step, {{"caddr", addresses}, {"localaddr", client_ids}, {"group", name}}),
      number(group->channels.size()));
}

void export_deliveries(const ScrapeStep& step, const std::string& group, const std::string& topic,
                       const Labels& labels) {
  static constexpr MetricSpec kMessages{.name = "rocketmq_consumer_tps",
                                        .help = "Messages delivered to a group per second"};
  static constexpr MetricSpec kSameMessages{.name = "rocketmq_group_consume_tps",
                                            .help = kMessages.help};
  static constexpr MetricSpec kBytes{.name = "rocketmq_consumer_message_size",
                                     .help = "Bytes delivered to a group per second"};
  static constexpr MetricSpec kSentBack{
      .name = "rocketmq_send_back_nums",
      .help = "Messages that a group sent back for redelivery in the last minute"};
  const BrokerStats& stats = step.sources.context.stats;
  const std::string key = BrokerStats::group_topic_key(topic, group);
  sample_rate(step, kMessages, StatName::kGroupGetNums, key, labels);
  sample_rate(step, kSameMessages, StatName::kGroupGetNums, key, labels);
  sample_rate(step, kBytes, StatName::kGroupGetSize, key, labels);
  if (stats.has_item(StatName::kSendBackPutNums, key)) {
    step.sink.sample(kSentBack, labels,
                     number(stats.item(StatName::kSendBackPutNums, key).minute().sum));
  }
}

Labels labels_of_diff(const ScrapeStep& step, const std::string& group, const std::string& topic) {
  const ConsumerGroup* online = step.sources.context.messaging.clients.consumers(group);
  Labels labels = with_broker(step, {{"topic", topic}, {"group", group}});
  labels.emplace_back("countOfOnlineConsumers",
                      std::to_string(online != nullptr ? online->channels.size() : 0));
  labels.emplace_back("msgModel",
                      std::to_string(static_cast<int>(protocol::MessageModel::kClustering)));
  return labels;
}

// Exports a group's metrics for one topic. Broadcasting groups get no offset or lag metrics,
// because their consumers do not store offsets on the broker.
void export_group_topic(const ScrapeStep& step, const std::string& group,
                        const std::string& topic) {
  static constexpr MetricSpec kOffset{
      .name = "rocketmq_consumer_offset",
      .help = "Consumer offsets of a group, summed over the queues"};
  static constexpr MetricSpec kSameOffset{.name = "rocketmq_group_consume_total_offset",
                                          .help = kOffset.help};
  static constexpr MetricSpec kAge{
      .name = "rocketmq_group_get_latency_by_storetime",
      .help = "Age of the oldest message not yet consumed in milliseconds"};
  static constexpr MetricSpec kDiff{.name = "rocketmq_group_diff",
                                    .help = "Consumer lag of a group in messages"};
  static constexpr MetricSpec kRetryDiff{
      .name = "rocketmq_group_retrydiff",
      .help = "Consumer lag of a group on its retry topic in messages"};
  const MetricSources& sources = step.sources;
  if (!sources.context.storage.leading() || state::is_dlq_topic(topic)) return;
  const Labels labels = with_broker(step, {{"topic", topic}, {"group", group}});
  const bool retry = state::is_retry_topic(topic);
  if (!retry) export_deliveries(step, group, topic, labels);
  if (!has_lag_in(sources, group, topic)) return;
  const std::vector<QueueLag> queues = sources.context.messaging.lag.unfiltered_lag(group, topic);
  if (queues.empty()) return;
  const ConsumerLag lag = consumer_lag(step, topic, queues);
  std::int64_t committed = 0;
  for (std::int32_t id = 0; id < std::ssize(queues); ++id) {
    const auto queue = queue_bounds(sources.context, topic, id);
    const auto offset = sources.context.storage.offsets().query(group, topic, id);
    if (queue) committed += std::max(queue->min, offset.value_or(queue->min)).v;
  }
  step.sink.sample(kOffset, labels, number(committed));
  step.sink.sample(kSameOffset, labels, number(committed));
  step.sink.sample(kAge, labels, number(lag.oldest_unacknowledged_ms));
  step.sink.sample(retry ? kRetryDiff : kDiff, labels_of_diff(step, group, topic),
                   number(lag.behind));
}

void export_topic(const ScrapeStep& step, const std::string& topic) {
  static constexpr MetricSpec kOffset{.name = "rocketmq_producer_offset",
                                      .help = "Maximum offsets of a topic's queues, summed"};
  static constexpr MetricSpec kRetryOffset{
      .name = "rocketmq_topic_retry_offset",
      .help = "Maximum offsets of a retry topic's queues, summed"};
  static constexpr MetricSpec kDlqOffset{
      .name = "rocketmq_topic_dlq_offset",
      .help = "Maximum offsets of a group's dead-letter queues, summed"};
  static constexpr MetricSpec kDlqDiff{
      .name = "rocketmq_group_dlqdiff",
      .help = "Consumer lag of a group on its dead-letter topic in messages"};
  static constexpr MetricSpec kMessages{.name = "rocketmq_producer_tps",
                                        .help = "Messages stored per second"};
  static constexpr MetricSpec kBytes{.name = "rocketmq_producer_message_size",
                                     .help = "Bytes stored per second"};
  HandlerContext& context = step.sources.context;
  const auto named = resolve_queue(context, topic);
  if (!context.storage.leading() || !named || named->is_linked()) return;
  std::int64_t end = 0;
  for (std::int32_t id = 0; id < named->queue_count(); ++id) end += named->bounds(id).max.v;
  if (state::is_dlq_topic(topic)) {
    const std::string group = topic.substr(state::kDlqTopicPrefix.size());
    step.sink.sample(kDlqDiff, labels_of_diff(step, group, topic),
                     number(messages_behind(context.messaging.lag.unfiltered_lag(group, topic))));
    return step.sink.sample(kDlqOffset, with_broker(step, {{"group", group}}), number(end));
  }
  const Labels labels = with_broker(step, {{"topic", topic}});
  if (state::is_retry_topic(topic)) return step.sink.sample(kRetryOffset, labels, number(end));
  step.sink.sample(kOffset, labels, number(end));
  sample_rate(step, kMessages, StatName::kTopicPutNums, topic, labels);
  sample_rate(step, kBytes, StatName::kTopicPutSize, topic, labels);
}

}  // namespace

const MetricSet kExporterMetrics = {.broker = export_broker,
                                    .group = export_group,
                                    .group_topic = export_group_topic,
                                    .topic = export_topic};

}  // namespace gantry::broker

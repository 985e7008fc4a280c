// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/broker_metrics.h"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <cctype>
#include <chrono>
#include <map>
#include <tuple>

#include "broker/common/stats.h"
#include "broker/frontend/auth/access_control.h"
#include "broker/frontend/grpc/port.h"
#include "broker/frontend/http/consumer_lag.h"
#include "broker/frontend/http/raft_metrics.h"
#include "broker/frontend/http/samples.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/pull/pull_service.h"
#include "broker/messaging/schedule/timer_delivery.h"
#include "broker/messaging/transaction/transaction_ender.h"
#include "memory/memory_pressure.h"
#include "metrics/rocketmq_metrics.h"
#include "net/remoting_server.h"
#include "protocol/codes.h"
#include "protocol/version.h"
#include "replog/log_repair.h"
#include "runtime/longest_iteration.h"
#include "state/name_rules.h"
#include "state/system_topics.h"

namespace gantry::broker {
namespace {

namespace m = metrics::rocketmq;
using metrics::Labels;
using metrics::MetricSpec;
using metrics::MetricType;

std::string lower(std::string_view text) { return boost::to_lower_copy(std::string(text)); }

std::string flag(bool value) { return value ? "true" : "false"; }

bool is_system_topic(const ScrapeStep& step, std::string_view topic) {
  return step.sources.context.storage.system_topics().is_system_topic(topic);
}

using NameOf = std::string_view (*)(std::int32_t);

void collect_requests(const ScrapeStep& step, const char* protocol, const RpcLatency& requests,
                      NameOf request_name, NameOf response_name) {
  for (const auto& [key, cell] : requests.cells()) {
    metrics::HistogramSnapshot snapshot;
    snapshot.counts.assign(cell.counts.begin(), cell.counts.end());
    snapshot.sum = cell.sum_ms;
    step.sink.histogram(
        m::kRpcLatency,
        {{"protocol_type", protocol},
         {"request_code", lower(request_name(key.request_code))},
         {"response_code", lower(response_name(key.response_code))},
         {"is_long_polling", flag(key.long_polling)},
         {"result", key.result == RpcLatency::Result::kOneway ? "oneway" : "success"}},
        std::move(snapshot));
  }
}

void collect_producers(const ScrapeStep& step) {
  using Kind = std::tuple<decltype(ClientChannel::language), decltype(ClientChannel::version),
                          std::string_view>;
  std::map<Kind, double> producers;
  for (const auto& [name, group] : step.sources.context.messaging.clients.all_producers()) {
    for (const auto& [id, c] : group.channels) producers[{c.language, c.version, c.protocol}] += 1;
  }
  for (const auto& [kind, count] : producers) {
    step.sink.sample(m::kProducerConnections,
                     {{"language", lower(protocol::language_name(std::get<0>(kind)))},
                      {"version", lower(protocol::version_name(std::get<1>(kind)))},
                      {"protocol_type", std::string(std::get<2>(kind))}},
                     count);
  }
}

Labels storage_labels() { return {{"storage_type", "local"}, {"storage_medium", "disk"}}; }

void collect_storage(const ScrapeStep& step) {
  HandlerContext& context = step.sources.context;
  const replog::Log& log = context.storage.log();
  const Labels labels = storage_labels();
  // Enqueueing never lags, because a timer is indexed as soon as its message commits.
  step.sink.sample(m::kTimerEnqueueLag, labels, 0);
  step.sink.sample(m::kTimerEnqueueLatency, labels, 0);
  step.sink.sample(m::kTimerDequeueLatency, labels, number(context.messaging.timers.behind_ms()));
  step.sink.sample(m::kStorageSize, labels, number(log.committed() - log.begin()));
  step.sink.sample(m::kStorageFlushBehind, labels, number(log.written() - log.durable()));
  step.sink.sample(m::kStorageDispatchBehind, labels, 0);
  const auto earliest = step.lookup.store_time_ms(log.begin());
  const std::int64_t age_ms = earliest ? context.clock.wall_ms() - *earliest : 0;
  step.sink.sample(m::kStorageMessageReserveTime, labels,
                   number(std::max<std::int64_t>(0, age_ms)));
}

void collect_volume(const ScrapeStep& step) {
  static constexpr MetricSpec kSize{.name = "gantry_volume_size_bytes",
                                    .help = "Size of the file system that holds the log"};
  static constexpr MetricSpec kAvailable{
      .name = "gantry_volume_available_bytes",
      .help = "Available space on the file system that holds the log"};
  HandlerContext& context = step.sources.context;
  const auto space = context.files.space(context.config.store_path_commit_log);
  if (!space) return;
  step.sink.sample(kSize, {}, number(space->total_bytes));
  step.sink.sample(kAvailable, {}, number(space->available_bytes));
}

void collect_loop(const ScrapeStep& step) {
  static constexpr MetricSpec kLongest{
      .name = "gantry_loop_longest_iteration_seconds",
      .help = "Longest iteration of the event loop in the last one to two minutes"};
  const std::chrono::duration<double> longest =
      runtime::LongestIteration::of_this_thread().longest(std::chrono::steady_clock::now());
  step.sink.sample(kLongest, {}, longest.count());
}

// Collects the metrics that have no counterpart in RocketMQ.
void collect_own(const ScrapeStep& step) {
  static constexpr MetricSpec kConnections{.name = "gantry_connections",
                                           .help = "Open remoting connections"};
  static constexpr MetricSpec kProtocolErrors{
      .name = "gantry_protocol_errors_total",
      .type = MetricType::kCounter,
      .help = "Connections closed because of protocol errors"};
  static constexpr MetricSpec kCorruptReads{.name = "gantry_log_damaged_reads_total",
                                            .type = MetricType::kCounter,
                                            .help = "Stored records found corrupt and not served"};
  static constexpr MetricSpec kCorrupt{.name = "gantry_log_corrupt_bytes",
                                       .help = "Corrupt bytes of the log that are not repaired"};
  static constexpr MetricSpec kRepairs{.name = "gantry_store_repairs_total",
                                       .type = MetricType::kCounter,
                                       .help = "Repairs of the log and of consume queues"};
  static constexpr MetricSpec kDamaged{.name = "gantry_log_damaged_ranges",
                                       .help = "Corrupt ranges of the log found at start-up"};
  static constexpr MetricSpec kTail{.name = "gantry_tail_cache_bytes",
                                    .help = "Memory of the tail cache"};
  static constexpr MetricSpec kMemoryPressure{
      .name = "gantry_memory_short",
      .help =
          "1 under memory pressure: the process is near its memory "
          "limit, so memory budgets are reduced"};
  static constexpr MetricSpec kQueues{.name = "gantry_consume_queues", .help = "Consume queues"};
  static constexpr MetricSpec kTimers{
      .name = "gantry_timers",
      .help = "Pending timers, and those delivered or recalled in the last ten minutes"};
  static constexpr MetricSpec kDropped{.name = "gantry_dropped_messages_total",
                                       .type = MetricType::kCounter,
                                       .help =
                                           "Delayed, half and unacknowledged messages dropped "
                                           "because their topic or group was deleted"};
  static constexpr MetricSpec kDiscarded{
      .name = "gantry_discarded_transactions_total",
      .type = MetricType::kCounter,
      .help = "Transactions discarded after transactionCheckMax checks without an outcome"};
  static constexpr MetricSpec kAnonymous{
      .name = "gantry_anonymous_requests_total",
      .type = MetricType::kCounter,
      .help = "Requests served without credentials (anonymousAllowed)"};
  static constexpr MetricSpec kAnonymousAllowed{
      .name = "gantry_anonymous_allowed", .help = "1 while clients without credentials are served"};
  static constexpr MetricSpec kRefused{.name = "gantry_refused_requests_total",
                                       .type = MetricType::kCounter,
                                       .help = "Requests rejected by access control, by reason"};
  static constexpr MetricSpec kDeniedOneWay{
      .name = "gantry_denied_one_way_requests_total",
      .type = MetricType::kCounter,
      .help = "One-way requests denied by access control; their clients are not told"};
  static constexpr MetricSpec kDiskFull{
      .name = "gantry_disk_full", .help = "1 while messages are rejected because of disk usage"};
  storage::StoreView& storage = step.sources.context.storage;
  const replog::Log& log = storage.log();
  const auto stats = log.stats();
  const auto server = step.sources.server.stats();
  step.sink.sample(kConnections, {}, number(server.connections));
  step.sink.sample(kProtocolErrors, {}, number(server.protocol_errors));
  step.sink.sample(kCorruptReads, {}, number(stats.corrupt_reads));
  step.sink.sample(kDamaged, {}, number(storage.recovery().damaged.size()));
  step.sink.sample(kCorrupt, {}, number(storage.log_repair().damaged_bytes()));
  step.sink.sample(kRepairs, {}, number(storage.repairs()));
  step.sink.sample(kTail, {}, number(log.tail_cache().bytes()));
  step.sink.sample(kMemoryPressure, {}, memory::MemoryPressure::exists() ? 1 : 0);
  step.sink.sample(kQueues, {}, number(storage.queues().queue_count()));
  step.sink.sample(kTimers, {}, number(storage.timers().entries()));
  step.sink.sample(kDiskFull, {}, log.disk_full() ? 1 : 0);
  const BrokerStats& counted = step.sources.context.stats;
  step.sink.sample(kDropped, {{"reason", "topic_deleted"}}, number(counted.dropped_with_topic));
  step.sink.sample(kDropped, {{"reason", "group_deleted"}}, number(counted.dropped_with_group));
  step.sink.sample(kDiscarded, {},
                   number(step.sources.context.messaging.transactions.ender().discarded()));
  const AccessControl::Stats& access = step.sources.access.stats();
  const config::BrokerConfig& config = step.sources.context.config;
  step.sink.sample(kAnonymousAllowed, {},
                   !config.authentication_enabled || config.anonymous_allowed ? 1 : 0);
  step.sink.sample(kAnonymous, {}, number(access.anonymous));
  step.sink.sample(kRefused, {{"reason", "user"}}, number(access.not_proved));
  step.sink.sample(kRefused, {{"reason", "rule"}}, number(access.not_allowed));
  step.sink.sample(kDeniedOneWay, {}, number(step.sources.access.denied_one_way().total()));
}

void collect_disk_holders(const ScrapeStep& step) {
  static constexpr MetricSpec kHeld{.name = "gantry_retention_held_bytes",
                                    .help = "Log that a group or topic keeps from being deleted"};
  static constexpr MetricSpec kFullIn{
      .name = "gantry_retention_full_in_seconds",
      .help = "Time until that group or topic fills the disk, at the average rate of that log"};
  for (const auto& holder : step.sources.context.messaging.retention.disk_holders()) {
    // A group's series must not change with the topic of its oldest message.
    const std::string topic = holder.group.empty() ? holder.topic : "";
    for (const auto& [spec, value] :
         {std::pair(&kHeld, holder.held_bytes), std::pair(&kFullIn, holder.full_in_s)}) {
      step.sink.sample(
          *spec, {{"consumer_group", holder.group}, {"topic", topic}, {"reason", holder.reason}},
          number(value));
    }
  }
}

void collect_broker(const ScrapeStep& step) {
  collect_disk_holders(step);
  HandlerContext& context = step.sources.context;
  const state::StateMachine& state = context.storage.state();
  step.sink.sample(m::kBrokerPermission, {}, context.config.broker_permission);
  step.sink.sample(m::kTopicNumber, {}, number(state.topics().size()));
  step.sink.sample(m::kConsumerGroupNumber, {}, number(state.groups().size()));
  step.sink.sample(m::kProcessorWatermark, {{"processor", "pull_held"}},
                   number(step.sources.context.messaging.pulls.held()));
  const BrokerStats& measured = step.sources.context.stats;
  collect_requests(step, "remoting", measured.rpc, protocol::request_code_name,
                   protocol::response_code_name);
  collect_requests(step, "grpc", measured.grpc, grpc::method_name, grpc::status_name);
  collect_producers(step);
  collect_storage(step);
  collect_volume(step);
  collect_loop(step);
  collect_own(step);
  collect_raft_metrics(step.sources, step.sink);
}

// Counts the group's connected consumers.
void collect_group(const ScrapeStep& step, const std::string& name) {
  const ConsumerGroup* group = step.sources.context.messaging.clients.consumers(name);
  if (group == nullptr) return;
  const char* mode = group->consume_type == protocol::ConsumeType::kPassively ? "push"
                     : group->consume_type == protocol::ConsumeType::kPop     ? "pop"
                                                                              : "pull";
  std::map<Labels, double> consumers;
  for (const auto& [id, c] : group->channels) {
    consumers[{{"consumer_group", name},
               {"language", lower(protocol::language_name(c.language))},
               {"version", lower(protocol::version_name(c.version))},
               {"consume_mode", mode},
               {"protocol_type", std::string(c.protocol)},
               {"is_system", flag(state::is_system_group(name))}}] += 1;
  }
  for (const auto& [labels, count] : consumers) {
    step.sink.sample(m::kConsumerConnections, labels, count);
  }
}

void collect_deliveries(const ScrapeStep& step, const GroupTopicStats& stats,
                        const Labels& labels) {
  if (stats.get_rpcs > 0) {
    step.sink.sample(m::kMessagesOutTotal, labels, number(stats.get_messages));
    step.sink.sample(m::kThroughputOutTotal, labels, number(stats.get_bytes));
  }
  if (stats.dead_letters > 0) {
    step.sink.sample(m::kSendToDlqMessagesTotal, labels, number(stats.dead_letters));
  }
}

void collect_waiting_retries(const ScrapeStep& step, const std::string& group,
                             const std::string& topic) {
  static constexpr MetricSpec kWaiting{
      .name = "gantry_consumer_retry_waiting_messages",
      .help = "Messages that wait for their next delivery attempt, by their original topic"};
  if (!has_lag(step.sources, group)) return;
  const auto waiting =
      step.sources.context.messaging.lag.waiting_retries(step.lookup, group, topic);
  if (!waiting || (*waiting == 0 && state::is_retry_topic(topic))) return;
  step.sink.sample(kWaiting, {{"topic", topic}, {"consumer_group", group}}, number(*waiting));
}

void collect_group_topic(const ScrapeStep& step, const std::string& group,
                         const std::string& topic) {
  const HandlerContext& context = step.sources.context;
  Labels labels = {
      {"topic", topic},
      {"consumer_group", group},
      {"is_system", flag(is_system_topic(step, topic) || state::is_system_group(group))}};
  if (const GroupTopicStats* stats = context.stats.find_group_topic(topic, group)) {
    collect_deliveries(step, *stats, labels);
  }
  collect_waiting_retries(step, group, topic);
  if (!has_lag_in(step.sources, group, topic) || context.messaging.lag.has_left(group, topic))
    return;
  const std::vector<QueueLag> queues = context.messaging.lag.lag(step.lookup, group, topic);
  if (queues.empty()) return;
  const ConsumerLag lag = consumer_lag(step, topic, queues);
  labels.emplace_back("is_retry", flag(state::is_retry_topic(topic)));
  step.sink.sample(m::kConsumerLagMessages, labels, number(lag.behind));
  step.sink.sample(m::kConsumerInflightMessages, labels, number(lag.inflight));
  step.sink.sample(m::kConsumerReadyMessages, labels, number(lag.ready));
  step.sink.sample(m::kConsumerLagLatency, labels, number(lag.oldest_unacknowledged_ms));
  step.sink.sample(m::kConsumerQueueingLatency, labels, number(lag.oldest_undelivered_ms));
}

void collect_arrivals(const ScrapeStep& step, const std::string& topic, const TopicStats& stats) {
  static constexpr const char* kTypes[] = {"normal", "delay", "transaction", "fifo"};
  for (std::size_t type = 0; type < stats.put_by_type.size(); ++type) {
    if (stats.put_by_type[type] == 0) continue;
    const Labels labels = {{"topic", topic},
                           {"message_type", kTypes[type]},
                           {"is_system", flag(is_system_topic(step, topic))}};
    step.sink.sample(m::kMessagesInTotal, labels, number(stats.put_by_type[type]));
    step.sink.sample(m::kThroughputInTotal, labels, number(stats.size_sum[type]));
    metrics::HistogramSnapshot sizes;
    sizes.counts.assign(stats.size_buckets[type].begin(), stats.size_buckets[type].end());
    sizes.sum = number(stats.size_sum[type]);
    step.sink.histogram(m::kMessageSize, labels, std::move(sizes));
  }
}

void collect_topic(const ScrapeStep& step, const std::string& topic) {
  const HandlerContext& context = step.sources.context;
  const auto& traffic = context.stats.topics();
  if (const auto stats = traffic.find(topic); stats != traffic.end()) {
    collect_arrivals(step, topic, stats->second);
  }
  const Labels labels = {{"topic", topic}};
  const auto& open = context.storage.state().transactions().by_topic();
  if (const auto half = open.find(topic); half != open.end()) {
    step.sink.sample(m::kHalfMessages, labels, number(half->second));
  }
  const auto& timers = context.messaging.timers.counts();
  if (const auto counts = timers.find(topic); counts != timers.end()) {
    Labels of_storage = storage_labels();
    of_storage.emplace_back("topic", topic);
    step.sink.sample(m::kTimerEnqueueTotal, of_storage, number(counts->second.stored));
    step.sink.sample(m::kTimerDequeueTotal, of_storage, number(counts->second.delivered));
  }
  const auto& ended = step.sources.context.messaging.transactions.ender().counts();
  if (const auto counts = ended.find(topic); counts != ended.end()) {
    step.sink.sample(m::kCommitMessagesTotal, labels, number(counts->second.committed));
    step.sink.sample(m::kRollbackMessagesTotal, labels, number(counts->second.rolled_back));
    step.sink.histogram(m::kFinishMessageLatency, labels,
                        metrics::HistogramSnapshot(counts->second.latency));
  }
}

}  // namespace

const MetricSet kBrokerMetrics = {.broker = collect_broker,
                                  .group = collect_group,
                                  .group_topic = collect_group_topic,
                                  .topic = collect_topic};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "broker/common/stats.h"
#include "broker/frontend/http/exporter_metrics.h"
#include "broker/frontend/http/samples.h"
#include "protocol/version.h"

namespace gantry::broker {
namespace {

using metrics::Labels;
using metrics::MetricSpec;

// kPutTimes has one metric for each bucket of BrokerStats::put_latency, in the same order.
constexpr std::string_view kPutTimeHelp = "Messages stored, by store latency";
constexpr std::array<MetricSpec, 13> kPutTimes = {{
    {.name = "rocketmq_brokeruntime_pmdt_0ms", .help = kPutTimeHelp},
    {.name = "rocketmq_brokeruntime_pmdt_0to10ms", .help = kPutTimeHelp},
    {.name = "rocketmq_brokeruntime_pmdt_10to50ms", .help = kPutTimeHelp},
    {.name = "rocketmq_brokeruntime_pmdt_50to100ms", .help = kPutTimeHelp},
    {.name = "rocketmq_brokeruntime_pmdt_100to200ms", .help = kPutTimeHelp},
    {.name = "rocketmq_brokeruntime_pmdt_200to500ms", .help = kPutTimeHelp},
    {.name = "rocketmq_brokeruntime_pmdt_500to1s", .help = kPutTimeHelp},
    {.name = "rocketmq_brokeruntime_pmdt_1to2s", .help = kPutTimeHelp},
    {.name = "rocketmq_brokeruntime_pmdt_2to3s", .help = kPutTimeHelp},
    {.name = "rocketmq_brokeruntime_pmdt_3to4s", .help = kPutTimeHelp},
    {.name = "rocketmq_brokeruntime_pmdt_4to5s", .help = kPutTimeHelp},
    {.name = "rocketmq_brokeruntime_pmdt_5to10s", .help = kPutTimeHelp},
    {.name = "rocketmq_brokeruntime_pmdt_10stomore", .help = kPutTimeHelp},
}};

struct Counted {
  MetricSpec spec;
  double (*value)(const BrokerStats& stats);
};
constexpr auto kCounted = std::to_array<Counted>({
    {{.name = "rocketmq_brokeruntime_msg_put_total_today_now",
      .help = "Messages stored since the broker started"},
     [](const BrokerStats& s) { return number(s.put_messages); }},
    {{.name = "rocketmq_brokeruntime_msg_gettotal_today_now",
      .help = "Messages delivered since the broker started"},
     [](const BrokerStats& s) { return number(s.get_messages); }},
    {{.name = "rocketmq_brokeruntime_msg_puttotal_todaymorning",
      .help = "Messages stored up to the start of today"},
     [](const BrokerStats& s) { return number(s.day().put_today_morning); }},
    {{.name = "rocketmq_brokeruntime_msg_gettotal_todaymorning",
      .help = "Messages delivered up to the start of today"},
     [](const BrokerStats& s) { return number(s.day().get_today_morning); }},
    {{.name = "rocketmq_brokeruntime_msg_puttotal_yesterdaymorning",
      .help = "Messages stored up to the start of yesterday"},
     [](const BrokerStats& s) { return number(s.day().put_yesterday_morning); }},
    {{.name = "rocketmq_brokeruntime_msg_gettotal_yesterdaymorning",
      .help = "Messages delivered up to the start of yesterday"},
     [](const BrokerStats& s) { return number(s.day().get_yesterday_morning); }},
    {{.name = "rocketmq_brokeruntime_putmessage_times_total",
      .help = "Messages stored since the broker started"},
     [](const BrokerStats& s) { return number(s.put_messages); }},
    {{.name = "rocketmq_brokeruntime_put_message_size_total",
      .help = "Bytes of the messages stored since the broker started"},
     [](const BrokerStats& s) { return number(s.put_bytes); }},
    {{.name = "rocketmq_brokeruntime_put_message_average_size",
      .help = "Mean size of the messages stored since the broker started, in bytes"},
     [](const BrokerStats& s) {
       return s.put_messages == 0 ? 0 : number(s.put_bytes) / number(s.put_messages);
     }},
    {{.name = "rocketmq_brokeruntime_putmessage_entire_time_max",
      .help = "Longest time to store a message in milliseconds"},
     [](const BrokerStats& s) { return number(s.put_entire_time_max_ms); }},
    {{.name = "rocketmq_brokeruntime_getmessage_entire_time_max",
      .help = "Longest time to respond to a pull in milliseconds"},
     [](const BrokerStats& s) { return number(s.get_entire_time_max_ms); }},
    {{.name = "rocketmq_brokeruntime_put_latency_99",
      .help = "99th percentile of store latency in milliseconds, estimated from coarse buckets"},
     [](const BrokerStats& s) { return number(s.put_latency_ms(0.99)); }},
    {{.name = "rocketmq_brokeruntime_put_latency_999",
      .help = "99.9th percentile of store latency in milliseconds, estimated from coarse buckets"},
     [](const BrokerStats& s) { return number(s.put_latency_ms(0.999)); }},
});

// One rate, exported as three metrics that cover the last 10, 60 and 600 seconds.
struct Rates {
  std::array<MetricSpec, 3> specs;
  double (*value)(const BrokerStats& stats, std::int64_t seconds);
};
constexpr std::string_view kPutHelp = "Messages stored per second";
constexpr std::string_view kFoundHelp = "Pulls that found messages per second";
constexpr std::string_view kMissHelp = "Pulls that found no messages per second";
constexpr std::string_view kTotalHelp = "Pulls per second";
constexpr std::string_view kTransferredHelp = "Messages delivered per second";
constexpr auto kRates = std::to_array<Rates>({
    {{{{.name = "rocketmq_brokeruntime_put_tps10", .help = kPutHelp},
       {.name = "rocketmq_brokeruntime_put_tps60", .help = kPutHelp},
       {.name = "rocketmq_brokeruntime_put_tps600", .help = kPutHelp}}},
     [](const BrokerStats& s, std::int64_t seconds) { return s.puts().rate(seconds); }},
    {{{{.name = "rocketmq_brokeruntime_getfound_tps10", .help = kFoundHelp},
       {.name = "rocketmq_brokeruntime_getfound_tps60", .help = kFoundHelp},
       {.name = "rocketmq_brokeruntime_getfound_tps600", .help = kFoundHelp}}},
     [](const BrokerStats& s, std::int64_t seconds) { return s.found().rate(seconds); }},
    {{{{.name = "rocketmq_brokeruntime_getmiss_tps10", .help = kMissHelp},
       {.name = "rocketmq_brokeruntime_getmiss_tps60", .help = kMissHelp},
       {.name = "rocketmq_brokeruntime_getmiss_tps600", .help = kMissHelp}}},
     [](const BrokerStats& s, std::int64_t seconds) { return s.missed().rate(seconds); }},
    {{{{.name = "rocketmq_brokeruntime_gettotal_tps10", .help = kTotalHelp},
       {.name = "rocketmq_brokeruntime_gettotal_tps60", .help = kTotalHelp},
       {.name = "rocketmq_brokeruntime_gettotal_tps600", .help = kTotalHelp}}},
     [](const BrokerStats& s, std::int64_t seconds) {
       return s.found().rate(seconds) + s.missed().rate(seconds);
     }},
    {{{{.name = "rocketmq_brokeruntime_gettransfered_tps10", .help = kTransferredHelp},
       {.name = "rocketmq_brokeruntime_gettransfered_tps60", .help = kTransferredHelp},
       {.name = "rocketmq_brokeruntime_gettransfered_tps600", .help = kTransferredHelp}}},
     [](const BrokerStats& s, std::int64_t seconds) { return s.transferred().rate(seconds); }},
});
constexpr std::array<std::int64_t, 3> kRateSeconds = {10, 60, 600};

// The shard handles all request types in arrival order. The time that this scrape waited for the
// shard is therefore reported as the queueing delay of every request type.
constexpr std::string_view kWaitHelp =
    "Current queueing delay of a new request in milliseconds; the same for all request types";
constexpr std::array<MetricSpec, 3> kWaits = {{
    {.name = "rocketmq_brokeruntime_send_threadpoolqueue_headwait_timemills", .help = kWaitHelp},
    {.name = "rocketmq_brokeruntime_pull_threadpoolqueue_headwait_timemills", .help = kWaitHelp},
    {.name = "rocketmq_brokeruntime_query_threadpoolqueue_headwait_timemills", .help = kWaitHelp},
}};

// These rocketmq-exporter metrics describe parts of Apache RocketMQ that Gantry does not have, such
// as thread pool queues. They are exported as 0 for compatibility.
constexpr std::string_view kNoneHelp = "Always 0: Gantry has no such queue, buffer or lock";
constexpr auto kAlwaysZero = std::to_array<MetricSpec>({
    {.name = "rocketmq_brokeruntime_send_threadpoolqueue_capacity", .help = kNoneHelp},
    {.name = "rocketmq_brokeruntime_pull_threadpoolqueue_capacity", .help = kNoneHelp},
    {.name = "rocketmq_brokeruntime_query_threadpool_queue_capacity", .help = kNoneHelp},
    {.name = "rocketmq_brokeruntime_send_threadpool_queue_size", .help = kNoneHelp},
    {.name = "rocketmq_brokeruntime_pull_threadpoolqueue_size", .help = kNoneHelp},
    {.name = "rocketmq_brokeruntime_query_threadpoolqueue_size", .help = kNoneHelp},
    {.name = "rocketmq_brokeruntime_remain_transientstore_buffer_numbs", .help = kNoneHelp},
    {.name = "rocketmq_brokeruntime_dispatch_maxbuffer", .help = kNoneHelp},
    {.name = "rocketmq_brokeruntime_pagecache_lock_time_mills", .help = kNoneHelp},
});

void export_log(const ScrapeStep& step, const Labels& labels) {
  static constexpr MetricSpec kMax{.name = "rocketmq_brokeruntime_commitlog_maxoffset",
                                   .help = "Commit position of the log"};
  static constexpr MetricSpec kMin{.name = "rocketmq_brokeruntime_commitlog_minoffset",
                                   .help = "Start position of the log"};
  static constexpr MetricSpec kToFlush{.name = "rocketmq_brokeruntime_remain_howmanydata_toflush",
                                       .help = "Bytes written and not yet synced"};
  static constexpr MetricSpec kBehind{.name = "rocketmq_brokeruntime_dispatch_behind_bytes",
                                      .help = "Bytes of the log not yet in the consume queues"};
  static constexpr MetricSpec kEarliest{
      .name = "rocketmq_brokeruntime_earliest_message_timestamp",
      .help = "When the oldest message was stored, in Unix time in milliseconds"};
  static constexpr MetricSpec kAccepts{
      .name = "rocketmq_brokeruntime_start_accept_sendrequest_time",
      .help = "Time from which messages are accepted, in Unix time in milliseconds"};
  const HandlerContext& context = step.sources.context;
  const replog::Log& log = context.storage.log();
  step.sink.sample(kMax, labels, number(log.committed().v));
  step.sink.sample(kMin, labels, number(log.begin().v));
  step.sink.sample(kToFlush, labels, number(log.written() - log.durable()));
  step.sink.sample(kBehind, labels, number(log.committed() - context.storage.state().applied()));
  step.sink.sample(kAccepts, labels, number(context.config.start_accept_send_request_time_stamp));
  if (const auto earliest = step.lookup.store_time_ms(log.begin())) {
    step.sink.sample(kEarliest, labels, number(*earliest));
  }
}

void collect_disks(const ScrapeStep& step, const Labels& labels) {
  static constexpr MetricSpec kTotal{.name = "rocketmq_brokeruntime_commitlogdir_capacity_total",
                                     .help = "Size of the file system of the log in bytes"};
  static constexpr MetricSpec kFree{
      .name = "rocketmq_brokeruntime_commitlogdir_capacity_free",
      .help = "Available space on the file system of the log in bytes"};
  static constexpr MetricSpec kLogRatio{
      .name = "rocketmq_brokeruntime_commitlog_disk_ratio",
      .help = "Used fraction of the file system of the log, 0 to 1"};
  static constexpr MetricSpec kQueueRatio{
      .name = "rocketmq_brokeruntime_consumequeue_disk_ratio",
      .help = "Used fraction of the file system of the consume queues, 0 to 1"};
  const HandlerContext& context = step.sources.context;
  const auto used = [](const io::DiskSpace& space) {
    return space.total_bytes <= 0 ? 0
                                  : 1 - number(space.available_bytes) / number(space.total_bytes);
  };
  if (const auto space = context.files.space(context.config.store_path_commit_log)) {
    step.sink.sample(kTotal, labels, number(space->total_bytes));
    step.sink.sample(kFree, labels, number(space->available_bytes));
    step.sink.sample(kLogRatio, labels, used(*space));
  }
  if (const auto space = context.files.space(context.config.store_path_root_dir)) {
    step.sink.sample(kQueueRatio, labels, used(*space));
  }
}

}  // namespace

void collect_exporter_runtime(const ScrapeStep& step) {
  const HandlerContext& context = step.sources.context;
  const BrokerStats& stats = context.stats;
  const Labels labels = {{"cluster", context.config.broker_cluster_name},
                         {"brokerIP", context.address},
                         {"brokerHost", ""},
                         {"des", protocol::version_name(protocol::kVersion)},
                         {"boottime", std::to_string(context.started_ms)},
                         {"broker_version", std::to_string(protocol::kVersion)}};
  for (std::size_t i = 0; i < kPutTimes.size(); ++i) {
    step.sink.sample(kPutTimes[i], labels, number(stats.put_latency[i]));
  }
  for (const Counted& counted : kCounted) {
    step.sink.sample(counted.spec, labels, counted.value(stats));
  }
  for (const Rates& rates : kRates) {
    for (std::size_t i = 0; i < kRateSeconds.size(); ++i) {
      step.sink.sample(rates.specs[i], labels, rates.value(stats, kRateSeconds[i]));
    }
  }
  for (const MetricSpec& wait : kWaits) {
    step.sink.sample(wait, labels, number(step.waited_us) / 1000);
  }
  for (const MetricSpec& none : kAlwaysZero) step.sink.sample(none, labels, 0);
  export_log(step, labels);
  collect_disks(step, labels);
}

}  // namespace gantry::broker

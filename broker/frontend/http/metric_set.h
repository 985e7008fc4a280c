// SPDX-License-Identifier: Apache-2.0
// A MetricSet holds the functions that collect the metrics of one HTTP endpoint. Separate functions
// cover the broker, a group, a group's topic and a topic, so that Scrape can spread a large scrape
// over many event loop iterations.
#pragma once

#include <cstdint>
#include <string>

#include "broker/common/log_lookup.h"
#include "broker/control/admin/handler_context.h"
#include "metrics/metrics.h"

namespace gantry::net {
class RemotingServer;
}

namespace gantry::broker {

class AccessControl;
class ConsumerReports;
class RaftPeers;
class LeaderForwarder;
class StateComparison;

struct MetricSources {
  HandlerContext& context;
  const net::RemotingServer& server;
  const AccessControl& access;
  ConsumerReports& reports;
  const RaftPeers& peers;
  const LeaderForwarder& forwarder;
  const StateComparison& comparison;
};

// The context for the part of a scrape that runs in one event loop iteration. If that part needs
// log records that are not in memory, lookup.complete() becomes false: its samples are discarded,
// and it runs again once the records are loaded.
struct ScrapeStep {
  const MetricSources& sources;
  LogLookup& lookup;
  metrics::Sink& sink;
  std::int64_t waited_us;  // how long this part of the scrape waited for the shard to run it
};

// All functions run on the shard. If `topic` is null, no per-topic metrics are collected.
struct MetricSet {
  void (*broker)(const ScrapeStep& step);
  // `group` is a producer or consumer group, which may no longer exist.
  void (*group)(const ScrapeStep& step, const std::string& group);
  void (*group_topic)(const ScrapeStep& step, const std::string& group, const std::string& topic);
  void (*topic)(const ScrapeStep& step, const std::string& topic);
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// The parts of a scrape: functions for the broker itself, each consumer group, each topic of a
// group and each topic, so that a large scrape can be done in steps. There is one set for each path
// with metrics; Scrape calls its functions.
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

// The part of a scrape that runs in one loop iteration. It is a pass of look_up(), so the samples
// in `sink` are valid only if `lookup` is complete.
struct ScrapeStep {
  const MetricSources& sources;
  LogLookup& lookup;
  metrics::Sink& sink;
  std::int64_t waited_us;  // time spent in the shard's queue
};

// All run on the shard. `topic` may be null: topics are left out.
struct MetricSet {
  void (*broker)(const ScrapeStep& step);
  // `group` is a producer or consumer group, which may no longer exist.
  void (*group)(const ScrapeStep& step, const std::string& group);
  void (*group_topic)(const ScrapeStep& step, const std::string& group, const std::string& topic);
  void (*topic)(const ScrapeStep& step, const std::string& topic);
};

}  // namespace gantry::broker

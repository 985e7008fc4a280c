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

// One turn of the shard for a scrape. A pass of look_up(): what `sink` got means nothing until
// `lookup` is complete.
struct ScrapeStep {
  const MetricSources& sources;
  LogLookup& lookup;
  metrics::Sink& sink;
  std::int64_t waited_us;  // from asking for the turn until it came
};

// All run on the shard. `topic` may be null: topics are left out.
struct MetricSet {
  void (*broker)(const ScrapeStep& step);
  // Of producers or consumers; it need not exist any more.
  void (*group)(const ScrapeStep& step, const std::string& group);
  void (*group_topic)(const ScrapeStep& step, const std::string& group, const std::string& topic);
  void (*topic)(const ScrapeStep& step, const std::string& topic);
};

}  // namespace gantry::broker

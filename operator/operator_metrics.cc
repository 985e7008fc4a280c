// SPDX-License-Identifier: Apache-2.0
#include "operator/operator_metrics.h"

namespace gantry::ops {
namespace {

using metrics::MetricSpec;
using metrics::MetricType;

constexpr MetricSpec kRequests{
    "gantry_operator_api_requests_total", MetricType::kCounter,
    "Requests to the Kubernetes API about resources, counting each attempt"};
constexpr MetricSpec kLeads{"gantry_operator_leads", MetricType::kGauge,
                            "1 while this operator holds the leader lease"};
constexpr MetricSpec kPasses{"gantry_operator_passes_total", MetricType::kCounter,
                             "Reconciliations of all resources with the brokers"};

}  // namespace

OperatorMetrics::OperatorMetrics(metrics::Registry& registry)
    : registry_(registry),
      leads_(registry.gauge(kLeads)),
      settled_(registry.counter(kPasses, {{"result", "settled"}})),
      unsettled_(registry.counter(kPasses, {{"result", "unsettled"}})) {}

void OperatorMetrics::attempted(const kube::Attempt& attempt) {
  auto& counter = requests_[{std::string(attempt.method), std::string(attempt.code)}];
  if (!counter) {
    counter = registry_.counter(
        kRequests, {{"verb", std::string(attempt.method)}, {"code", std::string(attempt.code)}});
  }
  counter->add();
}

}  // namespace gantry::ops

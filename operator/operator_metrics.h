// SPDX-License-Identifier: Apache-2.0
// The operator's metrics; docs/reference/metrics.md describes them. Belongs to the thread of the
// reconciler.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "kube/api_client.h"
#include "metrics/metrics.h"

namespace gantry::ops {

// Only the operator that holds the lease exports these gauges.
struct ClusterGauges {
  std::map<std::string, bool> colocated{};  // by broker set
  std::optional<std::size_t> removed_sets{};
  std::optional<std::int64_t> backup_age_ms{};
};

class OperatorMetrics {
 public:
  explicit OperatorMetrics(metrics::Registry& registry);
  void attempted(const kube::Attempt& attempt);
  void leads(bool leads) { leads_->set(leads ? 1 : 0); }
  void passed(bool settled) { (settled ? settled_ : unsettled_)->add(); }
  void observed(ClusterGauges gauges);

 private:
  void collect(metrics::Sink& sink);

  metrics::Registry& registry_;
  std::map<std::pair<std::string, std::string>, std::shared_ptr<metrics::Counter>> requests_;
  std::shared_ptr<metrics::Gauge> leads_;
  std::shared_ptr<metrics::Counter> settled_, unsettled_;
  std::mutex mutex_;
  ClusterGauges gauges_;  // guarded by mutex_
  std::shared_ptr<void> collector_;
};

}  // namespace gantry::ops

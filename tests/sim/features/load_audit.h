// SPDX-License-Identifier: Apache-2.0
// Compares the arrivals and finished messages that autoscaling derives from request 290007 with the
// ledger. It needs a quiet cluster. Calls block.
#pragma once

#include "tests/sim/features/admin.h"

namespace gantry::featuresim {

class LoadAudit {
 public:
  // Takes the figures from which growth is measured. No group may have lag.
  LoadAudit(Admin& admin, const Cluster& cluster, const Workload& workload, const Ledger& ledger);

  // While the consumers are paused, each new message has arrived once.
  void check_backlog();
  // Once all are consumed, each delivery was an arrival, and each stored copy has finished once.
  void check_consumed();

 private:
  struct Figures {
    // The leaders' figures, summed over the sets.
    std::int64_t lag = 0, ready = 0, delivered = 0, redelivered = 0, stored = 0, terms = 0;
    std::int64_t from_leaders = 0, from_followers = 0, places = 0;  // the ledger's
  };

  Figures figures_of(const Group& group);
  void await(const Group& group, const std::string& expected,
             const std::function<bool(const Figures& growth)>& agrees);

  Admin& admin_;
  const Cluster& cluster_;
  const Ledger& ledger_;
  const int first_;  // the id of the first new message
  std::vector<std::pair<const Group*, Figures>> before_;
};

}  // namespace gantry::featuresim

// SPDX-License-Identifier: Apache-2.0
// The StatefulSet of the own pod, as somebody wants it. Any thread; one request at a time.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "base/clock.h"
#include "kube/api_client.h"
#include "kube/stateful_sets.h"
#include "metrics/metrics.h"
#include "sidecar/common/sidecar_metrics.h"

namespace gantry::sidecar {

class WantedSet {
 public:
  enum class Known : std::uint8_t {
    kThere,    // `set` is how it is, or was when the API server last answered
    kEnds,     // it is being deleted, or is gone, and all its pods with it
    kUnknown,  // nothing can be said
  };
  struct Look {
    Known known = Known::kUnknown;
    kube::StatefulSet set{};
    std::string obstacle{};  // why it could not be read; empty: it was
    bool refused = false;    // a right is missing
    // Set by look_at_end() if the namespace can be read and is not being deleted.
    bool namespace_stays = false;
  };

  // `pod`: the own one. `client`: nobody else's; pods that are to end wait for its answers.
  WantedSet(kube::ApiClient client, const std::string& name_space, kube::PodOrdinal pod,
            metrics::Registry& registry, const Clock& clock = system_clock());

  const kube::PodOrdinal& pod() const { return pod_; }
  Look look();
  // For a pod that is being deleted: the namespace may be, too, which ends all pods before it takes
  // the StatefulSet away.
  Look look_at_end();

 private:
  const kube::PodOrdinal pod_;
  const std::string name_space_;
  const Clock& clock_;
  std::mutex mutex_;
  kube::ApiClient client_;  // guarded by mutex_, as are the others
  kube::StatefulSets sets_;
  RequestMetrics metrics_;
  std::optional<kube::StatefulSet> last_;
  std::int64_t refused_since_us_ = 0;  // 0: it was allowed to look, the last time
};

}  // namespace gantry::sidecar

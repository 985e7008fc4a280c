// SPDX-License-Identifier: Apache-2.0
// Decides when to post Kubernetes Events about the broker's readiness. Does no I/O, uses steady
// clock times, and belongs to one thread.
//
// A Warning is due once a problem has lasted for `delay`, and then at most once per `interval` and
// reason, even if its message changes. One Normal Event follows when the broker is ready again. As
// in client-go's recorder, a flapping broker is limited to `burst` Events plus one per interval.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "kube/events.h"
#include "sidecar/events/readiness_problem.h"

namespace gantry::sidecar {

struct EventPlanOptions {
  std::int64_t delay_us = 30'000'000;
  std::int64_t interval_us = 300'000'000;
  std::int64_t retry_us = 15'000'000;  // after an Event that could not be posted
  int burst = 10;
};

class EventPlan {
 public:
  explicit EventPlan(EventPlanOptions options) : options_(options) {}

  void note(const ReadinessAnswer& answer, std::int64_t now_us);
  // Returns the Event to post now, if any. The caller must then call posted() or failed().
  std::optional<kube::Event> due(std::int64_t now_us) const;
  void posted(const kube::Event& event, std::int64_t now_us);
  void failed(std::int64_t now_us) { not_before_us_ = now_us + options_.retry_us; }

 private:
  const EventPlanOptions options_;
  std::optional<ReadinessProblem> problem_;
  std::int64_t since_us_ = 0;                     // when problem_ last became non-empty
  bool ready_ = false;                            // according to the latest response
  std::map<std::string, std::int64_t> reported_;  // last post by reason; cleared on recovery
  std::string last_reason_;                       // of the last Warning
  std::int64_t not_before_us_ = 0;                // earliest retry after a failed post
  std::int64_t spent_until_us_ = 0;               // rate limit: each post adds one interval
};

}  // namespace gantry::sidecar

// SPDX-License-Identifier: Apache-2.0
#include "sidecar/membership/wanted_set.h"

#include <utility>

#include "kube/namespaces.h"

namespace gantry::sidecar {
namespace {

// Longer than an API server that has just started does not know who may do what.
constexpr std::int64_t kRefusedForGoodUs = 15'000'000;

}  // namespace

WantedSet::WantedSet(kube::ApiClient client, const std::string& name_space, kube::PodOrdinal pod,
                     metrics::Registry& registry, const Clock& clock)
    : pod_(std::move(pod)),
      name_space_(name_space),
      clock_(clock),
      client_(std::move(client)),
      sets_(client_, name_space),
      metrics_(registry) {
  client_.observe([this](const kube::Attempt& attempt) { metrics_.attempted(attempt); });
}

WantedSet::Look WantedSet::look_at_end() {
  Look found = look();
  if (found.known == Known::kUnknown) return found;
  const std::lock_guard lock(mutex_);
  const auto ending = kube::is_ending(client_, name_space_);
  if (ending.value_or(false)) found.known = Known::kEnds;
  found.namespace_stays = !ending.value_or(true);
  return found;
}

WantedSet::Look WantedSet::look() {
  const std::lock_guard lock(mutex_);
  const auto set = sets_.get(pod_.stateful_set);
  if (set) {
    last_ = *set;
    refused_since_us_ = 0;
    return {.known = set->deleting ? Known::kEnds : Known::kThere, .set = *set};
  }
  const kube::ApiError& error = set.error();
  metrics_.failed(error.failure);
  Look look{.obstacle = error.describe(), .refused = error.is_status(403)};
  if (!last_) {
    if (error.is_status(404)) look.known = Known::kEnds;
    return look;
  }
  look.set = *last_;
  // Whoever deletes a release or a namespace takes the StatefulSet away, or for good the right to
  // see it. An API server that has just started refuses for a moment as well.
  const bool refused = error.is_status(403) || error.is_status(401);
  const std::int64_t now_us = clock_.steady_us();
  if (!refused) refused_since_us_ = 0;
  if (refused && refused_since_us_ == 0) refused_since_us_ = now_us;
  const bool taken_away =
      error.is_status(404) || (refused && now_us - refused_since_us_ >= kRefusedForGoodUs);
  look.known = taken_away ? Known::kEnds : Known::kThere;
  return look;
}

}  // namespace gantry::sidecar

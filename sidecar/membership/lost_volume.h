// SPDX-License-Identifier: Apache-2.0
// Frees a pod from a local volume whose node no longer exists, so that it can start elsewhere with
// an empty one. set_plan.h decides whether the broker set can spare that copy. Belongs to one
// thread.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>
#include <utility>

#include "base/clock.h"
#include "base/result.h"
#include "kube/volumes.h"

namespace gantry::sidecar {

class LostVolume {
 public:
  explicit LostVolume(kube::Volumes volumes, const Clock& clock = system_clock())
      : volumes_(std::move(volumes)), clock_(clock) {}

  // Call it every few seconds. When the node has been missing for a minute, it deletes the claim
  // but keeps the volume. It also succeeds if the claim is gone already. The caller then deletes
  // the pod. An error says why the claim stays.
  Result<void> free(const std::string& claim_name, const std::stop_token& stop = {});

 private:
  bool has_been_missing(const std::string& claim_uid);

  kube::Volumes volumes_;
  const Clock& clock_;
  std::string missing_for_;  // the uid of the claim whose node was missing at the last look
  std::int64_t first_look_us_ = 0, last_look_us_ = 0;
};

}  // namespace gantry::sidecar

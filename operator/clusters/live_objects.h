// SPDX-License-Identifier: Apache-2.0
// Compares a release's objects with the live ones. The API server compares and validates them in
// dry runs, so its defaults and number formats do not count as differences. Use only on the thread
// of the client, which must outlive this.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <stop_token>
#include <string>
#include <vector>

#include "operator/clusters/release.h"

namespace gantry::ops {

struct Drift {
  const ManifestObject* object = nullptr;
  bool is_missing = false;
};

struct Rollout {
  enum class State : std::uint8_t {
    kDone,
    kWaiting,
    kIncomplete,
    kRestoring,
    kRestoreFailed,
    kRestored
  };
  struct Unready {  // a workload that lacks current or available pods
    std::string name{}, obstacle{}, problem{};
  };
  State state = State::kDone;  // kIncomplete if a workload is missing
  std::string detail{};
  std::string problem{};            // why a pod does not start
  bool are_brokers_current = true;  // their pods have the newest template, and none is surplus
  std::int64_t ready_members = 0;   // the minimum over all sets
  std::vector<Unready> unready{};
};

class LiveObjects {
 public:
  LiveObjects(kube::ApiClient& client, std::string name_space);

  // Fails with kInvalidArgument if Kubernetes would reject an object, which would make Helm fail
  // halfway. Skips the objects that are the same in `installed`, which may be null.
  Result<void> validate(const Release& release, const Release* installed,
                        const std::stop_token& stop);
  // Objects that are missing, or differ in a field that the release sets.
  Result<std::vector<Drift>> find_drift(const Release& release, const std::stop_token& stop);
  // Helm 3 does not repair custom resources. Does nothing for other objects.
  Result<void> repair_custom_resource(const ManifestObject& object, const std::stop_token& stop);
  Result<Rollout> rollout(const Release& release, const std::stop_token& stop);

 private:
  kube::ApiResult<std::string> apply(const ManifestObject& object, bool dry_run,
                                     const std::stop_token& stop);
  Result<bool> differs(const ManifestObject& object, const kube::Object& live,
                       const std::stop_token& stop);

  kube::ApiClient& client_;
  const std::string name_space_;
  // By title: a hash of the wanted and the live object when they last matched.
  std::map<std::string, std::size_t> matched_;
};

}  // namespace gantry::ops

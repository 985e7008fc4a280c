// SPDX-License-Identifier: Apache-2.0
// Runs Helm as the installer of a namespace. Blocking and thread-safe.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <semaphore>
#include <string>
#include <vector>

#include "config/cluster_operator_config.h"
#include "kube/service_account.h"
#include "operator/clusters/release.h"

namespace gantry::ops {

struct HelmTarget {
  std::string name_space{}, release{};
  std::function<bool()> cancelled{};       // if true, Helm is killed; the release may stay pending
  std::function<bool()> waits_for_hook{};  // if true, Helm is idle and another run may start
};

struct HelmInput {
  nlohmann::json values = nlohmann::json::object();
  const Release* chart_of = nullptr;  // if null, the operator's chart is used
  bool runs_hooks = true;
};

// The methods return the same errors as run_program().
class Helm {
 public:
  virtual ~Helm() = default;
  // Returns the release that upgrade() would create. Changes nothing.
  virtual Result<Release> render(const HelmTarget& target, const HelmInput& input) = 0;
  // Installs the release if it is missing. Waits for hooks, but not for pods.
  virtual Result<void> upgrade(const HelmTarget& target, const HelmInput& input) = 0;
  virtual Result<void> uninstall(const HelmTarget& target) = 0;
};

class HelmProgram final : public Helm {
 public:
  HelmProgram(const config::ClusterOperatorConfig& config, kube::ServiceAccount account);

  Result<Release> render(const HelmTarget& target, const HelmInput& input) override;
  Result<void> upgrade(const HelmTarget& target, const HelmInput& input) override;
  Result<void> uninstall(const HelmTarget& target) override;

  std::int64_t runs(bool succeeded) const { return succeeded ? successes_ : failures_; }

 private:
  static constexpr std::ptrdiff_t kParallelRuns = 4;  // each takes about 100 MB
  // Beyond this limit, a run is cancelled when it begins to wait. Its hook keeps running.
  static constexpr std::ptrdiff_t kWaitingRuns = 6;

  Result<std::string> run(const HelmTarget& target, const HelmInput* input,
                          std::vector<std::string> arguments);
  Result<std::string> run_in(const std::string& directory, const HelmTarget& target,
                             const HelmInput* input, std::vector<std::string> arguments) const;

  const config::ClusterOperatorConfig& config_;
  const kube::ServiceAccount account_;
  std::counting_semaphore<kParallelRuns> slots_{kParallelRuns};
  std::counting_semaphore<kWaitingRuns> waiting_slots_{kWaitingRuns};
  std::atomic<std::int64_t> successes_ = 0, failures_ = 0;
};

// Writes the chart that is stored in a release to `directory`.
Result<void> write_chart(const nlohmann::json& chart, const std::string& directory);
// Returns Helm's standard error as one line, without the details meant for chart authors.
std::string helm_complaint(const std::string& output);

}  // namespace gantry::ops

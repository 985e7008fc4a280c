// SPDX-License-Identifier: Apache-2.0
// Reconciles the Helm release of one GantryCluster with its spec, one step per pass. All essential
// state is in the release and the resource's status. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>

#include "base/clock.h"
#include "config/cluster_operator_config.h"
#include "kube/events.h"
#include "operator/clusters/cluster_condition.h"
#include "operator/clusters/helm.h"
#include "operator/clusters/live_objects.h"
#include "operator/clusters/release_plan.h"
#include "operator/clusters/retained.h"
#include "operator/clusters/secret_reconciler.h"

namespace gantry::ops {

// Shared by the threads of all clusters.
struct ClusterDependencies {
  const config::ClusterOperatorConfig& config;
  kube::ServiceAccount account;
  Helm& helm;
  std::string pod{};
  std::string chart_version{}, app_version{};  // of the operator's chart
  const Clock& clock = system_clock();
};

class ClusterReconciler {
 public:
  // `generation` returns the resource's current generation, so that a corrected spec can interrupt
  // a Helm hook that hangs.
  ClusterReconciler(const ClusterDependencies& dependencies, const std::string& name_space,
                    std::function<std::int64_t()> generation);

  // Returns the time until the next pass.
  std::chrono::milliseconds pass(const CustomResource& resource, const std::stop_token& stop);

 private:
  struct Attempt {  // a Helm run, retried with exponential backoff
    std::string key;
    int times = 0;
    std::int64_t again_us = 0;
    std::optional<Condition> failure;
  };

  Condition reconcile(const std::stop_token& stop);
  Result<Revisions> open_release(const std::stop_token& stop);
  Result<void> bind(const std::string& release, const std::stop_token& stop);
  HelmTarget target() const { return {resource_.name_space, release_name_of(resource_)}; }
  // Returns the installed release, or else the retained one, or null for a new cluster.
  const Release* previous() const;
  Result<void> remove_leftovers(const std::stop_token& stop);
  Result<void> note_settled_replicas(const Rollout& rollout, const std::stop_token& stop);
  Result<Rollout> follow_rollout(const std::stop_token& stop);
  Condition converge(const std::stop_token& stop);
  Result<ReleasePlan> plan(const Rollout& rollout, const std::stop_token& stop);
  Result<void> find_obstacles(const Release& release, const std::stop_token& stop);
  // Returns the state of the repair, or nullopt if no repair is due.
  Result<std::optional<Condition>> maintain(const Release& release, const Rollout& rollout,
                                            const std::stop_token& stop);
  Condition deploy(Attempt& attempt, const HelmInput& input, const Condition& progress,
                   const std::stop_token& stop);
  Result<Release> render_checked(const HelmInput& input, const std::stop_token& stop);
  // A run that was interrupted is not a failure, unless a hook is blocked.
  std::expected<void, Condition> run_helm(HelmInput input, const Release& rendered,
                                          const std::stop_token& stop);
  void describe(const Release& release, const Rollout& rollout);
  void publish(const Condition& condition, const std::stop_token& stop);

  const ClusterDependencies& dependencies_;
  const std::function<std::int64_t()> generation_;
  kube::ApiClient own_, installer_;
  kube::Events events_;
  ReleaseReader releases_;
  LiveObjects live_;
  SecretReconciler secrets_{installer_, events_};
  Obstacles obstacles_;  // as of this pass
  std::int64_t load_balancers_since_us_ = 0;
  CustomResource resource_;     // its status has only this operator's fields, as last written
  nlohmann::json fields_;       // the status fields other than the condition
  nlohmann::json broker_sets_;  // as the release's operator reports them
  Revisions revisions_;         // as of this pass
  std::optional<RetainedRelease> retained_;
  std::string bound_release_;
  bool is_bound_paused_ = false, has_just_deployed_ = false;
  std::string pod_problem_;
  std::int64_t pod_problem_since_us_ = 0;
  std::int64_t drift_due_us_ = 0;
  Attempt change_, repair_;
};

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
#include "sidecar/leader_label/stale_labels.h"

#include <utility>

#include "logging/log.h"
#include "sidecar/membership/set_plan.h"

namespace gantry::sidecar {
namespace {

constexpr Logger kLog("sidecar");

}  // namespace

StaleLabels::StaleLabels(kube::Pods pods, const std::string& own_pod, LeaderLabel label)
    : pods_(std::move(pods)), own_(kube::parse_pod_name(own_pod)), label_(std::move(label)) {}

kube::ApiResult<void> StaleLabels::remove_before(std::int64_t term, const std::stop_token& stop) {
  if (!own_ || term == done_term_) return {};
  kube::ApiResult<void> result;
  for (int ordinal = 0; ordinal < kPodsMax; ++ordinal) {
    if (stop.stop_requested()) return {};
    if (ordinal == own_->ordinal) continue;
    auto removed = remove_from(own_->stateful_set + "-" + std::to_string(ordinal), term, stop);
    if (!removed && !removed.error().is_status(404) && result) result = std::move(removed);
  }
  if (result) done_term_ = term;
  return result;
}

kube::ApiResult<void> StaleLabels::remove_from(const std::string& name, std::int64_t term,
                                               const std::stop_token& stop) {
  const auto pod = GANTRY_TRY(pods_.get(name, stop));
  const auto its_term = label_.term_of(pod);
  if (!its_term || *its_term >= term) return {};
  kube::LabelChanges removal = label_.removal();
  removal.if_version = pod.version;  // its broker may have been elected again meanwhile
  GANTRY_TRY(pods_.change_labels(name, pod.uid, removal, stop));
  kLog.info("leader label removed from a former leader pod={} term={}", name, *its_term);
  return {};
}

}  // namespace gantry::sidecar

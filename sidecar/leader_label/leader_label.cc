// SPDX-License-Identifier: Apache-2.0
#include "sidecar/leader_label/leader_label.h"

#include "base/decimal.h"

namespace gantry::sidecar {
namespace {

constexpr const char* kLeaderValue = "true";
constexpr const char* kTermAnnotation = "gantry.dev/leader-term";

}  // namespace

std::optional<std::int64_t> LeaderLabel::term_of(const kube::Pod& pod) const {
  const auto label = pod.labels.find(key_);
  if (label == pod.labels.end() || label->second != kLeaderValue) return std::nullopt;
  const auto said = pod.annotations.find(kTermAnnotation);
  return said == pod.annotations.end() ? 0 : leading_number<std::int64_t>(said->second);
}

kube::LabelChanges LeaderLabel::setting(std::int64_t term) const {
  return {.labels = {{key_, kLeaderValue}},
          .annotations = {{kTermAnnotation, std::to_string(term)}}};
}

kube::LabelChanges LeaderLabel::removal() const {
  return {.labels = {{key_, std::nullopt}}, .annotations = {{kTermAnnotation, std::nullopt}}};
}

}  // namespace gantry::sidecar

// SPDX-License-Identifier: Apache-2.0
// How a pod shows that its broker leads: by a label that the leader Service selects, and by an
// annotation with the Raft term. The term tells which of two labelled pods is out of date.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "kube/pods.h"

namespace gantry::sidecar {

class LeaderLabel {
 public:
  explicit LeaderLabel(std::string key) : key_(std::move(key)) {}

  const std::string& key() const { return key_; }
  bool is_on(const kube::Pod& pod) const { return pod.labels.contains(key_); }
  // The term in which the pod says that it leads, or 0 if it names none. Nothing: it does not say
  // that it leads.
  std::optional<std::int64_t> term_of(const kube::Pod& pod) const;

  kube::LabelChanges setting(std::int64_t term) const;
  kube::LabelChanges removal() const;

 private:
  std::string key_;
};

}  // namespace gantry::sidecar

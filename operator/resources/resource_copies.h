// SPDX-License-Identifier: Apache-2.0
// The resources of one kind in the operator's own namespace and in those that the cluster allows.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "kube/object_copy.h"

namespace gantry::ops {

kube::ApiClientOptions operator_api_options();

class ResourceCopies {
 public:
  ResourceCopies(const kube::ServiceAccount& account, const kube::ObjectKind& kind,
                 const std::string& own, const std::vector<std::string>& others,
                 const std::function<void()>& changed);

  void start();
  void request_stop();
  void stop();

  // Resources of other namespaces have the key NAMESPACE/NAME. A namespace that the operator may
  // not read counts as empty. Thread-safe.
  kube::CopyView view() const;
  std::vector<std::shared_ptr<const kube::Object>> take_deleted();

 private:
  std::vector<std::unique_ptr<kube::ObjectCopy>> copies_;  // the operator's namespace is first
};

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
// The thread of one GantryCluster, so that a Helm run that hangs delays no other cluster.
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>

#include "operator/clusters/cluster_reconciler.h"

namespace gantry::ops {

class ClusterWorker {
 public:
  ClusterWorker(const ClusterDependencies& dependencies, CustomResource resource);

  const std::string& uid() const { return uid_; }
  // Starts a pass if the spec or an annotation has changed.
  void update(const CustomResource& resource);

 private:
  void run(const ClusterDependencies& dependencies, const std::stop_token& stop);

  const std::string uid_;
  std::mutex mutex_;
  std::condition_variable_any woken_;
  CustomResource resource_;  // guarded by mutex_, as is changed_
  bool changed_ = false;
  std::jthread thread_;  // its destruction interrupts Helm
};

}  // namespace gantry::ops

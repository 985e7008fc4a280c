// SPDX-License-Identifier: Apache-2.0
// The cluster operator: a ClusterManager and an HTTP server for health and metrics.
#pragma once

#include <cstdint>
#include <memory>

#include "base/result.h"
#include "config/cluster_operator_config.h"
#include "kube/service_account.h"

namespace gantry::ops {

class ClusterOperatorApp {
 public:
  static constexpr int kThreads = 14;  // plus one per cluster and four per namespace

  explicit ClusterOperatorApp(config::ClusterOperatorConfig config,
                              kube::Environment environment = kube::process_environment());
  ~ClusterOperatorApp();  // calls stop()
  ClusterOperatorApp(const ClusterOperatorApp&) = delete;
  ClusterOperatorApp& operator=(const ClusterOperatorApp&) = delete;

  // Does not wait for the API server.
  Result<void> start();
  void stop();  // idempotent
  std::uint16_t http_port() const { return http_port_; }

 private:
  struct Running;

  const config::ClusterOperatorConfig config_;
  const kube::Environment environment_;
  std::unique_ptr<Running> running_;
  std::uint16_t http_port_ = 0;
};

}  // namespace gantry::ops

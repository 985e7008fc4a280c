// SPDX-License-Identifier: Apache-2.0
// The operator of one cluster: a reconciler and an HTTP server for health and metrics. Used by
// gantry-operator and, in-process, by tests.
#pragma once

#include <cstdint>
#include <memory>

#include "base/result.h"
#include "config/operator_config.h"
#include "kube/service_account.h"

namespace gantry::ops {

class OperatorApp {
 public:
  static constexpr int kThreads = 13;  // at most, plus three for each allowed namespace

  // `environment` identifies the pod and the API server. It is read only in start().
  explicit OperatorApp(config::OperatorConfig config,
                       kube::Environment environment = kube::process_environment());
  ~OperatorApp();  // calls stop()
  OperatorApp(const OperatorApp&) = delete;
  OperatorApp& operator=(const OperatorApp&) = delete;

  // Does not wait for the API server or the brokers.
  Result<void> start();
  void stop();  // idempotent
  std::uint16_t http_port() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace gantry::ops

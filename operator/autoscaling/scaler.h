// SPDX-License-Identifier: Apache-2.0
// The external scaler that KEDA asks for the lag of consumer groups (gRPC).
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/result.h"
#include "operator/autoscaling/lag_cache.h"

namespace gantry::ops {

class Scaler {
 public:
  // `cache` outlives the scaler.
  explicit Scaler(LagCache& cache);
  ~Scaler();  // calls stop()
  Scaler(const Scaler&) = delete;
  Scaler& operator=(const Scaler&) = delete;

  // Returns the bound port. A `port` of 0 selects any free one. For `tls`, see scaler_tls.h.
  Result<int> start(const std::string& address, int port, const std::string& tls);
  void stop();  // idempotent

 private:
  class Service;
  std::unique_ptr<Service> service_;
  struct Server;
  std::unique_ptr<Server> server_;
};

}  // namespace gantry::ops

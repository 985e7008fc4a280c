// SPDX-License-Identifier: Apache-2.0
// The streams on which KEDA waits for a group to become active. A stream occupies no thread.
#pragma once

#include <grpcpp/grpcpp.h>

#include <map>
#include <mutex>
#include <string>

#include "external_scaler.pb.h"
#include "operator/autoscaling/lag_cache.h"

namespace gantry::ops {

// Thread-safe. Must outlive the gRPC server.
class ActivityStreams {
 public:
  using Reactor = grpc::ServerWriteReactor<externalscaler::IsActiveResponse>;

  explicit ActivityStreams(LagCache& cache);
  ~ActivityStreams();
  ActivityStreams(const ActivityStreams&) = delete;
  ActivityStreams& operator=(const ActivityStreams&) = delete;

  // The reactor deletes itself when the call ends. For an unknown group, the stream stays open.
  Reactor* open(const std::string& key);
  void end_all();

 private:
  class Stream;

  LagCache& cache_;
  std::mutex mutex_;  // also guards the streams' state
  std::multimap<std::string, Stream*> streams_;
  bool is_ending_ = false;
};

}  // namespace gantry::ops

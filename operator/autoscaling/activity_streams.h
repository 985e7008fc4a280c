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

// Any thread. It must outlive the gRPC server.
class ActivityStreams {
 public:
  using Reactor = grpc::ServerWriteReactor<externalscaler::IsActiveResponse>;

  explicit ActivityStreams(LagCache& cache);
  ~ActivityStreams();
  ActivityStreams(const ActivityStreams&) = delete;
  ActivityStreams& operator=(const ActivityStreams&) = delete;

  // The result deletes itself when the call is over. A group that is not known yet is waited for.
  Reactor* open(const std::string& key);
  void end_all();

 private:
  class Stream;

  LagCache& cache_;
  std::mutex mutex_;  // also for the streams' state
  std::multimap<std::string, Stream*> streams_;
  bool is_ending_ = false;
};

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
// Serves apache.rocketmq.v2.Admin (docs/reference/protocol/grpc-admin.md). Calls are validated on
// the log shard. Cluster-wide calls then run on a worker thread, one at a time.
#pragma once

#include <deque>

#include "base/lifetime.h"
#include "broker/frontend/grpc/admin/cluster.h"
#include "broker/frontend/grpc/call.h"
#include "broker/frontend/grpc/service.h"
#include "grpc_server/grpc_listener.h"

namespace gantry::broker::grpc::admin {

struct AdminCall {
  std::string_view method;
  std::shared_ptr<grpc_server::GrpcStream> stream;

  void answer(std::string frame) const;
  void refuse(const Problem& problem) const;
};

class AdminService {
 public:
  // Small, to bound memory use: two bytes of protobuf can take 100 bytes once parsed.
  static constexpr std::size_t kRequestBytesMax = 256U << 10;

  // `port` is the gRPC server on which `service` serves producers and consumers.
  AdminService(Service& service, const grpc_server::GrpcListener& port);

  void on_stream(const std::shared_ptr<grpc_server::GrpcStream>& stream);
  // Runs on the worker thread, and returns the response encoded as a gRPC frame.
  using Work = std::move_only_function<Outcome<std::string>(Cluster&)>;
  void ask_cluster(const AdminCall& call, Work work);

  Service& messaging;
  const grpc_server::GrpcListener& messaging_port;

 private:
  // The calls that await a result from the worker thread. The worker never gets a call object,
  // because only this shard can use its gRPC stream.
  std::deque<AdminCall> waiting_;
  Lifetime lifetime_;
  const std::unique_ptr<runtime::TaskRunner> worker_;
};

}  // namespace gantry::broker::grpc::admin

// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/scaler.h"

#include <grpcpp/grpcpp.h>

#include <chrono>
#include <utility>

#include "base/decimal.h"
#include "external_scaler.grpc.pb.h"
#include "operator/autoscaling/activity_streams.h"
#include "operator/autoscaling/scaler_tls.h"
#include "operator/autoscaling/scaling_spec.h"

namespace gantry::ops {
namespace {

using externalscaler::GetMetricSpecResponse;
using externalscaler::GetMetricsRequest;
using externalscaler::GetMetricsResponse;
using externalscaler::IsActiveResponse;
using externalscaler::ScaledObjectRef;
using grpc::ServerContext;
using grpc::Status;
using grpc::StatusCode;

constexpr const char* kMetric = "lag";
constexpr int kThreadsMax = 120;
// KEDA calls as soon as a ScaledObject exists, possibly before the cache has the group. The scaler
// waits for it, because after "not found" KEDA retries only much later.
constexpr std::chrono::milliseconds kNewGroupMax{2000};

Status status_of(const Error& error) {
  return {error.code == ErrorCode::kNotFound ? StatusCode::NOT_FOUND : StatusCode::UNAVAILABLE,
          error.message};
}

std::string metadata_of(const ScaledObjectRef& ref, const char* name) {
  const auto found = ref.scalermetadata().find(name);
  return found == ref.scalermetadata().end() ? std::string() : found->second;
}

// KEDA reads the target only when the ScaledObject changes. So use the target from the ScaledObject
// that KEDA has seen, even if the resource's target has changed since.
std::int64_t target_of(const ScaledObjectRef& ref, const LagEntry& entry) {
  const auto target = leading_number<std::int64_t>(metadata_of(ref, kTargetMetadata));
  return target > 0 ? target : entry.lag_per_replica;
}

using externalscaler::ExternalScaler;
using ScalerService = ExternalScaler::WithCallbackMethod_StreamIsActive<ExternalScaler::Service>;

}  // namespace

class Scaler::Service final : public ScalerService {
 public:
  explicit Service(LagCache& cache) : cache_(cache), streams_(cache) {}
  void end_streams() { streams_.end_all(); }

  Status IsActive(ServerContext* /*context*/, const ScaledObjectRef* ref,
                  IsActiveResponse* response) override {
    const auto entry = cache_.get(group_of(*ref));
    if (!entry) return status_of(entry.error());
    response->set_result(entry->wanted.is_active);
    return Status::OK;
  }

  using ScalerService::StreamIsActive;
  ActivityStreams::Reactor* StreamIsActive(grpc::CallbackServerContext* /*context*/,
                                           const ScaledObjectRef* ref) override {
    return streams_.open(metadata_of(*ref, kGroupMetadata));
  }

  Status GetMetricSpec(ServerContext* /*context*/, const ScaledObjectRef* ref,
                       GetMetricSpecResponse* response) override {
    const std::string group = group_of(*ref);
    const auto entry = cache_.find(group);  // succeeds even if the lag is unknown
    if (!entry)
      return {StatusCode::NOT_FOUND, "no GantryConsumerGroup " + group + " with spec.scaling"};
    auto* spec = response->add_metricspecs();
    spec->set_metricname(kMetric);
    spec->set_targetsize(target_of(*ref, *entry));
    spec->set_targetsizefloat(static_cast<double>(spec->targetsize()));
    return Status::OK;
  }

  Status GetMetrics(ServerContext* /*context*/, const GetMetricsRequest* request,
                    GetMetricsResponse* response) override {
    const ScaledObjectRef& ref = request->scaledobjectref();
    const auto entry = cache_.get(group_of(ref));
    if (!entry) return status_of(entry.error());
    auto* value = response->add_metricvalues();
    value->set_metricname(kMetric);
    value->set_metricvalue(entry->metric(target_of(ref, *entry)));
    value->set_metricvaluefloat(static_cast<double>(value->metricvalue()));
    return Status::OK;
  }

 private:
  std::string group_of(const ScaledObjectRef& ref) const {
    std::string group = metadata_of(ref, kGroupMetadata);
    if (!group.empty()) cache_.wait_until_known(group, kNewGroupMax);
    return group;
  }

  const LagCache& cache_;
  ActivityStreams streams_;
};

struct Scaler::Server {
  std::unique_ptr<grpc::Server> grpc;
};

Scaler::Scaler(LagCache& cache) : service_(std::make_unique<Service>(cache)) {}
Scaler::~Scaler() { stop(); }

Result<int> Scaler::start(const std::string& address, int port, const std::string& tls) {
  const auto credentials = GANTRY_TRY(scaler_credentials(tls));
  grpc::ServerBuilder builder;
  grpc::ResourceQuota quota;
  quota.SetMaxThreads(kThreadsMax);
  builder.SetResourceQuota(quota);
  int bound = 0;
  const std::string at =
      (address.contains(':') ? "[" + address + "]" : address) + ":" + std::to_string(port);
  builder.AddListeningPort(at, credentials, &bound);
  builder.RegisterService(service_.get());
  server_ = std::make_unique<Server>(builder.BuildAndStart());
  if (server_->grpc == nullptr || bound == 0) {
    server_.reset();
    return make_error(ErrorCode::kIo, "cannot listen on " + at);
  }
  return bound;
}

void Scaler::stop() {
  if (!server_) return;
  service_->end_streams();
  server_->grpc->Shutdown(std::chrono::system_clock::now() + std::chrono::seconds(2));
  server_->grpc->Wait();
  server_.reset();
}

}  // namespace gantry::ops

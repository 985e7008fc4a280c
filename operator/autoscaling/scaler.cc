// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/scaler.h"

#include <grpcpp/grpcpp.h>

#include <atomic>
#include <chrono>
#include <utility>

#include "external_scaler.grpc.pb.h"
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
// Each stream occupies a thread. KEDA falls back to polling if it gets none.
constexpr int kStreamsMax = 100;
constexpr int kThreadsMax = kStreamsMax + 20;
constexpr std::chrono::milliseconds kCheckInterval{500};  // whether anybody still listens
// KEDA calls as soon as a ScaledObject exists, possibly before the cache has the group. The scaler
// waits for it, because after "not found" KEDA retries only much later.
constexpr std::chrono::milliseconds kNewGroupMax{2000};

Status status_of(const Error& error) {
  return {error.code == ErrorCode::kNotFound ? StatusCode::NOT_FOUND : StatusCode::UNAVAILABLE,
          error.message};
}

}  // namespace

class Scaler::Service final : public externalscaler::ExternalScaler::Service {
 public:
  explicit Service(const LagCache& cache) : cache_(cache) {}
  void end_streams() { ending_ = true; }

  Status IsActive(ServerContext* /*context*/, const ScaledObjectRef* ref,
                  IsActiveResponse* response) override {
    const auto entry = find(*ref);
    if (!entry) return status_of(entry.error());
    response->set_result(entry->active());
    return Status::OK;
  }

  Status StreamIsActive(ServerContext* context, const ScaledObjectRef* ref,
                        grpc::ServerWriter<IsActiveResponse>* writer) override {
    const std::string group = group_of(*ref);
    if (const auto entry = cache_.get(group);
        !entry && entry.error().code == ErrorCode::kNotFound) {
      return status_of(entry.error());
    }
    const Stream stream(streams_);
    if (stream.number > kStreamsMax) {
      return {StatusCode::RESOURCE_EXHAUSTED, "there are too many streams already"};
    }
    std::optional<bool> told;
    while (!ending_ && !context->IsCancelled()) {
      const auto active = cache_.wait_for_activity_change(group, told, kCheckInterval);
      if (!active) continue;
      IsActiveResponse response;
      response.set_result(*active);
      if (!writer->Write(response)) break;
      told = active;
    }
    return Status::OK;
  }

  Status GetMetricSpec(ServerContext* /*context*/, const ScaledObjectRef* ref,
                       GetMetricSpecResponse* response) override {
    const std::string group = group_of(*ref);
    const auto entries = cache_.all();
    const auto entry = entries.find(group);  // also while its lag is not known
    if (entry == entries.end()) return status_of(cache_.get(group).error());
    auto* spec = response->add_metricspecs();
    spec->set_metricname(kMetric);
    spec->set_targetsize(entry->second.lag_per_replica);
    spec->set_targetsizefloat(static_cast<double>(entry->second.lag_per_replica));
    return Status::OK;
  }

  Status GetMetrics(ServerContext* /*context*/, const GetMetricsRequest* request,
                    GetMetricsResponse* response) override {
    const auto entry = find(request->scaledobjectref());
    if (!entry) return status_of(entry.error());
    auto* value = response->add_metricvalues();
    value->set_metricname(kMetric);
    value->set_metricvalue(entry->capped());
    value->set_metricvaluefloat(static_cast<double>(entry->capped()));
    return Status::OK;
  }

 private:
  struct Stream {
    explicit Stream(std::atomic<int>& streams) : all(streams), number(++streams) {}
    ~Stream() { --all; }
    Stream(const Stream&) = delete;
    Stream& operator=(const Stream&) = delete;
    std::atomic<int>& all;
    const int number;
  };

  std::string group_of(const ScaledObjectRef& ref) const {
    const auto found = ref.scalermetadata().find(kGroupMetadata);
    if (found == ref.scalermetadata().end()) return {};
    cache_.wait_until_known(found->second, kNewGroupMax);
    return found->second;
  }
  Result<LagEntry> find(const ScaledObjectRef& ref) const { return cache_.get(group_of(ref)); }

  const LagCache& cache_;
  std::atomic<int> streams_ = 0;
  std::atomic<bool> ending_ = false;
};

struct Scaler::Server {
  std::unique_ptr<grpc::Server> grpc;
};

Scaler::Scaler(const LagCache& cache) : service_(std::make_unique<Service>(cache)) {}
Scaler::~Scaler() { stop(); }

Result<int> Scaler::start(const std::string& address, int port, const std::string& tls) {
  const auto credentials = scaler_credentials(tls);
  if (!credentials) return std::unexpected(credentials.error());
  grpc::ServerBuilder builder;
  grpc::ResourceQuota quota;
  quota.SetMaxThreads(kThreadsMax);
  builder.SetResourceQuota(quota);
  int bound = 0;
  const std::string at =
      (address.contains(':') ? "[" + address + "]" : address) + ":" + std::to_string(port);
  builder.AddListeningPort(at, *credentials, &bound);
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

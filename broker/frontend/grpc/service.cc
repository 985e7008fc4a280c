// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/grpc/service.h"

#include <fmt/core.h>

#include <algorithm>
#include <cassert>

#include "access/signature.h"
#include "broker/common/memory_budgets.h"
#include "broker/common/stats.h"
#include "broker/messaging/quota/quotas.h"
#include "runtime/process_limits.h"

namespace gantry::broker::grpc {
namespace {

using grpc_server::GrpcStatus;
using grpc_server::GrpcStream;

constexpr std::string_view kPath = "/apache.rocketmq.v2.MessagingService/";
constexpr std::int64_t kTimeoutMaxMs = 30'000, kOwnTimeoutMs = 3000;

}  // namespace

Service::Service(HandlerContext& broker, AccessControl& access_control,
                 const ConnectionDirectory& directory, runtime::Shard& shard,
                 const LeaderRoute& leader_route)
    : context(broker),
      access(access_control),
      connections(directory),
      relay(*this, shard, leader_route),
      call_bytes_max_(grpc_budget_bytes(runtime::process_limits().memory_bytes)) {}

void Service::on_stream(const std::shared_ptr<GrpcStream>& stream) {
  const std::string_view path = stream->header(":path");
  const Method* const method =
      path.starts_with(kPath) ? find_method(path.substr(kPath.size())) : nullptr;
  if (method == nullptr || method->kind == Method::Kind::kInternal) {
    return stream->finish(GrpcStatus::kUnimplemented,
                          fmt::format("there is no method {:.200}", as_utf8(path)));
  }
  if (method->kind == Method::Kind::kManyRequests) {
    stream->on_message = [this, method, stream](std::string_view request) {
      on_request(*method, stream, request);
    };
    stream->on_last_message = [stream] { stream->finish(); };
    // An empty write sends the response headers. Rust clients do not proceed until they have them.
    return stream->write({});
  }
  on_only_request(stream, [this, method, stream](std::string_view request) {
    on_request(*method, stream, request);
  });
}

void Service::on_request(const Method& method, const std::shared_ptr<GrpcStream>& stream,
                         std::string_view request) {
  const auto timeout_ms = grpc_server::parse_timeout_ms(stream->header("grpc-timeout"));
  const CallPtr call = make_call(method, caller_of(*stream), std::string(request),
                                 timeout_ms.value_or(kTimeoutMaxMs));
  call->stream = stream;
  leases.note_heard(*call);
  const bool waits = method.name == "ReceiveMessage";
  if (waits) note_waiting(call);
  call->on_answer = [&broker = context, counted = waits ? nullptr : short_calls_](
                        Call& answered, wire::Code status, std::string frames) {
    const auto number = static_cast<std::int32_t>(&answered.method - methods().data());
    broker.stats.grpc.record({number, status, answered.is_watched},
                             broker.clock.steady_us() - answered.began_us);
    answered.stream->write(std::move(frames));
    if (answered.method.kind == Method::Kind::kOneRequest) return answered.stream->finish();
    if (status != wire::OK)
      answered.stream->finish(GrpcStatus::kInvalidArgument, wire::Code_Name(status));
  };
  start(call);
}

void Service::note_waiting(const CallPtr& call) {
  if (receives_.size() == receives_.capacity()) {
    std::erase_if(receives_, [](const std::weak_ptr<Call>& each) { return each.expired(); });
    receives_.reserve(2 * receives_.size());
  }
  receives_.push_back(call);
}

void Service::end_receives() {
  for (const std::weak_ptr<Call>& each : std::exchange(receives_, {})) {
    const CallPtr call = each.lock();
    if (call != nullptr) call->refuse({wire::MESSAGE_NOT_FOUND, "there is no new message"});
  }
}

CallPtr Service::make_call(const Method& method, Caller caller, std::string request,
                           std::int64_t timeout_ms) const {
  auto call = std::make_shared<Call>(method, std::move(caller), std::move(request), call_bytes_);
  call->began_us = context.clock.steady_us();
  call->deadline_us = call->began_us + std::min(timeout_ms, kTimeoutMaxMs) * 1000;
  return call;
}

CallPtr Service::make_own_call(std::string_view method, std::string set, Caller caller,
                               const google::protobuf::MessageLite& request) const {
  const Method* const found = find_method(method);
  assert(found != nullptr);
  CallPtr call = make_call(*found, std::move(caller), request.SerializeAsString(), kOwnTimeoutMs);
  call->chosen_set = std::move(set);
  return call;
}

void Service::start(const CallPtr& call) {
  // Long polls are rejected once 3/4 of the memory budget is used, to leave room for sends and
  // acks.
  const bool waits = call->method.name == "ReceiveMessage";
  const std::size_t of_others = *call_bytes_ - call->request.size();
  if (of_others <= pressure_limit_.of(waits ? call_bytes_max_ / 4 * 3 : call_bytes_max_, of_others))
    return serve(call);
  call->refuse(
      {wire::TOO_MANY_REQUESTS,
       fmt::format("gRPC calls in flight hold {} bytes, which exhausts their memory budget",
                   *call_bytes_)});
}

void Service::serve(const CallPtr& call) {
  if (call->is_cancelled()) return;
  call->method.serve(*this, call);
}

std::string_view Service::quota_user(const Caller& caller) const {
  if (!access.has_user_quotas()) return {};
  return access.quota_user(access::CallSignature::parse(caller.authorization).user);
}

void Service::fail(const CallPtr& call, const Refusal& refusal) {
  if (context.storage.accepting()) return call->refuse(problem_of(refusal));
  relay.again(call, problem_of(refusal));
}

WhenDone Service::answer_later(const CallPtr& call) {
  return guard([this, call](const Verdict& verdict) {
    verdict ? call->succeed() : fail(call, verdict.error());
  });
}

}  // namespace gantry::broker::grpc

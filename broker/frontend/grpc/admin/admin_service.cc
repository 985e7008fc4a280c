// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/grpc/admin/admin_service.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <stop_token>

#include "broker/control/registration/namesrv_registrar.h"
#include "broker/frontend/auth/message_access.h"
#include "broker/frontend/grpc/admin/methods.h"
#include "broker/frontend/grpc/service.h"
#include "state/name_rules.h"

namespace gantry::broker::grpc::admin {
namespace {

using grpc_server::GrpcStatus;

constexpr Logger kAudit("audit");
constexpr std::string_view kPath = "/apache.rocketmq.v2.Admin/";
constexpr std::size_t kWaitingMax = 32;
constexpr std::int64_t kTimeoutMaxUs = 30'000'000;

// Whether a request is allowed to omit its topic or group name.
enum Optional : std::uint8_t { kNone, kTopic, kTopicOrGroup };

// Validates the request's topic and group names, and returns them as text for the audit log.
template <class Request>
Outcome<std::string> check_names(const Request& request, Optional optional) {
  std::string names;
  std::optional<Error> error;
  const auto check = [&](std::string_view kind, const wire::Resource& resource, bool is_needed) {
    const std::string& name = resource.name();
    if (name.empty() && !is_needed) return;
    const auto valid =
        kind == "Topic" ? state::validate_topic_name(name) : state::validate_group_name(name);
    if (!valid) error = valid.error();
    names += fmt::format(" {}:{}", kind, name);
  };
  if constexpr (requires { request.topic(); }) check("Topic", request.topic(), optional == kNone);
  if constexpr (requires { request.group(); })
    check("Group", request.group(), optional != kTopicOrGroup);
  if constexpr (requires { request.topics(); }) {
    for (const wire::Resource& topic : request.topics()) check("Topic", topic, true);
  }
  if constexpr (requires { request.client_id(); }) {
    if (request.client_id().empty()) return bad_request("the request specifies no client");
  }
  if (error) return bad_request(error->message);
  if (optional == kTopicOrGroup && names.empty())
    return bad_request("the request specifies neither a topic nor a group");
  return names;
}

// Parses and validates the request. If it is invalid, sends the error response and returns nullopt.
template <class Request>
std::optional<Request> read(const AdminCall& call, std::string_view bytes, Optional optional) {
  Request request;
  if (!parse(bytes, request)) {
    call.stream->finish(
        GrpcStatus::kInvalidArgument,
        fmt::format("the request is not a valid request of {}, or a string in it is not UTF-8",
                    call.method));
    return std::nullopt;
  }
  const auto names = check_names(request, optional);
  if (!names) {
    call.refuse(names.error());
    return std::nullopt;
  }
  const Caller caller = caller_of(*call.stream);
  const auto signature = access::CallSignature::parse(caller.authorization);
  kAudit.info("{}{:.1000} user={} from={}", call.method, *names,
              signature.user.empty() ? "(anonymous)" : signature.user, caller.address.text());
  return request;
}

template <class Request>
void run(void (*handle)(AdminService&, const AdminCall&, const Request&), AdminService& admin,
         const AdminCall& call, std::string_view bytes, Optional optional) {
  if (const auto request = read<Request>(call, bytes, optional)) handle(admin, call, *request);
}

template <class Request, class Response>
void run(Outcome<Response> (*handle)(Cluster&, const Request&), AdminService& admin,
         const AdminCall& call, std::string_view bytes, Optional optional) {
  auto request = read<Request>(call, bytes, optional);
  if (!request) return;
  admin.ask_cluster(
      call, [handle, request = *std::move(request)](Cluster& cluster) -> Outcome<std::string> {
        auto response = GANTRY_TRY(handle(cluster, request));
        set_ok(*response.mutable_status());
        return frame_of(response);
      });
}

template <auto Handle, Optional LeftOut = kNone>
void serve(AdminService& admin, const AdminCall& call, std::string_view bytes) {
  run(Handle, admin, call, bytes, LeftOut);
}

// Adds the permissions for the request's topic and group to `needs`. The other brokers cannot check
// them, because this broker queries those brokers as a super user.
template <class Request, access::Actions Wanted>
void needs_names(std::string_view bytes, Needs& needs) {
  Request request;
  if (!parse(bytes, request)) return;  // the method's handler rejects a malformed request
  const std::string& topic = request.topic().name();
  needs.topic(needs.keep(topic), Wanted);
  if constexpr (requires { request.group(); })
    needs.group(needs.keep(request.group().name()), Wanted);
  if ((Wanted & access::kSub) != 0 && holds_messages_of_other_topics(topic)) needs.any_topic();
}

struct AdminMethod {
  std::string_view name;
  void (*serve)(AdminService&, const AdminCall&, std::string_view request);
  // The name of an ACL resource of type Cluster. The caller needs the permission `action` on it.
  std::string_view resource;
  access::Actions action;
  void (*add_needs)(std::string_view request, Needs&) = nullptr;
};

constexpr std::string_view kClient = "proxy.admin.client", kRoute = "proxy.admin.route",
                           kOps = "proxy.admin.ops", kConnection = "proxy.admin.connection",
                           kConfig = "proxy.admin.config";
constexpr auto kMethods = std::to_array<AdminMethod>({
    {"ChangeLogLevel", serve<change_log_level>, kConfig, access::kUpdate},
    {"GetProxyRuntimeStats", serve<tell_stats>, kOps, access::kGet},
    {"AdminSendMessage", serve<send_message>, kOps, access::kPub,
     needs_names<wire::AdminSendRequest, access::kPub>},
    {"DeleteSubscription", serve<delete_relation>, kOps, access::kDelete},
    {"DescribeTopicStatus", serve<describe_topic>, kOps, access::kGet},
    {"GetTopicRoute", serve<tell_route>, kRoute, access::kGet},
    {"QueryMessage", serve<search>, kOps, access::kGet,
     needs_names<wire::SearchRequest, access::kSub | access::kGet>},
    {"VerifyMessage", serve<verify_message>, kConnection, access::kUpdate,
     needs_names<wire::ClientRequest, access::kSub>},
    {"DescribeGroupAccumulation", serve<tell_lag>, kClient, access::kGet},
    {"QueryTimeSpan", serve<tell_time_spans>, kClient, access::kGet},
    {"ResetGroupOffset", serve<reset_offsets>, kOps, access::kUpdate,
     needs_names<wire::ResetRequest, access::kUpdate>},
    {"ListConsumerConnection", serve<list_consumers, kTopic>, kClient, access::kList},
    {"ListSubscription", serve<list_relations, kTopicOrGroup>, kClient, access::kList},
    {"DescribeSubscription", serve<list_subscribers, kTopicOrGroup>, kClient, access::kGet},
    {"GetConsumerRunningInfo", serve<tell_report>, kClient, access::kGet},
    {"PrintThreadStackTrace", serve<print_stack, kTopic>, kConnection, access::kUpdate},
});

}  // namespace

void AdminCall::answer(std::string frame) const {
  stream->write(std::move(frame));
  stream->finish();
}

void AdminCall::refuse(const Problem& problem) const {
  wire::Answer response;
  set(*response.mutable_status(), problem);
  answer(frame_of(response));
}

AdminService::AdminService(Service& service, const grpc_server::GrpcListener& port)
    : messaging(service),
      messaging_port(port),
      worker_(service.context.loop.make_worker("grpc-admin")) {}

void AdminService::on_stream(const std::shared_ptr<grpc_server::GrpcStream>& stream) {
  const std::string_view path = stream->header(":path");
  const auto method = std::ranges::find(
      kMethods, path.starts_with(kPath) ? path.substr(kPath.size()) : "", &AdminMethod::name);
  if (method == kMethods.end()) {
    return stream->finish(GrpcStatus::kUnimplemented,
                          fmt::format("there is no method {:.200}", as_utf8(path)));
  }
  if (const config::BrokerConfig& config = messaging.context.config;
      config.grpc_admin_server_auth_enable) {
    if (!config.authentication_enabled || config.anonymous_allowed) {
      return stream->finish(GrpcStatus::kUnauthenticated,
                            "grpcAdminServerAuthEnable needs authenticationEnabled=true and "
                            "anonymousAllowed=false");
    }
    if (!config.authorization_enabled) {
      return stream->finish(GrpcStatus::kFailedPrecondition,
                            "grpcAdminServerAuthEnable needs authorizationEnabled=true");
    }
  }
  auto on_request = [this, method, stream](std::string_view request) {
    Needs needs;
    needs.begin(method->resource);
    needs.cluster(method->action);
    if (method->add_needs != nullptr) method->add_needs(request, needs);
    if (const auto ok = authorize_call(messaging.access, method->name, caller_of(*stream), needs);
        !ok) {
      return stream->finish(
          ok.error().is_proved ? GrpcStatus::kPermissionDenied : GrpcStatus::kUnauthenticated,
          ok.error().why);
    }
    method->serve(*this, {method->name, stream}, request);
  };
  on_only_request(stream,
                  std::function<void(std::string_view)>(lifetime_.guard(std::move(on_request))));
}

void AdminService::ask_cluster(const AdminCall& call, Work work) {
  const HandlerContext& context = messaging.context;
  if (context.registrar.addresses().empty()) {
    return call.refuse(
        {wire::INTERNAL_SERVER_ERROR, "this broker has no namesrvAddr", Cause::kBadConfiguration});
  }
  if (waiting_.size() == kWaitingMax) {
    return call.refuse({wire::TOO_MANY_REQUESTS,
                        fmt::format("{} calls of the Admin service are waiting", kWaitingMax)});
  }
  waiting_.push_back(call);
  const std::stop_source ended;
  call.stream->on_end = [ended](bool /*complete*/) { ended.request_stop(); };
  const auto is_over = [ended, &clock = context.clock, began_us = context.clock.steady_us()] {
    return ended.stop_requested() || clock.steady_us() - began_us > kTimeoutMaxUs;
  };
  const auto finish = lifetime_.guard([this](Outcome<std::string> frame) {
    const AdminCall first = std::move(waiting_.front());
    waiting_.pop_front();
    frame ? first.answer(*std::move(frame)) : first.refuse(frame.error());
  });
  worker_->post([name = context.config.broker_cluster_name, servers = context.registrar.addresses(),
                 security = context.member_security, &loop = context.loop, is_over, finish,
                 work = std::move(work)]() mutable {
    Cluster cluster(name, servers, security, is_over);
    auto frame = is_over() ? std::unexpected(Problem{wire::TOO_MANY_REQUESTS,
                                                     "the call timed out behind earlier calls"})
                           : work(cluster);
    loop.post([then = finish, frame = std::move(frame)]() mutable { then(std::move(frame)); });
  });
}

}  // namespace gantry::broker::grpc::admin

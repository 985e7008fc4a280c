// SPDX-License-Identifier: Apache-2.0
// The methods for which no other broker has to be asked.
#include <fmt/core.h>

#include "broker/common/stats.h"
#include "broker/frontend/grpc/admin/admin_service.h"
#include "broker/frontend/grpc/admin/methods.h"
#include "broker/frontend/grpc/service.h"
#include "protocol/message_id.h"

namespace gantry::broker::grpc::admin {
namespace {

constexpr Logger kLog("admin");

wire::Message message_of(Service& service, const wire::AdminSendRequest& request) {
  wire::Message message;
  *message.mutable_topic() = request.topic();
  *message.mutable_properties() = request.properties();
  message.set_body(request.body());
  wire::SystemProperties& system = *message.mutable_system() = request.system();
  if (!request.tag().empty()) system.set_tag(request.tag());
  if (!request.key().empty()) system.add_keys(request.key());
  if (system.message_id().empty()) {
    const auto random = [&] { return static_cast<std::uint32_t>(service.random()); };
    protocol::UniqueIdGenerator ids(service.context.store_host, random(), random());
    system.set_message_id(std::string(ids.next(service.context.clock.wall_ms())));
  }
  return message;
}

}  // namespace

void change_log_level(AdminService& admin, const AdminCall& call,
                      const wire::LogLevelRequest& request) {
  using enum logging::Level;
  constexpr std::array kLevels = {kTrace, kDebug, kInfo, kWarn, kError};
  const auto number = static_cast<std::size_t>(request.level());
  if (number >= kLevels.size()) {
    return call.stream->finish(grpc_server::GrpcStatus::kInvalidArgument,
                               "expected a level from TRACE to ERROR");
  }
  HandlerContext& context = admin.messaging.context;
  config::BrokerConfig changed = context.config;
  changed.log_level = logging::to_string(kLevels[number]);
  context.swap_config(std::move(changed));
  wire::LogLevelResponse response;
  response.set_remark(fmt::format("the log level is {} until the configuration is reloaded",
                                  context.config.log_level));
  // Warn, because the change may be accidental: an empty request selects the trace level.
  kLog.warn("{}", response.remark());
  logging::set_level(kLevels[number]);
  call.answer(frame_of(response));
}

void tell_stats(AdminService& admin, const AdminCall& call, const wire::StatsRequest& /*request*/) {
  constexpr int kSeconds = 10;
  const HandlerContext& context = admin.messaging.context;
  wire::StatsResponse stats;
  set_ok(*stats.mutable_status());
  stats.set_name(as_utf8(context.config.broker_name + '@' + context.address));
  stats.set_version(GANTRY_VERSION);
  stats.set_in_per_second(context.stats.puts().rate(kSeconds));
  stats.set_out_per_second(context.stats.transferred().rate(kSeconds));
  stats.set_connections(static_cast<std::int64_t>(admin.messaging_port.connections()));
  for (const auto& [key, client] : admin.messaging.clients.all()) {
    // A client is counted only by the broker that has its Telemetry stream.
    if (client->stream == nullptr) continue;
    if (client->settings.has_publishing()) stats.set_producers(stats.producers() + 1);
    if (client->settings.has_consuming()) stats.set_consumers(stats.consumers() + 1);
  }
  call.answer(frame_of(stats));
}

void send_message(AdminService& admin, const AdminCall& call,
                  const wire::AdminSendRequest& request) {
  Service& service = admin.messaging;
  const wire::SystemProperties& system = request.system();
  if (system.has_due() && to_ms(system.due()) <= service.context.clock.wall_ms()) {
    return call.refuse({wire::ILLEGAL_DELIVERY_TIME, "the delivery time has passed"});
  }
  if (system.type() == wire::TRANSACTION) {
    return call.refuse({wire::BAD_REQUEST, "only a producer can begin a transaction"});
  }
  wire::SendRequest send;
  *send.add_messages() = message_of(service, request);
  const CallPtr sending =
      service.make_own_call("SendForAdmin", {}, {{}, {}, {}, call.stream->peer()->address}, send);
  sending->on_answer = [call, id = send.messages(0).system().message_id()](
                           Call&, wire::Code code, const std::string& frames) {
    std::string_view rest = frames;
    wire::SendResponse sent;
    if (!parse(grpc_server::take_frame(rest).value_or(""), sent) || code != wire::OK) {
      return call.refuse({code, sent.status().message()});
    }
    wire::Answer answer;
    *answer.mutable_status() = sent.status();
    answer.set_text(id);
    call.answer(frame_of(answer));
  };
  service.start(sending);
}

// Always refuses to delete the subscription ("relation"), as Apache RocketMQ does.
void delete_relation(AdminService& /*admin*/, const AdminCall& call,
                     const wire::RelationsRequest& /*request*/) {
  call.refuse({wire::NOT_FOUND,
               "a subscription cannot be deleted: it ends when the consumers unsubscribe",
               Cause::kUnsupportedRequest});
}

}  // namespace gantry::broker::grpc::admin

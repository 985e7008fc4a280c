// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/grpc/session.h"

#include "base/ascii.h"
#include "broker/frontend/grpc/handles.h"
#include "broker/frontend/grpc/messages.h"
#include "broker/frontend/grpc/relay_headers.h"
#include "broker/frontend/grpc/settings.h"
#include "protocol/json_writer.h"
#include "protocol/properties.h"
#include "remoting/exchange.h"

namespace gantry::broker::grpc {
namespace {

using protocol::Command;
using protocol::RequestCode;

constexpr std::chrono::seconds kReplyTimeout{5};
constexpr std::size_t kQuestionsMax = 64;

// Builds the response to GET_CONSUMER_RUNNING_INFO.
Command running_info(const wire::Settings& settings, std::int64_t since_ms,
                     std::string_view stack) {
  protocol::JsonWriter json;
  json.begin_object().key("properties").begin_object();
  json.key("PROP_CONSUME_TYPE").value("CONSUME_POP");
  json.key("PROP_CONSUMER_START_TIMESTAMP").value(std::to_string(since_ms));
  json.key("PROP_CLIENT_VERSION").value(settings.agent().version());
  json.key("consumerGroup").value(settings.consuming().group().name());
  json.key("hostname").value(settings.agent().hostname());
  json.key("platform").value(settings.agent().platform());
  json.key("protocol").value("grpc").end_object().key("subscriptionSet").begin_array();
  for (const auto& subscription : subscriptions_of(settings, since_ms))
    json.raw(subscription.to_json());
  json.end_array().key("mqTable").raw("{}").key("statusTable").raw("{}");
  if (!stack.empty()) json.key("jstack").value(stack);
  return remoting::body_response(json.end_object().take());
}

// Builds the response to CONSUME_MESSAGE_DIRECTLY.
Command consume_result(const wire::Status& status, std::int64_t ms) {
  const char* const result = status.code() == wire::OK                          ? "CR_SUCCESS"
                             : status.code() == wire::FAILED_TO_CONSUME_MESSAGE ? "CR_LATER"
                                                                                : "CR_RETURN_NULL";
  protocol::JsonWriter json;
  json.begin_object().key("autoCommit").value(true).key("order").value(false);
  json.key("consumeResult").value(result).key("remark").value(status.message());
  return remoting::body_response(json.key("spentTimeMills").value(ms).end_object().take());
}

}  // namespace

Command Session::relayed(const wire::Telemetry& command, std::int32_t hops) const {
  Command request = make_request(RequestCode::kGrpcCommand, CommandHeader{caller.key(), hops});
  request.body = command.SerializeAsString();
  return request;
}

void Session::tell(const wire::Telemetry& command, std::int32_t hops) const {
  if (has_stream()) {
    stream->write(frame_of(command));
  } else if (net::Connection* const broker = relay()) {
    broker->send_oneway(relayed(command, hops));
  }
}

void Session::ask(wire::Telemetry question, WhenReplied done, std::int32_t hops) {
  if (!is_open() || asked_.size() == kQuestionsMax) {
    return done(make_error(ErrorCode::kUnavailable,
                           "the client has no Telemetry stream, or does not respond on it"));
  }
  if (!has_stream()) {
    return relay()->call(relayed(question, hops), kReplyTimeout,
                         [done = std::move(done)](const Result<Command>& answer) mutable {
                           if (!answer) return done(std::unexpected(answer.error()));
                           if (wire::Telemetry reply;
                               answer->code == 0 && parse(answer->body, reply))
                             return done(reply);
                           done(make_error(ErrorCode::kUnavailable,
                                           answer->remark.value_or("the reply is malformed")));
                         });
  }
  const std::string nonce = std::to_string(++nonces_);
  (question.has_consume() ? question.mutable_consume() : question.mutable_print_stack())
      ->set_nonce(nonce);
  const auto on_timeout = [this, nonce] {
    settle(nonce,
           make_error(ErrorCode::kTimeout, "the client did not respond to this request in time"));
  };
  asked_.emplace(nonce, Asked{std::move(done), context_.loop.after(kReplyTimeout, on_timeout)});
  tell(question);
}

void Session::take_reply(const wire::Telemetry& reply) {
  settle((reply.has_stack() ? reply.stack() : reply.consumed()).nonce(), reply);
}

void Session::fail_questions() {
  for (auto& [nonce, asked] : std::exchange(asked_, {}))
    asked.done(make_error(ErrorCode::kUnavailable, "the client has disconnected"));
}

void Session::settle(const std::string& nonce, const Result<wire::Telemetry>& reply) {
  if (auto asked = asked_.extract(nonce)) asked.mapped().done(reply);
}

void Session::tell_lite_taken(const std::string& /*group*/, const std::string& /*client_id*/,
                              const std::string& lite) {
  wire::Telemetry command;
  command.mutable_lite_taken()->set_lite(lite);
  tell(command);
}

void Session::ask_outcome(const protocol::RecordView& half, std::int32_t /*checks*/) {
  wire::Telemetry command;
  wire::TransactionCheck& check = *command.mutable_check();
  const auto topic = protocol::find_property(half.properties, protocol::property::kRealTopic);
  fill(*check.mutable_message(), half, topic.value_or(""));
  check.set_transaction_id(
      TransactionId{context_.config.broker_name, half.position, half.queue_offset}.text());
  tell(command);
}

void Session::hand_reply(const SendRequest& /*reply*/, std::string_view /*properties*/,
                         std::move_only_function<void(Result<void>)> done) {
  done(make_error(ErrorCode::kUnsupported, "gRPC clients cannot receive reply messages"));
}

void Session::ask_report(const std::string& /*group*/, const std::string& /*client_id*/,
                         WhenReported done) {
  context_.loop.post([done = std::move(done)]() mutable {
    done(make_error(ErrorCode::kUnavailable, "gRPC clients do not report their rates"));
  });
}

void Session::ask_for_tool(Command question, WhenAnswered done) {
  if (question.code == protocol::to_int(RequestCode::kConsumeMessageDirectly))
    return ask_to_consume(question.body, std::move(done));
  if (!is_true(question.find("jstackEnable").value_or("")))
    return done(running_info(settings, since_ms_, {}));
  wire::Telemetry command;
  command.mutable_print_stack();
  ask(std::move(command),
      [known = settings, since_ms = since_ms_, done = std::move(done)](const auto& reply) mutable {
        done(running_info(known, since_ms, reply ? reply->stack().text() : reply.error().message));
      });
}

void Session::ask_to_consume(std::string_view record, WhenAnswered done) {
  const auto stored = protocol::decode_record(record);
  if (!stored) return done(std::unexpected(stored.error()));
  wire::Telemetry command;
  fill(*command.mutable_consume()->mutable_message(), *stored, stored->topic);
  ask(std::move(command), [&clock = context_.clock, began_us = context_.clock.steady_us(),
                           done = std::move(done)](const auto& reply) mutable {
    if (!reply) return done(std::unexpected(reply.error()));
    done(consume_result(reply->status(), (clock.steady_us() - began_us) / 1000));
  });
}

}  // namespace gantry::broker::grpc

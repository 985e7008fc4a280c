// SPDX-License-Identifier: Apache-2.0
#include "client/broker.h"

#include <fmt/core.h>

#include "client/broker_calls.h"
#include "client/connections.h"
#include "protocol/member_headers.h"

namespace gantry::client {

using protocol::Command;
using protocol::RequestCode;

namespace {

protocol::QueueHeader header_of(const protocol::MessageQueue& queue) {
  return {.topic = queue.topic, .queue_id = queue.queue_id};
}

}  // namespace

Broker::Broker(Connections& connections, std::string address)
    : connections_(connections),
      address_(std::move(address)),
      who_(fmt::format("broker {}", address_)) {}

Result<Command> Broker::ask(Command request) {
  auto answer = connections_.call(address_, std::move(request));
  if (!answer) {
    answer.error().message = fmt::format("broker {}", answer.error().message);
    return answer;
  }
  GANTRY_TRY(require_success(*answer, who_));
  return answer;
}

// Sends a request whose response has an offset.
Result<std::int64_t> Broker::ask_offset(Command request) {
  auto answer = GANTRY_TRY(ask(std::move(request)));
  return int_field(answer, "offset", who_);
}

Result<std::int64_t> Broker::max_offset(const protocol::MessageQueue& queue) {
  return ask_offset(make_request(RequestCode::kGetMaxOffset, header_of(queue)));
}

Result<std::int64_t> Broker::min_offset(const protocol::MessageQueue& queue) {
  return ask_offset(make_request(RequestCode::kGetMinOffset, header_of(queue)));
}

Result<std::int64_t> Broker::offset_by_time(const protocol::MessageQueue& queue,
                                            std::int64_t timestamp_ms) {
  const protocol::SearchOffsetHeader header{
      .queue = header_of(queue), .timestamp_ms = timestamp_ms, .boundary = {}};
  return ask_offset(make_request(RequestCode::kSearchOffsetByTimestamp, header));
}

Result<protocol::TimerMetrics> Broker::timer_metrics() {
  return ask_body<protocol::TimerMetrics>(
      Command::request(protocol::to_int(RequestCode::kGetTimerMetrics)));
}

Result<std::map<std::string, std::string, std::less<>>> Broker::runtime_info() {
  auto table = GANTRY_TRY(ask_body<protocol::KVTable>(
      Command::request(protocol::to_int(RequestCode::kGetBrokerRuntimeInfo))));
  return std::move(table.table);
}

Result<std::map<std::string, std::string, std::less<>>> Broker::leader_runtime_info() {
  auto info = runtime_info();
  if (!info) return info;
  const auto leading = info->find("gantryLeading");
  if (leading == info->end() || leading->second != "false") return info;
  connections_.close(address_);
  return runtime_info();
}

Result<std::string> Broker::configuration() {
  auto answer = GANTRY_TRY(ask(Command::request(protocol::to_int(RequestCode::kGetBrokerConfig))));
  return std::string(answer.body);
}

Result<std::string> Broker::update_configuration(std::string properties) {
  Command request = Command::request(protocol::to_int(RequestCode::kUpdateBrokerConfig));
  request.body = std::move(properties);
  auto answer = GANTRY_TRY(ask(std::move(request)));
  return answer.remark.value_or("");
}

Result<Broker::HttpAnswer> Broker::ask_member(const protocol::AskMemberHeader& asked,
                                              std::string body) {
  Command request = make_request(RequestCode::kAskMember, asked);
  request.body = std::move(body);
  auto answer = GANTRY_TRY(ask(std::move(request)));
  const auto status = GANTRY_TRY(int_field(answer, "status", who_));
  return HttpAnswer{static_cast<int>(status), std::move(answer.body)};
}

}  // namespace gantry::client

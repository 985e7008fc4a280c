// SPDX-License-Identifier: Apache-2.0
// Decoded gRPC requests against a whole broker. The input chooses methods, values at the edges, and
// damage; receipts and transaction ids of earlier answers are used again. Every call must get an
// answer that clients can parse.
#include <fuzzer/FuzzedDataProvider.h>

#include <cstdlib>

#include "broker/frontend/grpc/methods.h"
#include "broker/frontend/grpc/relay_headers.h"
#include "tests/fuzz/servers.h"

namespace gantry::broker::grpc {
namespace {

using fuzz::Servers;

class Player {
 public:
  Player(Servers& servers, FuzzedDataProvider& input) : servers_(servers), input_(input) {}

  void call_any() {
    constexpr std::array kCalls = {&Player::send, &Player::receive, &Player::answer, &Player::end,
                                   &Player::come_and_go};
    (this->*kCalls[input_.ConsumeIntegralInRange<std::size_t>(0, kCalls.size() - 1)])();
  }

 private:
  bool rarely() { return input_.ConsumeIntegralInRange(0, 7) == 7; }
  std::string text(std::string usual) {
    return rarely() ? as_utf8(input_.ConsumeRandomLengthString(80)) : usual;
  }
  template <class Number>
  Number number(Number usual) {
    return rarely() ? input_.ConsumeIntegral<Number>() : usual;
  }
  void name_topic(auto& request) { request.mutable_topic()->set_name(text(topic_)); }
  void name_group(auto& request) { request.mutable_group()->set_name(group_); }
  template <class Request>
  Request of_consumer() {
    Request request;
    name_topic(request);
    name_group(request);
    return request;
  }

  template <class Response = wire::Answer>
  std::vector<Response> call(std::string_view method,
                             const google::protobuf::MessageLite& request) {
    std::string bytes = request.SerializeAsString();
    if (rarely() && !bytes.empty())
      bytes[input_.ConsumeIntegralInRange<std::size_t>(0, bytes.size() - 1)] =
          input_.ConsumeIntegral<char>();
    if (rarely()) bytes += input_.ConsumeRandomLengthString(200);
    // Without time left, nothing waits.
    const CallHeader header{method, "client", {}, {}, "10.0.0.1:1", rarely() ? "" : "b", number(0)};
    const std::string answer =
        servers_.ask(make_request(protocol::RequestCode::kGrpcCall, header), bytes);
    std::vector<Response> responses;
    for (std::string_view frames = answer; !frames.empty();) {
      if (!parse(grpc_server::take_frame(frames).value(), responses.emplace_back())) std::abort();
    }
    if (responses.empty() || responses.front().status().code() == wire::UNSPECIFIED) std::abort();
    return responses;
  }

  void send() {
    wire::SendRequest request;
    do {
      wire::Message& message = *request.add_messages();
      name_topic(message);
      message.set_body(text("body"));
      wire::SystemProperties& system = *message.mutable_system();
      system.set_message_id(text("id"));
      system.set_tag(text(""));
      system.add_keys(text("key"));
      system.set_message_group(text(""));
      system.set_lite(text(topic_ == "lite" ? "one" : ""));
      system.mutable_born()->set_seconds(number<std::int64_t>(0));
      system.mutable_first_check()->set_seconds(number<std::int64_t>(0));
      if (rarely()) system.mutable_due()->set_seconds(number(system_clock().wall_ms() / 1000 + 5));
      if (rarely()) system.set_priority(number(1));
      if (rarely()) system.set_type(wire::TRANSACTION);
      if (rarely()) system.set_encoding(wire::GZIP);
      if (rarely()) message.add_properties()->set_name(text("name"));
    } while (rarely());
    const auto response = call<wire::SendResponse>("SendMessage", request).front();
    if (!response.results().empty()) sent_ = response.results(0);
  }

  void end() {
    wire::EndRequest end;
    name_topic(end);
    end.set_transaction_id(text(sent_.transaction_id()));
    end.set_resolution(static_cast<wire::Resolution>(number(1)));
    call("EndTransaction", end);
    wire::RecallRequest recall;
    name_topic(recall);
    recall.set_handle(text(sent_.recall_handle()));
    call("RecallMessage", recall);
  }

  void receive() {
    wire::ReceiveRequest request;
    name_group(request);
    name_topic(*request.mutable_queue());
    request.mutable_queue()->set_id(number(-1));
    request.mutable_filter()->set_type(rarely() ? wire::SQL : wire::TAG);
    request.mutable_filter()->set_expression(text("*"));
    request.mutable_invisible()->set_seconds(number<std::int64_t>(1));
    request.set_batch_size(number(1));
    request.set_auto_renew(rarely());
    request.set_attempt_id(text(""));
    const auto responses = call<wire::ReceiveResponse>("ReceiveMessage", request);
    if (responses.size() > 1) receipt_ = responses[1].message().system().receipt();
  }

  void answer() {
    if (rarely()) {
      auto request = of_consumer<wire::KeepRequest>();
      request.add_receipts(text(receipt_));
      request.set_invisible_ms(number<std::int64_t>(5));
      call<wire::KeepResponse>("Keep", request);
    } else if (rarely()) {
      auto request = of_consumer<wire::DeadLetterRequest>();
      request.set_receipt(text(receipt_));
      call("ForwardMessageToDeadLetterQueue", request);
    } else if (input_.ConsumeBool()) {
      auto request = of_consumer<wire::InvisibleTimeRequest>();
      request.set_receipt(text(receipt_));
      request.mutable_invisible()->set_seconds(number<std::int64_t>(0));
      receipt_ = call("ChangeInvisibleDuration", request).front().text();
    } else {
      auto request = of_consumer<wire::AckRequest>();
      do {
        request.add_acks()->set_receipt(text(receipt_));
      } while (rarely());
      call<wire::AckResponse>("AckMessage", request);
    }
  }

  void come_and_go() {
    wire::Announcement announcement;
    wire::Consuming& consuming = *announcement.mutable_settings()->mutable_consuming();
    name_group(consuming);
    name_topic(*consuming.add_subscriptions());
    call("Announce", announcement);
    auto assignment = of_consumer<wire::AssignmentRequest>();
    assignment.set_endpoints(text("here"));
    call<wire::AssignmentResponse>("QueryAssignment", assignment);
    auto lites = of_consumer<wire::LiteRequest>();
    lites.set_action(static_cast<wire::LiteAction>(input_.ConsumeIntegralInRange(0, 4)));
    lites.add_lites(text("one"));
    if (rarely()) lites.mutable_offset()->set_tail(number<std::int64_t>(1));
    if (rarely()) lites.mutable_offset()->set_offset(number<std::int64_t>(1));
    call("SyncLiteSubscription", lites);
    wire::GroupRequest request;
    name_group(request);
    call(rarely() ? "NotifyClientTermination" : "Heartbeat", request);
  }

  Servers& servers_;
  FuzzedDataProvider& input_;
  const std::string group_ = input_.PickValueInArray({"plain", "ordered", "lite"});
  const std::string topic_ = group_ == "lite" ? "lite" : "plain";
  wire::SendResult sent_;
  std::string receipt_;
};

void run(FuzzedDataProvider input) {
  Player caller(Servers::for_next_input(), input);
  for (int i = 0; i < 30 && input.remaining_bytes() > 0; ++i) caller.call_any();
}

}  // namespace
}  // namespace gantry::broker::grpc

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gantry::broker::grpc::run({data, size});
  return 0;
}

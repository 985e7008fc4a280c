// SPDX-License-Identifier: Apache-2.0
// Calls at the gRPC port of a whole broker: their headers, the Telemetry stream, and routes. Every
// other method gets bytes without a meaning here; grpc_request_fuzz gives it proper requests. Every
// call must end.
#include <fuzzer/FuzzedDataProvider.h>

#include <algorithm>

#include "broker/frontend/grpc/methods.h"
#include "tests/fuzz/grpc_call.h"
#include "tests/fuzz/servers.h"

namespace gantry::broker::grpc {
namespace {

class Player {
 public:
  Player(std::uint16_t port, FuzzedDataProvider& input) : port_(port), input_(input) {}

  void call_any() {
    if (rarely()) {
      const auto index = input_.ConsumeIntegralInRange<std::size_t>(0, methods().size() - 1);
      call(methods()[index].name, {input_.ConsumeRandomLengthString(200)});
    } else if (rarely()) {
      call("QueryRoute", {bytes_of(route_request())});
    } else {
      std::vector<std::string> messages;
      do {
        messages.push_back(bytes_of(telemetry()));
      } while (messages.size() < 8 && input_.ConsumeBool());
      call("Telemetry", messages);
    }
  }

 private:
  bool rarely() { return input_.ConsumeIntegralInRange(0, 7) == 7; }
  std::string text(std::string usual) {
    return rarely() ? as_utf8(input_.ConsumeRandomLengthString(80)) : usual;
  }
  std::string name() { return text(input_.PickValueInArray({"plain", "lite", "ordered", "none"})); }

  std::string bytes_of(const google::protobuf::MessageLite& request) {
    std::string bytes = request.SerializeAsString();
    if (rarely() && !bytes.empty()) {
      bytes[input_.ConsumeIntegralInRange<std::size_t>(0, bytes.size() - 1)] =
          input_.ConsumeIntegral<char>();
    }
    if (rarely()) bytes += input_.ConsumeRandomLengthString(200);
    return bytes;
  }

  // Without what HTTP/2 forbids in a value, which is the subject of http2_fuzz.
  std::string header(std::string usual) {
    if (!rarely()) return usual;
    std::string value = input_.ConsumeRandomLengthString(120);
    std::erase_if(value, [](unsigned char c) { return c < ' ' || c == 0x7F; });
    value.erase(0, value.find_first_not_of(' '));
    value.erase(value.find_last_not_of(' ') + 1);
    return value;
  }

  void call(std::string_view method, const std::vector<std::string>& messages) {
    const bool may_wait = method == "ReceiveMessage";
    fuzz::call_grpc(port_,
                    {{":path", "/apache.rocketmq.v2.MessagingService/" + std::string(method)},
                     {"grpc-timeout", may_wait ? "1m" : header("3S")},
                     {"x-mq-client-id", header("client")},
                     {"x-mq-date-time", header("20200101T000000Z")},
                     {"authorization", header("MQv2-HMAC-SHA1 Credential=u, Signature=00")}},
                    messages);
  }

  wire::RouteRequest route_request() {
    wire::RouteRequest request;
    request.mutable_topic()->set_name(name());
    request.mutable_topic()->set_name_space(text(""));
    request.set_endpoints(text("here"));
    return request;
  }

  void subscribe(wire::Consuming& consuming) {
    consuming.mutable_group()->set_name(name());
    while (input_.ConsumeBool() && consuming.subscriptions_size() < 8) {
      wire::Subscription& subscription = *consuming.add_subscriptions();
      subscription.mutable_topic()->set_name(name());
      subscription.mutable_filter()->set_type(rarely() ? wire::SQL : wire::TAG);
      subscription.mutable_filter()->set_expression(text("*"));
    }
  }

  wire::Telemetry telemetry() {
    wire::Telemetry message;
    if (rarely()) {
      (rarely() ? message.mutable_stack() : message.mutable_consumed())->set_nonce(text("1"));
      return message;
    }
    wire::Settings& settings = *message.mutable_settings();
    settings.set_type(static_cast<wire::ClientType>(input_.ConsumeIntegral<std::int8_t>()));
    wire::UserAgent& agent = *settings.mutable_agent();
    agent.set_language(static_cast<wire::Language>(input_.ConsumeIntegral<std::int8_t>()));
    agent.set_version(text("5"));
    if (input_.ConsumeBool()) {
      subscribe(*settings.mutable_consuming());
    } else if (!rarely()) {
      settings.mutable_publishing()->add_topics()->set_name(name());
    }
    return message;
  }

  const std::uint16_t port_;
  FuzzedDataProvider& input_;
};

void run(FuzzedDataProvider input) {
  Player caller(fuzz::Servers::for_next_input().broker->grpc_port(), input);
  for (int i = 0; i < 8 && input.remaining_bytes() > 0; ++i) caller.call_any();
}

}  // namespace
}  // namespace gantry::broker::grpc

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gantry::broker::grpc::run({data, size});
  return 0;
}

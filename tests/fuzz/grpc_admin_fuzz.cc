// SPDX-License-Identifier: Apache-2.0
// Calls of the Admin service at its port, against a whole broker and a NameServer. The input
// chooses the method and the fields of the request. Every call must end.
#include <fuzzer/FuzzedDataProvider.h>

#include <array>

#include "tests/fuzz/grpc_call.h"
#include "tests/fuzz/servers.h"

namespace gantry::fuzz {
namespace {

constexpr std::array kMethods = {
    "ChangeLogLevel",       "GetProxyRuntimeStats", "AdminSendMessage",
    "DeleteSubscription",   "DescribeTopicStatus",  "GetTopicRoute",
    "QueryMessage",         "VerifyMessage",        "DescribeGroupAccumulation",
    "QueryTimeSpan",        "ResetGroupOffset",     "ListConsumerConnection",
    "ListSubscription",     "DescribeSubscription", "GetConsumerRunningInfo",
    "PrintThreadStackTrace"};

std::string varint(std::uint64_t value) {
  std::string bytes;
  for (; value >= 128; value >>= 7) bytes += static_cast<char>(value | 128);
  return bytes + static_cast<char>(value);
}
std::string number_field(unsigned field, std::uint64_t value) {
  return varint(field << 3) + varint(value);
}
std::string bytes_field(unsigned field, const std::string& value) {
  return varint(field << 3 | 2) + varint(value.size()) + value;
}

// Whatever the method is, names are where most requests have them, and any field may follow.
std::string request_of(FuzzedDataProvider& input) {
  const std::string resource = bytes_field(2, input.PickValueInArray({"plain", "lite", "none"}));
  std::string bytes;
  for (const unsigned field : {2U, 3U, 4U}) {
    if (input.ConsumeBool()) bytes += bytes_field(field, resource);
  }
  while (input.remaining_bytes() > 0 && bytes.size() < 2000) {
    const auto field = input.ConsumeIntegralInRange(1U, 13U);
    switch (input.ConsumeIntegralInRange(0, 4)) {
      case 0:
        bytes += number_field(field, input.ConsumeIntegral<std::uint8_t>());
        break;
      case 1:
        bytes += number_field(field, input.ConsumeIntegral<std::uint64_t>());
        break;
      case 2:  // a time
        bytes += bytes_field(field, number_field(1, input.ConsumeIntegral<std::uint64_t>()));
        break;
      case 3:
        bytes += bytes_field(field, input.PickValueInArray({"key", "b", "client", "one"}));
        break;
      default:
        bytes += bytes_field(field, input.ConsumeRandomLengthString(100));
    }
  }
  return bytes;
}

void run(FuzzedDataProvider input) {
  Servers& servers = Servers::for_next_input();
  // A consumer to ask about.
  servers.ask(protocol::Command::request(34),
              R"({"clientID":"client","consumerDataSet":[{"groupName":"plain",)"
              R"("subscriptionDataSet":[{"topic":"plain","subString":"*"}]}]})");
  const std::string method = input.PickValueInArray(kMethods);
  call_grpc(servers.admin_port.number(), {{":path", "/apache.rocketmq.v2.Admin/" + method}},
            {request_of(input)});
}

}  // namespace
}  // namespace gantry::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gantry::fuzz::run({data, size});
  return 0;
}

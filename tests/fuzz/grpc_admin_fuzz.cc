// SPDX-License-Identifier: Apache-2.0
// Calls of the Admin service at its port, against a whole broker and a NameServer. The input
// chooses the method and the fields of the request. Every call must end.
#include <fuzzer/FuzzedDataProvider.h>

#include <array>
#include <cerrno>

#include "base/bytes.h"
#include "tests/fuzz/servers.h"

namespace gantry::fuzz {
namespace {

using namespace std::string_literals;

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

enum Frame : char { kData = 0, kHeaders = 1, kReset = 3, kSettings = 4, kWindow = 8 };
constexpr char kEndStream = 1, kEndHeaders = 4;

std::string big_endian(std::size_t value) {
  std::string bytes(4, 0);
  store_be(bytes.data(), static_cast<std::uint32_t>(value));
  return bytes;
}
std::string frame(Frame kind, char flags, std::size_t stream, const std::string& payload) {
  return big_endian(payload.size()).substr(1) + static_cast<char>(kind) + flags +
         big_endian(stream) + payload;
}

void call(std::uint16_t port, const std::string& method, const std::string& request) {
  const std::string path = "/apache.rocketmq.v2.Admin/" + method;
  const std::string wide = big_endian(1U << 30);
  const std::string sent =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(kSettings, 0, 0, "\0\4"s + wide) +
      frame(kWindow, 0, 0, wide) +
      frame(kHeaders, kEndHeaders, 1, "\x83\x86\1\1h\4"s + static_cast<char>(path.size()) + path) +
      frame(kData, kEndStream, 1, '\0' + big_endian(request.size()) + request);
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  const linger at_once{1, 0};  // or the machine would run out of ports
  ::setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  const sockaddr_in address = testing::loopback(port);
  if (::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::send(fd, sent.data(), sent.size(), MSG_NOSIGNAL) != std::ssize(sent)) {
    std::abort();
  }
  const auto read = [fd](std::size_t size) {
    std::string bytes(size, 0);
    for (std::size_t got = 0; got < size;) {
      const ssize_t more = ::recv(fd, bytes.data() + got, size - got, 0);
      if (more < 0 && errno == EINTR) continue;  // by libFuzzer's timer
      if (more <= 0) std::abort();
      got += static_cast<std::size_t>(more);
    }
    return bytes;
  };
  for (bool ended = false; !ended;) {
    const std::string head = read(9);
    read(load_be<std::uint32_t>(head.data()) >> 8);
    if (head[3] == kReset) std::abort();
    ended = head[3] == kHeaders && (head[4] & kEndStream) != 0;
  }
  ::close(fd);
}

void run(FuzzedDataProvider input) {
  Servers& servers = Servers::for_next_input();
  // A consumer to ask about.
  servers.ask(protocol::Command::request(34),
              R"({"clientID":"client","consumerDataSet":[{"groupName":"plain",)"
              R"("subscriptionDataSet":[{"topic":"plain","subString":"*"}]}]})");
  const std::string method = input.PickValueInArray(kMethods);
  call(servers.admin_port.number(), method, request_of(input));
}

}  // namespace
}  // namespace gantry::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gantry::fuzz::run({data, size});
  return 0;
}

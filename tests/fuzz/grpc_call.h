// SPDX-License-Identifier: Apache-2.0
// One gRPC call on a connection of its own, written by hand, so that headers and messages may be
// anything.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "tests/support/free_port.h"

namespace gantry::fuzz {

// Names and values have at most 126 bytes. Pseudo-headers come first.
using Headers = std::vector<std::pair<std::string, std::string>>;

namespace h2 {

enum Frame : char { kData = 0, kHeaders = 1, kReset = 3, kSettings = 4, kWindow = 8 };
constexpr char kEndStream = 1, kEndHeaders = 4;

inline std::string big_endian(std::size_t value) {
  std::string bytes(4, 0);
  store_be(bytes.data(), static_cast<std::uint32_t>(value));
  return bytes;
}

inline std::string frame(Frame kind, char flags, std::size_t stream, const std::string& payload) {
  return big_endian(payload.size()).substr(1) + static_cast<char>(kind) + flags +
         big_endian(stream) + payload;
}

inline std::string request(const Headers& headers, const std::vector<std::string>& messages) {
  using namespace std::string_literals;
  std::string block = "\x83\x86\1\1h";  // POST, http, the authority "h"
  for (const auto& [name, value] : headers) {
    block +=
        "\0"s + static_cast<char>(name.size()) + name + static_cast<char>(value.size()) + value;
  }
  const std::string wide = big_endian(1U << 30);
  std::string bytes = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(kSettings, 0, 0, "\0\4"s + wide) +
                      frame(kWindow, 0, 0, wide) + frame(kHeaders, kEndHeaders, 1, block);
  for (const std::string& message : messages) {
    bytes += frame(kData, &message == &messages.back() ? kEndStream : 0, 1,
                   '\0' + big_endian(message.size()) + message);
  }
  return bytes;
}

// The timer of libFuzzer can interrupt every call that waits, so the next three functions try
// again.
inline int connect(std::uint16_t port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  const linger at_once{1, 0};  // or the machine would run out of ports
  ::setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
  const sockaddr_in address = testing::loopback(port);
  while (::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    if (errno != EINTR) std::abort();
  }
  return fd;
}

inline void write(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent <= 0) std::abort();
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
}

inline std::string read(int fd, std::size_t size) {
  std::string bytes(size, 0);
  for (std::size_t got = 0; got < size;) {
    const ssize_t more = ::recv(fd, bytes.data() + got, size - got, 0);
    if (more < 0 && errno == EINTR) continue;
    if (more <= 0) std::abort();
    got += static_cast<std::size_t>(more);
  }
  return bytes;
}

}  // namespace h2

// Sends at least one message. Aborts unless the server ends the call with trailers.
inline void call_grpc(std::uint16_t port, const Headers& headers,
                      const std::vector<std::string>& messages) {
  const int fd = h2::connect(port);
  h2::write(fd, h2::request(headers, messages));
  for (bool ended = false; !ended;) {
    const std::string head = h2::read(fd, 9);
    h2::read(fd, load_be<std::uint32_t>(head.data()) >> 8);
    if (head[3] == h2::kReset) std::abort();
    ended = head[3] == h2::kHeaders && (head[4] & h2::kEndStream) != 0;
  }
  ::close(fd);
}

}  // namespace gantry::fuzz

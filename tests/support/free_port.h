// SPDX-License-Identifier: Apache-2.0
// A port for a server that has to know its number before it listens.
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <system_error>

namespace gantry::testing {

inline sockaddr_in loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

// While this object lives, the kernel gives the port to nobody else who asks for a free one.
class FreePort {
 public:
  FreePort() {
    sockaddr_in address = loopback(0);
    socklen_t size = sizeof address;
    const int on = 1;
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    if (::setsockopt(fd_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        ::bind(fd_, any, size) != 0 || ::getsockname(fd_, any, &size) != 0) {
      throw std::system_error(errno, std::generic_category(), "no port is free");
    }
    number_ = ntohs(address.sin_port);
  }
  ~FreePort() { ::close(fd_); }
  FreePort(const FreePort&) = delete;
  FreePort& operator=(const FreePort&) = delete;

  std::uint16_t number() const { return number_; }

 private:
  const int fd_ = ::socket(AF_INET, SOCK_STREAM, 0);
  std::uint16_t number_ = 0;
};

}  // namespace gantry::testing

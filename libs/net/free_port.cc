// SPDX-License-Identifier: Apache-2.0
#include "net/free_port.h"

#include <fmt/core.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "net/socket.h"

namespace gantry::net {
namespace {

// Returns 0 or an errno value.
int try_to_bind(const Tcp::endpoint& endpoint) {
  const int socket = ::socket(endpoint.protocol().family(), SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return errno;
  const int on = 1;  // as a listener does, so that closed connections do not count
  const bool is_bound =
      ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
      ::bind(socket, endpoint.data(), static_cast<socklen_t>(endpoint.size())) == 0;
  const int error = is_bound ? 0 : errno;
  ::close(socket);
  return error;
}

}  // namespace

Result<void> check_port_is_free(std::string_view what, const std::string& address, int port) {
  const HostPort place{address, static_cast<std::uint16_t>(port)};
  SystemError malformed;
  const auto ip = boost::asio::ip::make_address(address, malformed);
  const int error = malformed ? EINVAL : try_to_bind({ip, place.port});
  if (error == 0) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    fmt::format("{}: cannot listen on {}: {}", what, place.text(),
                                std::generic_category().message(error)));
}

}  // namespace gantry::net

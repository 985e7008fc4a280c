// SPDX-License-Identifier: Apache-2.0
// Blocking connections by address, for tools and tests. They are dialled on first use and again
// after a failure. Owned by one thread.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/result.h"
#include "net/client_security.h"
#include "protocol/command.h"

namespace gantry::net {
class BlockingClient;
}

namespace gantry::client {

class Connections {
 public:
  struct Options {
    std::chrono::milliseconds connect_timeout{3000};
    std::chrono::milliseconds call_timeout{5000};
    net::ClientSecurity security{};
  };

  explicit Connections(Options options);
  ~Connections();
  Connections(const Connections&) = delete;
  Connections& operator=(const Connections&) = delete;

  // Fails with kUnavailable or kTimeout, naming the address, if the peer is unreachable. A request
  // is sent at most once; the caller retries it if that is safe. A request that RocketMQ 4 lacks
  // gets REQUEST_CODE_NOT_SUPPORTED there, instead of no response.
  Result<protocol::Command> call(const std::string& address, protocol::Command request,
                                 std::optional<std::chrono::milliseconds> timeout = {});

  // The next call connects again.
  void close(const std::string& address);

  const Options& options() const { return options_; }

 private:
  Result<protocol::Command> exchange(const std::string& address, protocol::Command request,
                                     std::chrono::milliseconds timeout);

  const Options options_;
  std::map<std::string, std::unique_ptr<net::BlockingClient>, std::less<>> clients_;
  std::map<std::string, std::int32_t, std::less<>> versions_;  // of each peer's last response
};

}  // namespace gantry::client

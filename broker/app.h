// SPDX-License-Identifier: Apache-2.0
// A whole broker: storage, request handlers, listeners, NameServer registration, HTTP. Used by
// gantry-broker and, in-process, by `gantry up` and by tests.
//
// Start: HTTP (so that probes answer during recovery) -> storage -> handlers -> listeners ->
// registration. Stop: transfer leadership -> unregister -> storage -> forward for clients with an
// old route -> GOAWAY -> listeners -> HTTP.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "config/broker_config.h"
#include "config/changes.h"
#include "io/file_system.h"

namespace gantry::broker {

// The process environment. `files` and `clock` outlive the broker; several threads use them.
struct BrokerEnvironment {
  // The sources of the configuration. Code 25 saves changes to their file, if there is one.
  config::Inputs inputs{};
  io::FileSystem* files = &io::posix_file_system();
  Clock* clock = &system_clock();
  // Asks for this broker to be stopped and for another one to be started. Any thread. Without it,
  // no store is set aside.
  std::function<void()> start_again{};
  // A new store gets small log files, unless mappedFileSizeCommitLog is given.
  bool starts_small = false;
};

class BrokerApp {
 public:
  // The peak thread count, excluding optional_threads() and one thread per DNS lookup.
  static constexpr int kThreads = 26;
  // The time limit of a stop. Acknowledged data is durable by then, even if a step hangs.
  static constexpr std::chrono::seconds kStopMax{120};

  explicit BrokerApp(config::BrokerConfig config, BrokerEnvironment environment = {});
  ~BrokerApp();  // stops
  BrokerApp(const BrokerApp&) = delete;
  BrokerApp& operator=(const BrokerApp&) = delete;

  // The threads for sockets and for tiered storage, which depend on the configuration.
  int optional_threads() const;
  // Blocks until the broker serves or has failed to start. Any thread.
  Result<void> start();
  // Waits for the given time. Returns true if the stop should end early.
  using Interrupted = std::function<bool(std::chrono::milliseconds)>;
  // A clean stop. With `interrupted`, a leader may go on forwarding for forwardAfterStopMillis.
  // Idempotent. Any thread.
  void stop(const Interrupted& interrupted = {});
  // Applies the settings of `read` that can change at run time. Call it after start().
  Result<config::Reread> reread(config::BrokerConfig read);

  // After start(): the ports in use, also when the configuration said 0.
  std::uint16_t remoting_port() const;
  std::uint16_t grpc_port() const;  // 0: none
  std::uint16_t http_port() const;
  // Request codes this broker handles, ascending.
  std::vector<std::int32_t> request_codes() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace gantry::broker

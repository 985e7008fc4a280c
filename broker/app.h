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

// What a broker stands in. Both outlive it and are used from several threads.
struct BrokerEnvironment {
  // What the configuration was read from; code 25 writes changes to its file. Without one they are
  // not kept.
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
  // At a time, at most. Besides, names that are looked up take one each, and see
  // optional_threads().
  static constexpr int kThreads = 26;
  // Everything acknowledged is kept by then, whatever hangs; the next start finds it.
  static constexpr std::chrono::seconds kStopMax{120};

  explicit BrokerApp(config::BrokerConfig config, BrokerEnvironment environment = {});
  ~BrokerApp();  // stops
  BrokerApp(const BrokerApp&) = delete;
  BrokerApp& operator=(const BrokerApp&) = delete;

  // The threads for sockets and for tiered storage, which depend on the configuration.
  int optional_threads() const;
  // Blocks until the broker serves, or says what has to change. Any thread.
  Result<void> start();
  // Waits for that long. True: the stop is to be cut short.
  using Interrupted = std::function<bool(std::chrono::milliseconds)>;
  // A clean stop. With `interrupted`, a leader may go on forwarding for forwardAfterStopMillis.
  // Idempotent. Any thread.
  void stop(const Interrupted& interrupted = {});
  // After start(): takes over what can change in a running broker of a configuration that was read
  // again.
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

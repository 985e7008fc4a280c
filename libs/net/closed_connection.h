// SPDX-License-Identifier: Apache-2.0
// Stands in for a connection that has closed while one of its one-way requests was still queued.
// All output is dropped.
#pragma once

#include <string>
#include <utility>

#include "net/connection.h"
#include "runtime/loop.h"

namespace gantry::net {

class ClosedConnection final : public Connection {
 public:
  ClosedConnection(runtime::Loop& loop, ConnectionId id) : loop_(loop), id_(id) {}

  ConnectionId id() const override { return id_; }
  const HostPort& peer() const override { return unknown_; }
  const HostPort& local() const override { return unknown_; }
  bool open() const override { return false; }
  std::string& output() override { return dropped_; }
  void touch() override { dropped_.clear(); }
  std::size_t output_pending() const override { return 0; }
  void send(const protocol::Command& /*command*/) override {}
  void call(protocol::Command /*request*/, std::chrono::milliseconds /*timeout*/,
            Reply reply) override {
    loop_.post([reply = std::move(reply)]() mutable {
      reply(make_error(ErrorCode::kUnavailable, "the connection is closed"));
    });
  }
  void send_oneway(protocol::Command /*request*/) override {}
  void close(std::string_view /*reason*/) override {}

 private:
  runtime::Loop& loop_;
  const ConnectionId id_;
  const HostPort unknown_{};
  std::string dropped_;
};

}  // namespace gantry::net

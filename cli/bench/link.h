// SPDX-License-Identifier: Apache-2.0
// One connection of a load generator, as plain bytes. It is dialled on first use and again after a
// loss, and writes once per loop iteration. It needs so little memory and CPU time that thousands
// fit on one shard. Constructed on any thread; used and destroyed on its shard.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <span>
#include <string>

#include "base/result.h"
#include "net/byte_stream.h"
#include "runtime/shard.h"

namespace gantry::net {
class Dialer;
}

namespace gantry::cli {

class Link final : private runtime::IterationHook {
 public:
  // None of these runs inside a method of the link.
  class Handler {
   public:
    virtual ~Handler() = default;
    // Returns the number of bytes consumed; the rest is passed again. An error closes the
    // connection.
    virtual Result<std::size_t> on_input(std::span<char> bytes) = 0;
    // The last chance to add to this iteration's write.
    virtual void before_write(std::string& /*output*/) {}
    // The outstanding responses will not arrive.
    virtual void on_lost(const Error& error) = 0;
  };

  // The connection is lost if it is silent for `timeout` while a response is expected.
  Link(runtime::Shard& shard, Handler& handler, std::string address, net::StreamLayer layer,
       std::chrono::milliseconds timeout);
  ~Link() override;

  const std::string& address() const { return address_; }
  // The caller appends to it.
  std::string& output();
  void expect_response();
  void got_response() { --expected_; }
  void close_soon(Error error);

 private:
  // The stream's callbacks keep it alive. `link` is null once the connection is closed.
  struct Open {
    std::unique_ptr<net::ByteStream> stream;
    Link* link = nullptr;
  };

  void on_iteration_end() override;
  void dial();
  void await_input();
  void read();
  void watch();
  void close();
  void lose(const Error& error);
  Error closed(std::string_view reason) const;

  runtime::Shard& shard_;
  Handler& handler_;
  const std::string address_;
  const net::StreamLayer layer_;
  const std::chrono::milliseconds timeout_;
  std::shared_ptr<net::Dialer> dialer_;
  std::shared_ptr<Open> open_;
  std::string input_;  // input that the handler has not consumed yet
  std::string output_;
  bool awaits_room_ = false;
  int expected_ = 0;
  std::chrono::steady_clock::time_point silent_since_;
  std::unique_ptr<runtime::Timer> watch_;
  std::unique_ptr<runtime::Timer> closing_;
};

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
// Private to libs/net: a connection over one TCP socket, whose bytes come through a ByteStream.
//
// Reading: a CommandInput supplies decoded commands. The connection limits how many are handled per
// loop iteration, and pauses while its peer does not read the responses.
// Writing: touch() puts the connection on the set's list; end_iteration() sends the iteration's
// output in one call. Bytes that the kernel does not take wait until the socket is writable.
// Closing: close() only sets a flag. finish_close() closes the socket and runs the callbacks at the
// end of the iteration, so that references stay valid until then.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "net/buffer_budget.h"
#include "net/byte_stream.h"
#include "net/command_input.h"
#include "net/connection.h"
#include "net/connection_set.h"
#include "net/output_queue.h"

namespace gantry::net {

class TcpConnection final : public Connection,
                            private CommandSink,
                            private BufferHolder,
                            public std::enable_shared_from_this<TcpConnection> {
 public:
  TcpConnection(ConnectionSet& set, ConnectionId id, Transport transport, HostPort peer,
                HostPort local);

  ConnectionId id() const override { return id_; }
  const HostPort& peer() const override { return peer_; }
  const HostPort& local() const override { return local_; }
  bool open() const override { return open_; }
  std::string& output() override { return output_.text(); }
  void append_shared(const SharedBytes& block) override { output_.append(block); }
  void append_lazily(std::size_t bytes_max, Encode encode) override;
  bool can_encode_lazily() const override { return stream_->lazy_capacity() > 0; }
  void touch() override;
  std::size_t output_pending() const override { return output_.pending(); }
  void send(const protocol::Command& command) override;
  void call(protocol::Command request, std::chrono::milliseconds timeout, Reply reply) override;
  void send_oneway(protocol::Command request) override;
  void close(std::string_view reason) override;

  // For the set.
  void start();
  void end_iteration();
  void sweep();
  void expire_call(std::int32_t opaque);
  void finish_close();

 private:
  struct PendingCall {
    Reply reply;
    ConnectionSet::Deadlines::iterator deadline;
    std::uint64_t received_before;
  };
  enum class Severity { kRoutine, kLimit, kProtocol };

  void fail(Severity severity, std::string_view reason);

  // BufferHolder
  Stuck stuck(Time now) const override;
  void shrink() override;
  void drop() override;
  std::size_t output_memory() const;
  void note_buffers();

  void arm_read();
  void handle_commands(void (CommandInput::*from)(CommandSink&, ReadScratch));
  // CommandSink
  void on_received(std::size_t bytes) override;
  bool takes_command() override;
  void on_command(protocol::CommandView& command) override;
  void on_malformed(std::string_view why) override { fail(Severity::kProtocol, why); }
  void on_ended(std::string_view why) override { fail(Severity::kRoutine, why); }
  bool reading() const override { return open_ && !read_paused_; }
  bool is_open() const override { return open_; }

  void deliver_response(const protocol::CommandView& view);
  void pause_reading();

  std::int32_t take_opaque();
  void flush();
  void offer_output();
  void arm_write();

  ConnectionSet* set_;  // null once closed
  const ConnectionId id_;
  const std::unique_ptr<ByteStream> stream_;
  const std::unique_ptr<CommandInput> input_;
  const HostPort peer_;
  const HostPort local_;

  bool open_ = true;
  bool dirty_ = false;
  bool read_armed_ = false;
  bool read_paused_ = false;
  bool is_over_time_ = false;  // its last request overran the iteration budget
  bool write_waiting_ = false;
  bool write_failed_ = false;
  std::string close_reason_;

  OutputQueue output_;
  std::uint64_t received_ = 0;
  Time iteration_end_{};              // the deadline for its requests in this iteration
  std::size_t iteration_output_ = 0;  // it also yields when this much output is pending
  std::size_t cheap_commands_ = 0;    // in this loop iteration
  Time input_moved_{};                // last progress of an incomplete frame
  Time output_moved_{};               // last progress of pending output
  std::uint64_t active_tick_;
  std::uint64_t write_tick_;

  std::int32_t next_opaque_ = 0;
  std::unordered_map<std::int32_t, PendingCall> calls_;
};

}  // namespace gantry::net

// SPDX-License-Identifier: Apache-2.0
#include "net/tcp_connection.h"

#include <fmt/core.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "logging/log.h"
#include "net/socket.h"
#include "protocol/codes.h"

namespace gantry::net {
namespace {

constexpr Logger kLog("net");

// Limits a connection's responses per loop iteration; lower while the peer has unread responses.
constexpr std::size_t kResponseBytesPerIteration = 1U << 20,
                      kResponseBytesPerIterationIfFull = 64U << 10;

// A process that gets little CPU time would otherwise pay a whole loop iteration for each request.
constexpr std::size_t kCheapCommandsPerClockRead = 32;

bool is_cheap(const protocol::CommandView& command) {
  constexpr std::size_t kBodyBytesMax = 4096;
  using enum protocol::RequestCode;
  const auto is = [&](protocol::RequestCode code) {
    return command.code == protocol::to_int(code);
  };
  return (is(kSendMessageV2) || is(kSendMessage) || is(kAckMessage) || is(kUpdateConsumerOffset)) &&
         command.body.size() + command.run.size() <= kBodyBytesMax;
}

}  // namespace

TcpConnection::TcpConnection(ConnectionSet& set, ConnectionId id, Transport transport,
                             HostPort peer, HostPort local)
    : set_(&set),
      id_(id),
      stream_(std::move(transport.stream)),
      input_(std::move(transport.input)),
      peer_(std::move(peer)),
      local_(std::move(local)),
      active_tick_(set.tick()),
      write_tick_(set.tick()) {}

void TcpConnection::start() {
  set_->handler().on_open(*this);
  arm_read();
}

// ---- closing

void TcpConnection::close(std::string_view reason) { fail(Severity::kRoutine, reason); }

void TcpConnection::fail(Severity severity, std::string_view reason) {
  if (!open_) return;
  open_ = false;
  close_reason_ = reason;
  if (severity == Severity::kRoutine) {
    kLog.debug("connection closed peer={} id={} reason=\"{}\"", peer_.text(), id_, reason);
  } else {
    kLog.warn(set_->warn_rate(), "connection closed peer={} id={} reason=\"{}\"", peer_.text(), id_,
              reason);
    if (severity == Severity::kProtocol) ++set_->stats().protocol_errors;
  }
  touch();
}

void TcpConnection::finish_close() {
  if (set_ == nullptr) return;
  const auto keep = shared_from_this();
  const auto set = set_->weak_from_this().lock();  // null only while the set is being destroyed
  if (!write_failed_ && output_pending() > 0) offer_output();
  stream_->close();
  ConnectionHandler& handler = set_->handler();
  set_->remove(id_);
  auto calls = std::move(calls_);
  calls_.clear();
  for (auto& [opaque, call] : calls) set_->remove_deadline(call.deadline);
  handler.on_close(*this);
  // After the handler, because a reply may destroy it.
  for (auto& [opaque, call] : calls) {
    call.reply(make_error(ErrorCode::kUnavailable,
                          fmt::format("connection to {} closed: {}", peer_.text(), close_reason_)));
  }
  input_->reset();
  output_.reset();
  note_buffers();
  set_ = nullptr;
}

void TcpConnection::sweep() {
  if (!open_) return;
  const std::uint64_t now = set_->tick();
  const ConnectionLimits& limits = set_->limits();
  if (set_->idle_ticks() > 0 && now - active_tick_ >= set_->idle_ticks()) {
    fail(Severity::kRoutine, fmt::format("idle for {} ms", limits.idle_max.count()));
    return;
  }
  if (write_waiting_ && set_->stall_ticks() > 0 && now - write_tick_ >= set_->stall_ticks()) {
    fail(Severity::kLimit, fmt::format("the peer has read nothing for {} ms, {} bytes are pending",
                                       limits.output_stall_max.count(), output_pending()));
    return;
  }
  if (output_pending() == 0 && now - active_tick_ > 1) output_.reset();
}

// ---- memory

std::size_t TcpConnection::output_memory() const {
  const std::size_t own = output_.memory();
  if (!write_waiting_ || output_pending() == 0) return own;
  // The kernel's send buffer is full, and so is the socket thread's, if there is one. Count them.
  return own + (set_->limits().threads == nullptr ? 1 : 2) * kUnsentBytesMax;
}

void TcpConnection::note_buffers() {
  if (BufferBudget* const buffers = set_->limits().buffers) {
    buffers->note(*this, input_->memory() + output_memory());
  }
}

BufferHolder::Stuck TcpConnection::stuck(Time now) const {
  Stuck result{.bytes = input_->memory() + output_memory()};
  if (input_->memory() > 0) result.time = now - input_moved_;
  if (write_waiting_) result.time = std::max(result.time, now - output_moved_);
  return result;
}

void TcpConnection::shrink() {
  if (output_pending() == 0) output_.reset();
  note_buffers();
}

void TcpConnection::drop() {
  input_->reset();
  output_.reset();
  write_failed_ = true;  // the peer gets none of the discarded output
  // Also discard the kernel's buffer, which it would keep retransmitting for minutes.
  stream_->abandon();
  note_buffers();
  fail(Severity::kRoutine, "closed to free buffer memory");
}

// ---- reading

void TcpConnection::arm_read() {
  if (!open_ || read_armed_ || read_paused_) return;
  read_armed_ = true;
  stream_->when_readable([self = shared_from_this()] {
    self->read_armed_ = false;
    self->handle_commands(&CommandInput::read);
  });
}

void TcpConnection::handle_commands(void (CommandInput::*from)(CommandSink&, ReadScratch)) {
  if (!reading()) return;
  const auto keep = set_->shared_from_this();
  input_moved_ = Time::clock::now();  // a handler may make the budget look for stuck connections
  iteration_end_ = keep->iteration_budget().begin(input_moved_);
  cheap_commands_ = 0;
  iteration_output_ = output_pending() + (write_waiting_ ? kResponseBytesPerIterationIfFull
                                                         : kResponseBytesPerIteration);
  (*input_.*from)(*this, keep->read_scratch());
  keep->iteration_budget().end();
  if (set_ == nullptr) return;  // a callback destroyed the server
  if (input_->memory() > 0) input_moved_ = Time::clock::now();
  note_buffers();
  arm_read();  // after a full read, the rest is read in a later loop iteration
}

void TcpConnection::on_received(std::size_t bytes) {
  received_ += bytes;
  set_->stats().bytes_in += bytes;
  active_tick_ = set_->tick();
}

bool TcpConnection::takes_command() {
  if (reading() && output_pending() > set_->limits().output_pause_bytes) pause_reading();
  return reading();
}

void TcpConnection::on_command(protocol::CommandView& command) {
  ++set_->stats().frames_in;
  const bool reads_clock =
      !is_cheap(command) || ++cheap_commands_ % kCheapCommandsPerClockRead == 0;
  if (command.is_response()) {
    deliver_response(command);
  } else {
    set_->handler().on_request(*this, command);
  }
  is_over_time_ = reads_clock && Time::clock::now() >= iteration_end_;
  if (open_ && (output_pending() >= iteration_output_ || is_over_time_)) {
    read_paused_ = true;
    touch();  // end_iteration() schedules the remaining work
  }
}

void TcpConnection::pause_reading() {
  read_paused_ = true;
  kLog.debug("reading paused, the peer does not read its responses peer={} id={} output_bytes={}",
             peer_.text(), id_, output_pending());
}

// ---- calls

void TcpConnection::call(protocol::Command request, std::chrono::milliseconds timeout,
                         Reply reply) {
  if (!open_) {
    if (set_ == nullptr) return;
    set_->shard().post([reply = std::move(reply), peer = peer_.text()]() mutable {
      reply(make_error(ErrorCode::kUnavailable, fmt::format("connection to {} is closed", peer)));
    });
    return;
  }
  request.opaque = take_opaque();
  request.flag &= ~(protocol::kFlagResponse | protocol::kFlagOneway);
  const auto deadline = set_->add_deadline(std::chrono::steady_clock::now() + timeout,
                                           {.connection = id_, .opaque = request.opaque});
  calls_.emplace(request.opaque, PendingCall{std::move(reply), deadline, received_});
  send(request);
}

std::int32_t TcpConnection::take_opaque() {
  std::int32_t taken = 0;
  do {
    taken = next_opaque_;
    next_opaque_ = taken == std::numeric_limits<std::int32_t>::max() ? 0 : taken + 1;
  } while (calls_.contains(taken));
  return taken;
}

void TcpConnection::deliver_response(const protocol::CommandView& view) {
  const auto found = calls_.find(view.opaque);
  if (found == calls_.end()) {
    kLog.debug("response without a request, or too late peer={} opaque={} code={}", peer_.text(),
               view.opaque, view.code);
    return;
  }
  Reply reply = std::move(found->second.reply);
  set_->remove_deadline(found->second.deadline);
  calls_.erase(found);
  reply(protocol::to_command(view));
}

void TcpConnection::expire_call(std::int32_t opaque) {
  const auto found = calls_.find(opaque);
  if (found == calls_.end()) return;
  Reply reply = std::move(found->second.reply);
  const bool silent = found->second.received_before == received_;
  set_->remove_deadline(found->second.deadline);
  calls_.erase(found);
  if (silent && set_->limits().close_when_silent) {
    stream_->abandon();  // or the kernel would deliver the requests when a partition heals
    fail(Severity::kRoutine, "no response in time and no byte received since the request");
  }
  reply(make_error(ErrorCode::kTimeout, fmt::format("no response from {} in time", peer_.text())));
}

void TcpConnection::send_oneway(protocol::Command request) {
  request.opaque = take_opaque();
  request.flag = (request.flag & ~protocol::kFlagResponse) | protocol::kFlagOneway;
  send(request);
}

// ---- writing

void TcpConnection::send(const protocol::Command& command) {
  if (!open_) return;
  protocol::encode(command, output_.text());
  touch();
}

void TcpConnection::append_lazily(std::size_t bytes_max, Encode encode) {
  if (!open_) return;
  if (output_pending() + bytes_max < stream_->lazy_capacity()) {
    if (output_pending() > 0) offer_output();  // earlier output goes first
    if (output_pending() == 0) {
      active_tick_ = set_->tick();
      return stream_->write_lazily(bytes_max, std::move(encode));
    }
  }
  encode(output_.text());
}

void TcpConnection::touch() {
  if (set_ == nullptr) return;
  note_buffers();
  if (dirty_) return;
  dirty_ = true;
  set_->mark_dirty(shared_from_this());
}

void TcpConnection::end_iteration() {
  dirty_ = false;
  if (set_ == nullptr) return;
  if (open_) {
    flush();
    note_buffers();
  } else {
    finish_close();
  }
}

void TcpConnection::flush() {
  if (output_pending() > 0 && !write_waiting_) {
    offer_output();
    if (write_failed_) return;
    if (output_pending() > 0) arm_write();
  }
  const ConnectionLimits& limits = set_->limits();
  if (output_pending() > limits.output_max_bytes) {
    fail(Severity::kLimit, fmt::format("{} bytes wait for the peer, at most {} are allowed",
                                       output_pending(), limits.output_max_bytes));
    return;
  }
  if (read_paused_ && output_pending() <= limits.output_pause_bytes / 2) {
    read_paused_ = false;
    auto go_on = [self = shared_from_this()] { self->handle_commands(&CommandInput::again); };
    is_over_time_ ? set_->deferred_work().add(std::move(go_on))
                  : set_->shard().post(std::move(go_on));
  }
}

void TcpConnection::offer_output() {
  const auto [taken, failure] = output_.write_to(*stream_);
  if (!failure.empty()) {
    write_failed_ = true;
    fail(Severity::kRoutine, failure);
    return;
  }
  if (taken > 0) {
    set_->stats().bytes_out += taken;
    active_tick_ = write_tick_ = set_->tick();
  }
}

void TcpConnection::arm_write() {
  write_waiting_ = true;
  write_tick_ = set_->tick();
  output_moved_ = Time::clock::now();
  stream_->when_writable([self = shared_from_this()] {
    self->write_waiting_ = false;
    if (self->open_) self->touch();
  });
}

}  // namespace gantry::net

// SPDX-License-Identifier: Apache-2.0
#include "cli/bench/link.h"

#include <fmt/core.h>

#include <utility>
#include <vector>

#include "net/dialer.h"
#include "net/socket_stream.h"

namespace gantry::cli {

Link::Link(runtime::Shard& shard, Handler& handler, std::string address, net::StreamLayer layer,
           std::chrono::milliseconds timeout)
    : IterationHook(Phase::kNet),
      shard_(shard),
      handler_(handler),
      address_(std::move(address)),
      layer_(std::move(layer)),
      timeout_(timeout) {}

Link::~Link() { close(); }

std::string& Link::output() {
  if (open_) {
    shard_.schedule(*this);
  } else if (!dialer_ && !closing_) {
    dial();
  }
  return output_;
}

void Link::dial() {
  const auto target = net::parse_host_port(address_);
  if (!target) return close_soon(target.error());
  dialer_ = net::Dialer::dial(shard_, *target, timeout_, [this](Result<net::TcpSocket> socket) {
    const auto dialer = std::exchange(dialer_, nullptr);
    if (!socket) return lose(socket.error());
    if (const auto names = net::prepare_socket(*socket); !names) return lose(names.error());
    open_ = std::make_shared<Open>(net::make_stream(shard_, std::move(*socket), layer_), this);
    await_input();
    shard_.schedule(*this);
  });
}

void Link::on_iteration_end() {
  handler_.before_write(output_);
  if (output_.empty() || awaits_room_) return;
  const std::string_view piece = output_;
  const auto [bytes, failure] = open_->stream->write({&piece, 1});
  if (!failure.empty()) return lose(closed(failure));
  output_.erase(0, bytes);
  if (output_.empty()) return;
  awaits_room_ = true;
  open_->stream->when_writable([open = open_] {
    if (open->link == nullptr) return;
    open->link->awaits_room_ = false;
    open->link->shard_.schedule(*open->link);
  });
}

void Link::await_input() {
  open_->stream->when_readable([open = open_] {
    if (open->link != nullptr) open->link->read();
  });
}

void Link::read() {
  constexpr std::size_t kReadBytes = 64U << 10;
  thread_local std::vector<char> scratch(kReadBytes);
  const auto [bytes, failure] = open_->stream->read(scratch);
  if (!failure.empty()) return lose(closed(failure));
  if (bytes > 0) {
    silent_since_ = std::chrono::steady_clock::now();
    input_.append(scratch.data(), bytes);
    const auto used = handler_.on_input(input_);
    if (!used) return lose(closed(used.error().message));
    input_.erase(0, *used);
  }
  await_input();
}

void Link::expect_response() {
  if (expected_++ == 0) silent_since_ = std::chrono::steady_clock::now();
  if (!watch_) watch();
}

void Link::watch() {
  watch_ = shard_.at(silent_since_ + timeout_, [this] {
    if (expected_ == 0) return watch_.reset();
    if (std::chrono::steady_clock::now() < silent_since_ + timeout_) return watch();
    lose({ErrorCode::kTimeout, fmt::format("no response from {} in time", address_)});
  });
}

void Link::close_soon(Error error) {
  closing_ = shard_.after({}, [this, error = std::move(error)] { lose(Error(error)); });
}

void Link::close() {
  if (dialer_) std::exchange(dialer_, nullptr)->cancel();
  if (const auto open = std::exchange(open_, nullptr)) {
    shard_.unschedule(*this);
    open->link = nullptr;
    open->stream->close();
  }
}

void Link::lose(const Error& error) {
  close();
  input_.clear();
  output_.clear();
  awaits_room_ = false;
  expected_ = 0;
  watch_.reset();
  closing_.reset();
  handler_.on_lost(error);
}

Error Link::closed(std::string_view reason) const {
  return {ErrorCode::kUnavailable, fmt::format("connection to {} closed: {}", address_, reason)};
}

}  // namespace gantry::cli

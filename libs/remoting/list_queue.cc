// SPDX-License-Identifier: Apache-2.0
#include "remoting/list_queue.h"

#include <chrono>
#include <utility>

namespace gantry::remoting {
namespace {

constexpr std::int64_t kLongListUs = 2000;
constexpr std::size_t kWaitingBytesMax = 4U << 20;
constexpr std::size_t kEntryBytes = 256, kFieldBytes = 64;

}  // namespace

void ListQueue::take(Exchange& exchange, Serve serve) {
  if (!is_paused_) {
    const std::int64_t began_us = hooks_.clock.steady_us();
    serve(exchange);
    pause_if_long(began_us);
    return;
  }
  const protocol::CommandView& request = exchange.request();
  const net::ConnectionId id = exchange.connection().id();
  const std::size_t bytes = kEntryBytes + kFieldBytes * request.ext.all().size() +
                            request.header_text_bytes() + request.body.size();
  // The second half of the memory budget is for connections that have nothing waiting.
  if (bytes_ + bytes > (waiting_.contains(id) ? kWaitingBytesMax / 2 : kWaitingBytesMax)) {
    return exchange.reply(protocol::ResponseCode::kSystemBusy, Cause::kBusy,
                          "too many list requests are queued");
  }
  bytes_ += bytes;
  auto& of_connection = waiting_[id];
  if (of_connection.empty()) turns_.push_back(id);
  of_connection.push_back({exchange.late(), exchange.side_port(), protocol::to_command(request),
                           bytes, std::move(serve)});
}

bool ListQueue::pause_if_long(std::int64_t began_us) {
  const std::int64_t took_us = hooks_.clock.steady_us() - began_us;
  is_paused_ = took_us >= kLongListUs;
  if (is_paused_)
    pause_ = loop_.after(std::chrono::milliseconds(took_us / 1000), [this] { serve_waiting(); });
  return is_paused_;
}

void ListQueue::serve_waiting() {
  const std::int64_t began_us = hooks_.clock.steady_us();
  while (!pause_if_long(began_us) && !turns_.empty()) serve_one(take_next());
}

ListQueue::Waiting ListQueue::take_next() {
  const auto of_connection = waiting_.find(turns_.front());
  turns_.pop_front();
  Waiting next = std::move(of_connection->second.front());
  of_connection->second.pop_front();
  bytes_ -= next.bytes;
  if (of_connection->second.empty()) {
    waiting_.erase(of_connection);
  } else {
    turns_.push_back(of_connection->first);
  }
  return next;
}

void ListQueue::serve_one(const Waiting& waiting) {
  net::Connection* const connection = waiting.late.connection();
  if (connection == nullptr) return;
  const protocol::CommandView request = protocol::to_view(waiting.request);
  Exchange exchange(hooks_, *connection, request, waiting.side_port);
  waiting.serve(exchange);
}

}  // namespace gantry::remoting

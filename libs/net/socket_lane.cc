// SPDX-License-Identifier: Apache-2.0
#include "net/socket_lane.h"

#include <utility>

namespace gantry::net {

SocketLane::SocketLane(runtime::Shard& shard, const std::string& name)
    : IterationHook(Phase::kSockets),
      shard_(shard),
      thread_(name),
      worker_(thread_, spare_news_,
              [this, owner = lifetime_.watch()](std::unique_ptr<SocketNews> news) {
                shard_.post(owner.guard([this, news = std::move(news)]() mutable {
                  read_news(*news);
                  spare_news_.give(std::move(news));
                }));
              }) {
  thread_.start();
}

SocketLane::~SocketLane() {
  lifetime_.end();
  shard_.unschedule(*this);
  send_orders();  // closes the last sockets
  thread_.stop();
  thread_.join();
}

std::unique_ptr<CrossThreadStream> SocketLane::take(TcpSocket socket, const StreamLayer& layer,
                                                    Delivers delivers,
                                                    std::unique_ptr<RequestDecoder> decoder) {
  const StreamId id = ++last_id_;
  SystemError error;
  const Tcp protocol = socket.local_endpoint(error).protocol();
  const int descriptor = socket.release(error);
  // Posted at once, to arrive before the socket's first order at the end of the loop iteration.
  thread_.post(
      [this, id, protocol, descriptor, layer, delivers, decoder = std::move(decoder)]() mutable {
        worker_.take(id, protocol, descriptor, layer, delivers, std::move(decoder));
      });
  auto stream = std::make_unique<CrossThreadStream>(*this, id);
  streams_.emplace(id, stream.get());
  return stream;
}

SocketOrders& SocketLane::next_orders() {
  if (orders_ == nullptr) {
    orders_ = spare_orders_.take();
    shard_.schedule(*this);
  }
  return *orders_;
}

void SocketLane::order(const SocketOrders::Order& order) { next_orders().orders.push_back(order); }

void SocketLane::write(StreamId stream, std::string_view bytes, const SharedBytes* owner) {
  SocketOrders& batch = next_orders();
  batch.orders.push_back({stream, SocketOrders::Kind::kWrite, bytes.size()});
  if (owner == nullptr) {
    batch.bytes.append(bytes);
  } else {
    batch.orders.back().shared = bytes.data();
    batch.owners.push_back(*owner);
  }
}

void SocketLane::write_lazily(StreamId stream, std::size_t bytes_max, Encode encode) {
  SocketOrders& batch = next_orders();
  batch.orders.push_back(
      {.stream = stream, .kind = SocketOrders::Kind::kWrite, .size = bytes_max, .is_lazy = true});
  batch.encoders.push_back(std::move(encode));
}

void SocketLane::run(runtime::Loop::Task work, runtime::Loop::Task done) {
  jobs_.push_back({std::move(work), std::move(done)});
  next_orders().jobs.push_back(&jobs_.back().work);
}

void SocketLane::send_orders() {
  if (orders_ == nullptr) return;
  thread_.post([this, orders = std::exchange(orders_, nullptr)]() mutable {
    worker_.follow(*orders);
    spare_orders_.give(std::move(orders));
  });
}

void SocketLane::read_news(const SocketNews& news) {
  for (std::size_t i = 0; i < news.finished_jobs; ++i) {
    jobs_.front().done();
    jobs_.pop_front();
  }
  std::string_view bytes = news.bytes;
  for (const SocketNews::Answer& answer : news.answers) {
    const std::string_view arrived = bytes.substr(0, answer.size);
    bytes.remove_prefix(answer.size);
    const auto found = streams_.find(answer.stream);
    if (found != streams_.end()) found->second->on_answer(answer, arrived);
  }
  if (news.weight > 0) next_orders().taken += news.weight;
}

}  // namespace gantry::net

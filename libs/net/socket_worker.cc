// SPDX-License-Identifier: Apache-2.0
#include "net/socket_worker.h"

#include <algorithm>
#include <cassert>
#include <span>
#include <utility>

#include "net/command_reader.h"
#include "net/packed_command.h"
#include "net/socket_stream.h"

namespace gantry::net {
namespace {

constexpr std::size_t kReadBytesMax = 64U << 10;  // per read from one socket
// The read buffer for commands. A frame that arrives whole saves one copy.
constexpr std::size_t kScratchBytes = 256U << 10;
// A batch of this size is sent at once, so the shard works on it while other sockets are read.
constexpr std::size_t kFullNewsBytes = 128U << 10;
constexpr std::size_t kUntakenBytesMax = 4U << 20;

// Packs the commands that one read has decoded, and describes them in the Answer.
class Packer final : public CommandSink {
 public:
  Packer(std::string& packed, SocketNews::Answer& answer) : packed_(packed), answer_(answer) {}

  void on_received(std::size_t bytes) override { answer_.decoding.received += bytes; }
  bool takes_command() override { return is_open(); }
  void on_command(protocol::CommandView& command) override {
    const std::size_t before = packed_.size();
    pack(command, packed_);
    answer_.size += packed_.size() - before;
  }
  void on_malformed(std::string_view why) override {
    answer_.decoding.is_malformed = true;
    on_ended(why);
  }
  void on_ended(std::string_view why) override { answer_.failure = why; }
  bool reading() const override { return is_open(); }
  bool is_open() const override { return answer_.failure.empty(); }

 private:
  std::string& packed_;
  SocketNews::Answer& answer_;
};

}  // namespace

struct SocketWorker::Socket {
  Socket(StreamId i, std::unique_ptr<ByteStream> s) : id(i), stream(std::move(s)) {}

  std::size_t pending() const { return unsent.size() - sent; }

  const StreamId id;
  const std::unique_ptr<ByteStream> stream;
  std::unique_ptr<CommandReader> commands;  // with Delivers::kCommands
  std::string unsent;                       // output; the bytes from `sent` on are not written yet
  std::size_t sent = 0;
  std::uint64_t written = 0;
  std::string write_failure;
  bool waits_to_write = false;
  bool room_wanted = false;
  bool open = true;
};

SocketWorker::SocketWorker(runtime::Shard& thread, SpareBatches<SocketNews>& spare, Tell tell)
    : IterationHook(Phase::kSockets),
      thread_(thread),
      spare_(spare),
      tell_(std::move(tell)),
      buffer_(std::make_unique_for_overwrite<char[]>(kScratchBytes)),
      news_(spare_.take()) {}

SocketWorker::~SocketWorker() { thread_.unschedule(*this); }

void SocketWorker::take(StreamId id, const Tcp& protocol, int descriptor, const StreamLayer& layer,
                        Delivers delivers, std::unique_ptr<RequestDecoder> decoder) {
  auto socket = assign_socket(thread_, protocol, descriptor);
  if (!socket) return answer({.stream = id, .failure = socket.error().message});
  auto taken = std::make_shared<Socket>(id, make_stream(thread_, *std::move(socket), layer));
  if (delivers == Delivers::kCommands) {
    taken->commands =
        std::make_unique<CommandReader>(*taken->stream, kReadBytesMax, std::move(decoder));
  }
  sockets_.emplace(id, std::move(taken));
}

// Runs the batch's encoders, and replaces the size limit of each lazy write with its real size.
void SocketWorker::encode(SocketOrders& batch) {
  if (encoded_.capacity() > 4 * kScratchBytes) std::string().swap(encoded_);
  encoded_.clear();
  auto encoder = batch.encoders.begin();
  for (SocketOrders::Order& order : batch.orders) {
    if (!order.is_lazy) continue;
    const std::size_t before = encoded_.size();
    (*encoder++)(encoded_);
    const std::size_t limit = std::exchange(order.size, encoded_.size() - before);
    assert(order.size <= limit);
    // The shard counts the whole limit as unsent, so report the unused part as written.
    if (const auto socket = sockets_.find(order.stream); socket != sockets_.end())
      socket->second->written += limit - order.size;
  }
}

void SocketWorker::follow(SocketOrders& batch) {
  untaken_ -= batch.taken;
  // Waiting sockets go first, or those just served would use up the budget again.
  while (!backpressured_.empty() && untaken_ < kUntakenBytesMax) {
    const SocketPtr next = std::move(backpressured_.front());
    backpressured_.pop_front();
    read(next);
  }
  encode(batch);
  std::string_view copied = batch.bytes, encoded = encoded_;
  for (auto order = batch.orders.begin(); order != batch.orders.end(); ++order) {
    if (order->kind == SocketOrders::Kind::kWrite) {
      std::string_view& bytes = order->is_lazy ? encoded : copied;
      pieces_.emplace_back(order->shared != nullptr ? order->shared : bytes.data(), order->size);
      if (order->size == 0) pieces_.pop_back();
      if (order->shared == nullptr) bytes.remove_prefix(order->size);
      // Consecutive pieces for one socket go into one system call.
      const auto next = std::next(order);
      if (next != batch.orders.end() && next->stream == order->stream && next->kind == order->kind)
        continue;
    }
    const auto found = sockets_.find(order->stream);  // missing if take() failed
    if (found != sockets_.end()) follow(SocketPtr(found->second), order->kind);
    pieces_.clear();
  }
  for (runtime::Loop::Task* const job : batch.jobs) (*job)();
  news_->finished_jobs += batch.jobs.size();
  if (!batch.jobs.empty()) thread_.schedule(*this);
}

void SocketWorker::follow(const SocketPtr& socket, SocketOrders::Kind order) {
  switch (order) {
    case SocketOrders::Kind::kRead:
      return read(socket);
    case SocketOrders::Kind::kWrite:
      return write(socket, pieces_);
    case SocketOrders::Kind::kRoom:
      socket->room_wanted = true;
      return tell_room(*socket);
    case SocketOrders::Kind::kAbandon:
      socket->unsent.clear();
      socket->sent = 0;
      return socket->stream->abandon();
    case SocketOrders::Kind::kClose:
      if (socket->pending() > 0) offer_unsent(*socket);
      socket->open = false;
      socket->commands.reset();
      socket->stream->close();
      sockets_.erase(socket->id);
      return;
  }
}

void SocketWorker::read(const SocketPtr& socket) {
  if (!socket->open) return;
  if (untaken_ >= kUntakenBytesMax) {
    backpressured_.push_back(socket);
    return;
  }
  const bool answered = socket->commands ? read_commands(*socket) : read_bytes(*socket);
  if (!answered) socket->stream->when_readable([this, socket] { read(socket); });
}

bool SocketWorker::read_bytes(Socket& socket) {
  const auto [got, failure] = socket.stream->read({buffer_.get(), kReadBytesMax});
  if (got == 0 && failure.empty()) return false;
  news_->bytes.append(buffer_.get(), got);
  answer({.stream = socket.id,
          .size = got,
          .written = socket.written,
          .failure = std::string(failure)});
  return true;
}

// Also reports partial frames, because the shard tracks the idle time and the memory budget.
bool SocketWorker::read_commands(Socket& socket) {
  SocketNews::Answer found{.stream = socket.id, .written = socket.written, .failure = {}};
  Packer packer(news_->bytes, found);
  const std::size_t held_before = socket.commands->memory();
  socket.commands->read(packer, {{buffer_.get(), kScratchBytes}, view_});
  found.decoding.held = socket.commands->memory();
  const std::size_t grown = std::max(found.decoding.held, held_before) - held_before;
  if (found.decoding.received == 0 && grown == 0 && found.failure.empty()) return false;
  answer(std::move(found), grown);
  return true;
}

void SocketWorker::write(const SocketPtr& socket, std::span<const std::string_view> pieces) {
  if (pieces.empty()) return;
  std::size_t taken = socket->pending() == 0 ? offer(*socket, pieces) : 0;
  if (!socket->write_failure.empty()) return;
  // Drop the sent bytes first, or the buffer would grow forever for a peer that always lags.
  socket->unsent.erase(0, std::exchange(socket->sent, 0));
  // Copy the rest, because a reference would keep a large block alive outside the memory budget.
  for (const std::string_view piece : pieces) {
    const std::size_t skipped = std::min(taken, piece.size());
    taken -= skipped;
    socket->unsent.append(piece.substr(skipped));
  }
  assert(socket->unsent.size() <= kUnsentBytesMax);
  if (socket->pending() > 0) write_on(socket);
}

// Returns the number of bytes written.
std::size_t SocketWorker::offer(Socket& socket, std::span<const std::string_view> pieces) {
  if (!socket.write_failure.empty()) return 0;
  const auto [taken, failure] = socket.stream->write(pieces);
  socket.written += taken;
  if (!failure.empty()) {
    socket.write_failure = failure;
    socket.room_wanted = true;  // report the failure even without a kRoom order
    tell_room(socket);
  }
  return taken;
}

void SocketWorker::offer_unsent(Socket& socket) {
  const std::string_view rest = std::string_view(socket.unsent).substr(socket.sent);
  socket.sent += offer(socket, {&rest, 1});
}

// Continues writing when the socket becomes writable.
void SocketWorker::write_on(const SocketPtr& socket) {
  if (std::exchange(socket->waits_to_write, true)) return;
  socket->stream->when_writable([this, socket] {
    socket->waits_to_write = false;
    if (!socket->open) return;
    offer_unsent(*socket);
    if (!socket->write_failure.empty()) return;
    if (socket->pending() > 0) {
      write_on(socket);
    } else {
      std::string().swap(socket->unsent);
      socket->sent = 0;
    }
    tell_room(*socket);
  });
}

void SocketWorker::tell_room(Socket& socket) {
  const bool has_capacity =
      socket.pending() <= kUnsentBytesMax / 2 || !socket.write_failure.empty();
  if (!has_capacity || !std::exchange(socket.room_wanted, false)) return;
  answer({.stream = socket.id,
          .to = SocketOrders::Kind::kRoom,
          .written = socket.written,
          .failure = socket.write_failure});
}

// The Answer's bytes are already in news_. `grown` is the memory that the read added.
void SocketWorker::answer(SocketNews::Answer answer, std::size_t grown) {
  if (news_->answers.empty()) thread_.schedule(*this);
  news_->weight += answer.size + grown;
  untaken_ += answer.size + grown;
  news_->answers.push_back(std::move(answer));
  if (news_->bytes.size() < kFullNewsBytes) return;
  thread_.unschedule(*this);
  on_iteration_end();
}

void SocketWorker::on_iteration_end() { tell_(std::exchange(news_, spare_.take())); }

}  // namespace gantry::net

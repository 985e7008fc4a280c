// SPDX-License-Identifier: Apache-2.0
// HTTP/2 frames and gRPC messages from a client that does anything. Every call that has begun must
// end once, and the budget must be empty afterwards.
#include <fuzzer/FuzzedDataProvider.h>

#include <cstdlib>

#include "grpc_server/grpc_server.h"
#include "logging/log.h"
#include "runtime/iteration_hooks.h"

namespace gantry {
namespace {

using namespace std::string_literals;

// The input says when a turn ends and when time passes.
struct StillLoop final : runtime::Loop {
  void post(Task task) override { posted = std::move(task); }
  bool on_shard() const override { return true; }
  std::unique_ptr<runtime::Timer> after(std::chrono::milliseconds, Task) override { std::abort(); }
  std::unique_ptr<runtime::Timer> every(std::chrono::milliseconds, Task task) override {
    tick = std::move(task);
    return nullptr;
  }
  void schedule(runtime::IterationHook& hook) override { hooks.add(hook); }
  void unschedule(runtime::IterationHook& hook) override { hooks.remove(hook); }
  std::unique_ptr<runtime::TaskRunner> make_worker(const std::string&) override { std::abort(); }

  runtime::IterationHooks hooks;
  Task tick, posted;
};

struct Client {
  std::string sent = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"s;
  std::size_t room = 0;
  net::ByteStream::Ready readable, writable;

  void send(char type, char flags, char stream, const std::string& payload) {
    sent += {0, 0, static_cast<char>(payload.size()), type, flags, 0, 0, 0, stream};
    sent += payload;
  }
};

struct Wire final : net::ByteStream {
  explicit Wire(Client& other) : client(other) {}
  Moved read(std::span<char> room) override {
    const std::size_t size = client.sent.copy(room.data(), room.size());
    client.sent.erase(0, size);
    return {.bytes = size};
  }
  Moved write(std::span<const std::string_view> pieces) override {
    const std::size_t size = std::min(pieces.front().size(), client.room);
    client.room -= size;
    return {.bytes = size};
  }
  void when_readable(Ready ready) override { client.readable = std::move(ready); }
  void when_writable(Ready ready) override { client.writable = std::move(ready); }
  void close() override {}
  void abandon() override {}

  Client& client;
};

void step(FuzzedDataProvider& input, Client& client, StillLoop& loop) {
  const auto small = [&](int max) {
    return static_cast<char>(input.ConsumeIntegralInRange(0, max));
  };
  const auto stream = static_cast<char>(2 * small(8) + 1);
  switch (small(6)) {
    case 0:
      return client.send(1, static_cast<char>(4 | small(1)), stream,
                         "\x83\x86\x84\1\1h");  // POST /
    case 1:
      return client.send(0, small(1), stream,
                         "\0\0\0\0"s + small(9) + input.ConsumeRandomLengthString(20));
    case 2:
      return client.send(small(9), small(63), small(17), input.ConsumeRandomLengthString(100));
    case 3:
      if (auto ready = std::exchange(client.readable, nullptr)) ready();
      return;
    case 4:
      client.room = input.ConsumeIntegral<std::uint16_t>();
      if (auto ready = std::exchange(client.writable, nullptr)) ready();
      return;
    case 5:
      return loop.tick();
    default:
      if (auto task = std::exchange(loop.posted, nullptr)) task();
      if (loop.hooks.run()) std::abort();  // the server keeps scheduling itself
  }
}

void run(FuzzedDataProvider input) {
  logging::set_level(logging::Level::kOff);
  Client client;
  StillLoop loop;
  net::BufferBudget budget(input.ConsumeIntegralInRange<std::size_t>(10'000, 500'000));
  int open = 0;
  const auto serve = [&](const std::shared_ptr<grpc_server::GrpcStream>& call) {
    ++open;
    call->on_end = [&open, call](bool) {
      --open;
      call->write("too late");
    };
    call->on_last_message = [call] { call->finish(); };
    call->on_message = [call](std::string_view message) {
      call->write(std::string(message.size() * 5000, 'x'));
      if (grpc_server::parse_timeout_ms(message))
        call->finish(grpc_server::GrpcStatus::kInternal, message);
    };
  };
  {
    grpc_server::GrpcServer server(
        loop, {.message_bytes_max = 50, .streams_max = 5, .buffers = &budget}, serve);
    server.adopt(std::make_unique<Wire>(client), {});
    while (input.remaining_bytes() > 0) step(input, client, loop);
  }
  if (open != 0 || budget.bytes() != 0) std::abort();
}

}  // namespace
}  // namespace gantry

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gantry::run({data, size});
  return 0;
}

// SPDX-License-Identifier: Apache-2.0
// The edges of a TLS handshake. Two members, or a client and a server, write at once. The input
// decides whose turn it is, how many bytes the wire moves, and where it damages one. Whatever
// arrives must be what was sent, and over an undamaged wire all of it must arrive, although an end
// reads only when it is told to.
#include <fuzzer/FuzzedDataProvider.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <utility>

#include "logging/log.h"
#include "secrets/secret_text.h"
#include "sim/sim_loop.h"
#include "sim/world.h"
#include "tls/authority.h"
#include "tls/layers.h"

namespace gantry {
namespace {

class Wire final : public net::ByteStream {
 public:
  Wire(std::string& in, std::string& out, std::size_t& allowance)
      : in_(in), out_(out), allowance_(allowance) {}

  Moved read(std::span<char> room) override {
    const std::size_t size = in_.copy(room.data(), std::min(room.size(), allowance_));
    in_.erase(0, size);
    allowance_ -= size;
    return {.bytes = size};
  }
  Moved write(std::span<const std::string_view> pieces) override {
    const std::string_view taken = pieces.front().substr(0, allowance_);
    out_ += taken;
    allowance_ -= taken.size();
    return {.bytes = taken.size()};
  }
  void when_readable(Ready ready) override { readable_ = std::move(ready); }
  void when_writable(Ready ready) override { writable_ = std::move(ready); }
  void close() override {}
  void abandon() override {}

  void tell_reader() {
    if (readable_ && !in_.empty()) std::exchange(readable_, nullptr)();
    if (writable_) std::exchange(writable_, nullptr)();
  }

 private:
  Ready readable_, writable_;
  std::string &in_, &out_;
  std::size_t& allowance_;
};

struct End {
  void read() {
    wire->tell_reader();
    if (!std::exchange(may_read, false)) return;
    std::array<char, 5000> room{};
    const auto [size, failure] = stream->read(room);
    got.append(room.data(), size);
    if (failure.empty()) stream->when_readable([this] { may_read = true; });
  }
  void write() {
    const std::array pieces{unsent.substr(0, unsent.size() / 3), unsent.substr(unsent.size() / 3)};
    unsent.remove_prefix(stream->write(pieces).bytes);
  }

  Wire* wire;
  std::unique_ptr<net::ByteStream> stream;
  std::string_view unsent;
  std::string got{};
  bool may_read = true;
};

struct Contexts {
  tls::Context member, server;
};

// They outlive their files.
Contexts make_contexts() {
  logging::set_level(logging::Level::kOff);
  const tls::KeyPair authority = tls::make_authority(30).value();
  const tls::KeyPair own = tls::issue(authority, {"set"}, 30).value();
  const std::string path = std::filesystem::temp_directory_path() / secrets::random_secret();
  std::ofstream(path) << own.certificate << authority.certificate << own.key;
  Contexts contexts{tls::mutual_context({path, path}, {path, "set"}).value(),
                    tls::server_context({path, path}).value()};
  std::filesystem::remove(path);
  return contexts;
}

void run(FuzzedDataProvider input) {
  static const Contexts contexts = make_contexts();
  sim::World world(1);
  sim::SimLoop loop(world, [](const std::string&) { std::abort(); });
  std::string text(input.ConsumeIntegralInRange<std::size_t>(1, 40'000), '\0');
  for (std::size_t i = 0; i < text.size(); i += 97) text[i] = static_cast<char>(i);
  std::array<std::string, 2> inbox;
  std::size_t allowance = 0;
  const auto make_end = [&](std::size_t end, const net::StreamLayer& layer) {
    auto wire = std::make_unique<Wire>(inbox[end], inbox[1 - end], allowance);
    return End{wire.get(), layer(loop, std::move(wire)), text};
  };
  const tls::Context& accepts = text.size() % 2 == 0 ? contexts.member : contexts.server;
  std::array ends{make_end(0, tls::client_layer(contexts.member)),
                  make_end(1, tls::server_layer(accepts, false))};
  const bool damages = input.ConsumeBool();
  while (input.remaining_bytes() > 0) {
    const std::size_t end = input.ConsumeBool() ? 1 : 0;
    allowance = input.ConsumeIntegralInRange<std::size_t>(0, 700);
    const int step = input.ConsumeIntegralInRange(0, 8);
    if (step == 0 && damages && allowance < inbox[end].size()) ++inbox[end][allowance];
    step % 2 == 0 ? ends[end].read() : ends[end].write();
    if (step < 6) world.step();
  }
  allowance = std::string::npos;
  for (int turn = 0; turn < 20; ++turn) {
    for (End& end : ends) {
      end.read();
      end.write();
      world.run_until(world.now_us() + 1'000'000);
    }
  }
  for (End& end : ends) {
    if (damages ? !text.starts_with(end.got) : text != end.got) std::abort();
    end.stream->close();
  }
}

}  // namespace
}  // namespace gantry

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gantry::run({data, size});
  return 0;
}

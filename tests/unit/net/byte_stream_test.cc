// SPDX-License-Identifier: Apache-2.0
// A layer between sockets and frames, as TLS is one: it has taken bytes from the socket that nobody
// has read yet, and no further byte comes.
#include "net/byte_stream.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <string>
#include <thread>
#include <utility>

#include "net_test_util.h"

namespace gantry::net {
namespace {

constexpr std::size_t kPieceBytes = 7;

// Empties the socket whenever it can, and gives the bytes away in small pieces.
class Hoarder final : public ByteStream {
 public:
  Hoarder(runtime::Loop& loop, std::unique_ptr<ByteStream> inner)
      : loop_(loop), inner_(std::move(inner)) {}

  Moved read(std::span<char> room) override {
    std::array<char, 4096> buffer{};
    Moved moved;
    while ((moved = inner_->read(buffer)).bytes > 0) hoard_.append(buffer.data(), moved.bytes);
    if (hoard_.empty()) return moved;
    const std::size_t given = std::min({room.size(), kPieceBytes, hoard_.size()});
    hoard_.copy(room.data(), given);
    hoard_.erase(0, given);
    return {.bytes = given};
  }
  Moved write(std::span<const std::string_view> pieces) override { return inner_->write(pieces); }
  void when_readable(Ready ready) override {
    if (hoard_.empty()) return inner_->when_readable(std::move(ready));
    loop_.post(std::move(ready));
  }
  void when_writable(Ready ready) override { inner_->when_writable(std::move(ready)); }
  void close() override { inner_->close(); }
  void abandon() override { inner_->abandon(); }

 private:
  runtime::Loop& loop_;
  const std::unique_ptr<ByteStream> inner_;
  std::string hoard_;
};

template <class Layer>
RemotingServerOptions with() {
  RemotingServerOptions options;
  options.layer = [](runtime::Loop& loop, std::unique_ptr<ByteStream> inner) {
    return std::make_unique<Layer>(loop, std::move(inner));
  };
  return options;
}

TEST(ByteStream, WhatALayerHoldsNeedsNoFurtherByteFromThePeer) {
  TestServer server(with<Hoarder>());
  RawPeer peer(server.port());
  ASSERT_TRUE(peer.send(encoded(request(10, 1, "one")) + encoded(request(10, 2, "two")) +
                        encoded(request(10, 3, "three"))));
  EXPECT_EQ(peer.receive().body, "one");
  EXPECT_EQ(peer.receive().body, "two");
  EXPECT_EQ(peer.receive().body, "three");
}

// Takes a part of what it is offered, so that its writer is hardly ever done.
class Narrow final : public ByteStream {
 public:
  Narrow(runtime::Loop& /*loop*/, std::unique_ptr<ByteStream> inner) : inner_(std::move(inner)) {}

  Moved read(std::span<char> room) override { return inner_->read(room); }
  Moved write(std::span<const std::string_view> pieces) override {
    const std::string_view part = pieces.front().substr(0, 1 + pieces.front().size() / 16);
    return inner_->write({&part, 1});
  }
  void when_readable(Ready ready) override { inner_->when_readable(std::move(ready)); }
  void when_writable(Ready ready) override { inner_->when_writable(std::move(ready)); }
  void close() override { inner_->close(); }
  void abandon() override { inner_->abandon(); }

 private:
  const std::unique_ptr<ByteStream> inner_;
};

TEST(ByteStream, AWriterThatIsAlwaysBehindGetsEverythingThrough) {
  TestServer server(with<Narrow>());
  RawPeer peer(server.port());
  const std::string body(100'000, 'b');
  constexpr int kRequests = 100;
  std::thread sending([&] {
    for (int i = 1; i <= kRequests; ++i) peer.send(request(10, i, body));
  });
  for (int i = 1; i <= kRequests; ++i) EXPECT_EQ(peer.receive().body, body) << i;
  sending.join();
}

// The socket then has one edge for both.
TEST(ByteStream, AnEndThatArrivesWithTheLastBytesIsNoticed) {
  TestServer server;
  RawPeer peer(server.port());
  peer.send(request(10, 1, "first"));
  EXPECT_EQ(peer.receive().body, "first");
  server.run([&] {
    // A response would provoke a reset, which is another edge.
    server.handler.on_request_do = [](Connection&, protocol::CommandView&) {};
    peer.send(request(10, 2, "last words"));
    peer.close();
  });
  EXPECT_TRUE(server.handler.requests.wait_for(2));
  EXPECT_TRUE(server.handler.closed.wait_for(1));
}

TEST(ByteStream, TheEndOfTheConnectionPassesThroughALayer) {
  TestServer server(with<Hoarder>());
  RawPeer peer(server.port());
  peer.send(request(10, 1, "last words"));
  peer.close();
  EXPECT_TRUE(server.handler.requests.wait_for(1));
  EXPECT_TRUE(server.handler.closed.wait_for(1));
}

}  // namespace
}  // namespace gantry::net

// SPDX-License-Identifier: Apache-2.0
// Text and shared blocks leave in the order in which they were appended.
#include "net/output_queue.h"

#include <gtest/gtest.h>

#include <random>

#include "net_test_util.h"

namespace gantry::net {
namespace {

struct Drain final : ByteStream {
  Moved write(std::span<const std::string_view> pieces) override {
    std::size_t taken = 0;
    for (const std::string_view piece : pieces) {
      const std::string_view part = piece.substr(0, room - taken);
      written += part;
      taken += part.size();
    }
    return {.bytes = taken};
  }
  Moved read(std::span<char>) override { return {}; }
  void when_readable(Ready) override {}
  void when_writable(Ready) override {}
  void close() override {}
  void abandon() override {}

  std::size_t room = 0;
  std::string written;
};

std::string random_bytes(std::mt19937& random, std::size_t size_max) {
  std::string bytes(random() % size_max, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  return bytes;
}

TEST(OutputQueue, WritesWhatWasAppendedWhereverTheStreamStops) {
  for (const std::size_t size_max : {4U, 4000U}) {
    std::mt19937 random(1);
    OutputQueue queue;
    Drain drain;
    std::string appended;
    for (int step = 0; step < 3000 || queue.pending() > 0; ++step) {
      const std::string bytes = random_bytes(random, step < 3000 ? size_max : 1);
      appended += bytes;
      if (random() % 2 == 0) {
        queue.text() += bytes;
      } else {
        queue.append(std::make_shared<const std::string>(bytes));
      }
      drain.room = random() % (step > 3010 ? 100 * size_max : size_max * 3 / 4);
      queue.write_to(drain);
      ASSERT_EQ(queue.pending(), appended.size() - drain.written.size());
    }
    EXPECT_TRUE(drain.written == appended);
  }
}

TEST(OutputQueue, ABlockCountsUntilItsLastByteIsWritten) {
  const auto block = std::make_shared<const std::string>(1000, 'x');
  OutputQueue queue;
  queue.append(block);
  Drain drain;
  drain.room = 999;
  queue.write_to(drain);
  EXPECT_EQ(queue.memory(), block->capacity());
  EXPECT_EQ(block.use_count(), 2);
  queue.write_to(drain);
  EXPECT_EQ(queue.memory(), 0U);
  EXPECT_EQ(block.use_count(), 1);
}

TEST(ServerBlocks, ASlowPeerGetsThemWholeAndInOrder) {
  constexpr int kAnswers = 100;
  const auto body_of = [](int opaque) {
    std::mt19937 random(static_cast<unsigned>(opaque));
    return random_bytes(random, opaque % 4 == 0 ? 400'000 : 100);
  };
  TestServer server;
  server.handler.on_request_do = [&](Connection& connection, protocol::CommandView& view) {
    const auto block = std::make_shared<const std::string>(body_of(view.opaque));
    protocol::ResponseWriter(connection.output(), 0, view.opaque).finish(block->size());
    connection.append_shared(block);
    connection.touch();
  };
  RawPeer peer(server.port(), 4096);
  for (int i = 0; i < kAnswers; ++i) peer.send(request(11, i));
  for (int i = 0; i < kAnswers; ++i) ASSERT_TRUE(peer.receive().body == body_of(i)) << i;
}

}  // namespace
}  // namespace gantry::net

// SPDX-License-Identifier: Apache-2.0
// Downloads in simulated time, and parallel uploads.
#include <gtest/gtest.h>

#include <latch>

#include "protocol/record.h"
#include "sim/sim_loop.h"
#include "tier/fetch_cache.h"
#include "tier/parallel_puts.h"

namespace gantry::tier {
namespace {

// All of its objects have the same content.
struct UniformBucket final : bucket::Bucket {
  std::string content;
  int gets = 0;
  std::function<Result<void>(const std::string&)> on_put;

  Result<void> put(const std::string& name, std::string_view) override { return on_put(name); }
  Result<std::string> get(const std::string&) override { return content; }
  Result<std::string> get_range(const std::string&, std::int64_t at, std::int64_t bytes) override {
    ++gets;
    if (at + bytes > std::ssize(content)) return make_error(ErrorCode::kCorrupt, "shorter");
    return content.substr(static_cast<std::size_t>(at), static_cast<std::size_t>(bytes));
  }
  Result<bool> has(const std::string&) override { return true; }
  Result<void> remove(const std::string&) override { return {}; }
  Result<std::vector<bucket::Object>> list(const std::string&) override { return {}; }
  bool is_remote() const override { return true; }
};

class Downloads : public ::testing::Test {
 protected:
  Piece block(std::string object, std::size_t body_bytes = 100) {
    const std::string body(body_bytes, 'b');
    protocol::RecordFields fields;
    fields.topic = "T";
    fields.body = body;
    std::string record(protocol::encoded_size(fields), '\0');
    protocol::encode_record(fields, record.data());
    return {std::move(object), append_piece(objects.content, record, Compression::kNone),
            Piece::Kind::kRecords, record.size()};
  }
  void fetch(const Piece& piece) {
    cache.fetch(piece, [this](const Result<void>& done) {
      ++(done ? fetched : failed[done.error().code]);
    });
  }
  void run(std::int64_t ms) { world.run_until(world.now_us() + 1000 * ms); }

  sim::World world{1};
  sim::SimClock clock{world};
  sim::SimLoop loop{world, {}};
  UniformBucket objects;
  FetchCache cache{loop, clock, objects, 4 << 20};
  int fetched = 0;
  std::map<ErrorCode, int> failed;
};

TEST_F(Downloads, NeighboursShareARequest) {
  for (int i = 0; i < 200; ++i) fetch(block("part"));
  run(100);
  EXPECT_EQ(fetched, 200);
  EXPECT_EQ(objects.gets, 1);
}

TEST_F(Downloads, DamageFailsOnlyItsOwnPieces) {
  for (int i = 0; i < 10; ++i) fetch(block("part"));
  objects.content[20] ^= 1;
  objects.content.pop_back();
  run(100);
  EXPECT_EQ(fetched, 8);
  EXPECT_EQ(failed[ErrorCode::kCorrupt], 2);
}

TEST_F(Downloads, ALongQueueIsNoOutage) {
  loop.delays.worker_us = 400'000;
  for (int i = 0; i < 1000; ++i) fetch(block(std::to_string(i)));
  for (int i = 0; i < 700; ++i) {
    run(10);
    ASSERT_EQ(cache.last_error(), "");
  }
  EXPECT_GT(failed[ErrorCode::kBusy], 0);
  EXPECT_EQ(fetched + failed[ErrorCode::kBusy], 1000);
}

TEST_F(Downloads, AnOutageFailsTheWholeQueue) {
  loop.delays.worker_us = 1'000'000'000'000;
  for (int i = 0; i < 100; ++i) fetch(block(std::to_string(i)));
  run(FetchCache::kWaitMax.count() + 250);
  EXPECT_EQ(failed[ErrorCode::kTimeout], 100);
  EXPECT_NE(cache.last_error(), "");
}

TEST_F(Downloads, ReadingAheadEvictsNoBlockInUse) {
  const Piece used = block("used", 400'000);
  fetch(used);
  for (int i = 0; i < 20; ++i) {
    run(10);
    cache.read_ahead(block(std::to_string(i), 400'000));
  }
  EXPECT_GT(objects.gets, 2);
  EXPECT_NE(cache.find(used), nullptr);
}

TEST_F(Downloads, ReadersWaitForRoomButNotForEver) {
  std::vector<Piece> pieces;
  for (int i = 0; i < 12; ++i) fetch(pieces.emplace_back(block(std::to_string(i), 400'000)));
  run(100);
  EXPECT_EQ(fetched, 6);
  cache.release(pieces[0]);
  run(100);
  EXPECT_EQ(fetched, 7);
  run(1500);
  EXPECT_EQ(fetched, 12);
}

TEST(Uploads, RunTogetherAndReportEveryFailure) {
  for (std::size_t failing = 0; failing <= ParallelPuts::kThreads; ++failing) {
    UniformBucket objects;
    std::latch together(ParallelPuts::kThreads);
    objects.on_put = [&](const std::string& name) -> Result<void> {
      together.arrive_and_wait();
      if (name == std::to_string(failing)) return make_error(ErrorCode::kIo, name);
      return {};
    };
    ParallelPuts puts(objects);
    for (std::size_t i = 0; i < ParallelPuts::kThreads; ++i)
      EXPECT_TRUE(puts.put(std::to_string(i), "bytes"));
    EXPECT_EQ(puts.finish().has_value(), failing == ParallelPuts::kThreads);
  }
}

}  // namespace
}  // namespace gantry::tier

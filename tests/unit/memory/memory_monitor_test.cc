// SPDX-License-Identifier: Apache-2.0
#include "memory/memory_monitor.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/mman.h>

#include <cstring>

#include "memory/memory_budget.h"
#include "memory/pool.h"

namespace gantry::memory {
namespace {

using ::testing::HasSubstr;

// The marks for a limit of 1,600 bytes.
constexpr std::size_t kHalf = 800, kShort = 900, kFull = 1000;

struct World final : Clock {
  std::int64_t wall_ms() const override { return 0; }
  std::int64_t steady_us() const override { return now_us; }

  std::int64_t now_us = 0, trim_us = 0;
  std::size_t used = 0, freed = 0;
  int trims = 0;
};

class FakeMemory final : public ProcessMemory {
 public:
  explicit FakeMemory(World& world) : world_(world) {}
  std::size_t resident_bytes() override { return world_.used + world_.freed; }
  void trim() override {
    world_.freed = 0;
    world_.now_us += world_.trim_us;
    ++world_.trims;
  }

 private:
  World& world_;
};

class MemoryMonitorTest : public ::testing::Test {
 protected:
  void look_at(std::size_t used) {
    world_.used = used;
    world_.now_us += 1'000'000;
    watch_.look();
  }

  World world_;
  MemoryMonitor watch_{1600, world_, std::make_unique<FakeMemory>(world_)};
};

TEST_F(MemoryMonitorTest, TheCacheGivesWayFirstThenTablesThenBuffers) {
  look_at(600);
  EXPECT_EQ(watch_.for_cache(320, 320), 320U);
  EXPECT_EQ(watch_.for_buffers(100, 50, 400), 400U);
  EXPECT_EQ(world_.trims, 0);

  look_at(kHalf + 60);
  EXPECT_EQ(watch_.for_cache(320, 320), 260U);
  EXPECT_FALSE(MemoryPressure::exists());

  look_at(kShort + 1);
  EXPECT_EQ(watch_.for_cache(30, 320), 20U);
  EXPECT_TRUE(MemoryPressure::exists());
  EXPECT_EQ(watch_.for_buffers(100, 50, 400), 199U);

  look_at(kFull + 30);
  EXPECT_EQ(watch_.for_buffers(100, 50, 400), 70U);
  EXPECT_EQ(watch_.for_buffers(60, 50, 400), 50U);
}

TEST_F(MemoryMonitorTest, AShortageEndsWellBelowItsMark) {
  look_at(kShort + 1);
  look_at(kShort - 50);
  EXPECT_TRUE(MemoryPressure::exists());
  look_at(kShort - 51);
  EXPECT_FALSE(MemoryPressure::exists());
}

TEST_F(MemoryMonitorTest, MemoryThatTheAllocatorKeepsIsNoShortage) {
  world_.freed = 1000;
  look_at(300);
  EXPECT_FALSE(MemoryPressure::exists());
  EXPECT_EQ(watch_.for_cache(100, 320), 320U);
}

TEST_F(MemoryMonitorTest, SlowTrimsAreRare) {
  world_.trim_us = 20'000;
  world_.used = 1500;
  for (int i = 0; i < 200; ++i) {
    watch_.look();
    world_.now_us += 50'000;
  }
  EXPECT_EQ(world_.trims, 10);
}

TEST_F(MemoryMonitorTest, BuffersThatWereJustDroppedDoNotCountAgain) {
  look_at(kFull + 30);
  EXPECT_EQ(watch_.for_buffers(100, 10, 400), 70U);
  world_.freed = 30;
  world_.used = kFull;
  watch_.look();
  EXPECT_EQ(watch_.for_buffers(70, 10, 400), std::nullopt);
}

TEST_F(MemoryMonitorTest, WorkGetsWhatIsFreeNowAndNotAtTheLastLook) {
  look_at(600);
  EXPECT_EQ(watch_.for_a_moment(), 700U);
  world_.used = 1100;
  EXPECT_EQ(watch_.for_a_moment(), 200U);
  world_.used = 1400;
  EXPECT_EQ(watch_.for_a_moment(), 100U) << "small registrations are still read";
}

TEST(ShortageTest, ATableKeepsItsLevelAndGrowsALittle) {
  MemoryBudget share("things", 3200 << 10);
  {
    const MemoryPressure shortage;
    EXPECT_TRUE(share.admit(900 << 10, 100 << 10));
    EXPECT_TRUE(share.admit(0, 1000 << 10)) << "those who have left come back";
    EXPECT_TRUE(share.admit_to_reserve(1000 << 10, 25 << 10));
    const auto refused = share.admit(1000 << 10, 1);
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error().message, HasSubstr("is 1000 KiB under memory pressure"));
  }
  EXPECT_TRUE(share.admit(1000 << 10, 1));
  const MemoryPressure next;
  EXPECT_FALSE(share.admit(0, 101 << 10)) << "the level of the last shortage is forgotten";
}

TEST(ShortageTest, ClientsCanConnectToAServerThatStartsDuringOne) {
  const MemoryPressure shortage;
  MemoryBudget share("clients", 3200, Holds::kOfConnections);
  EXPECT_TRUE(share.admit(0, 800));
  EXPECT_FALSE(share.admit(800, 1));
}

TEST(ShareTest, ARefusalFromTheReserveTellsWhatTheTableTakes) {
  const auto refused = MemoryBudget("things", 3200 << 10).admit_to_reserve(4000 << 10, 1);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("they use 4000 KiB"));
  EXPECT_TRUE(MemoryBudget("unlimited things").admit_to_reserve(1 << 30, 1));
}

TEST(PoolTest, AClaimThatGoesMakesRoom) {
  Pool pool(100);
  Pool::Claim all = pool.claim(100);
  EXPECT_TRUE(all);
  EXPECT_FALSE(pool.claim(1));
  all = nullptr;
  EXPECT_TRUE(pool.claim(1));
}

TEST(ProcessMemoryTest, EachLookSeesThePagesThatWereTouched) {
  constexpr std::size_t kBytes = 64U << 20;
  const auto memory = this_process();
  void* const pages =
      mmap(nullptr, kBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  ASSERT_NE(pages, MAP_FAILED);
  const std::size_t before = memory->resident_bytes();
  std::memset(pages, 1, kBytes);
  const std::size_t touched = memory->resident_bytes();
  munmap(pages, kBytes);
  EXPECT_GT(touched, before + kBytes / 2);
  EXPECT_LT(memory->resident_bytes(), touched - kBytes / 2);
}

}  // namespace
}  // namespace gantry::memory

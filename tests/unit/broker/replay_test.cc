// SPDX-License-Identifier: Apache-2.0
// Pulls of messages that have left the broker's memory: what is read, and on which thread.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "tests/unit/broker/broker_rig.h"

namespace gantry::broker::test {
namespace {

class ReplayTest : public ::testing::Test {
 protected:
  static constexpr int kMessages = 96;

  ReplayTest() {
    rig_.config.mapped_file_size_commit_log = 1 << 20;
    rig_.config.max_message_size = 512 << 10;
    rig_.start();
    rig_.create_topic("T", 2);
    rig_.create_topic("Busy");
  }

  // `between` bytes of another topic follow each message.
  void fill(std::size_t between) {
    for (int i = 0; i < kMessages; ++i) {
      sent_.push_back(std::to_string(i) + std::string(500, 'x'));
      positions_.push_back(rig_.send("T", sent_.back()).position);
      if (between > 0) rig_.send("Busy", std::string(between, 'y'));
    }
  }

  std::vector<std::string> replay() {
    std::vector<std::string> all;
    for (std::string offset = "0"; offset != std::to_string(sent_.size());) {
      const auto answer = rig_.pull("T", {{"queueOffset", offset}});
      if (answer.code != 0) {
        ADD_FAILURE() << "code " << answer.code << " at offset " << offset;
        break;
      }
      delivered_bytes_ += std::ssize(answer.body);
      std::ranges::move(BrokerRig::bodies(answer), std::back_inserter(all));
      offset = answer.find("nextBeginOffset").value();
    }
    return all;
  }

  void damage(std::size_t index) {
    ASSERT_LT(positions_[index].v, 1 << 20);
    std::fstream file(rig_.store() / "commitlog/00000000000000000000");
    file.seekp(positions_[index].v + 200) << '!';
    ASSERT_TRUE(file.flush());
  }

  BrokerRig rig_;
  std::vector<std::string> sent_;
  std::vector<LogPosition> positions_;
  std::int64_t delivered_bytes_ = 0;
};

TEST_F(ReplayTest, ASmallTopicIsReadFromDiskWithoutItsNeighbours) {
  fill(50'000);
  rig_.restart_cold();
  EXPECT_EQ(replay(), sent_);
  EXPECT_EQ(rig_.files.blocking_reads, 0);
  EXPECT_EQ(rig_.files.read_bytes, delivered_bytes_);
}

TEST_F(ReplayTest, OnePullStartsTheReadsForTheNextOnes) {
  fill(50'000);
  rig_.restart_cold();
  const auto answer = rig_.pull("T");
  EXPECT_EQ(BrokerRig::bodies(answer).size(), 32U);
  EXPECT_TRUE(
      rig_.eventually([&] { return rig_.files.announced_bytes >= 3 * std::ssize(answer.body); }));
}

TEST_F(ReplayTest, ASmallTopicIsReadFromThePageCacheWithoutItsNeighbours) {
  fill(50'000);
  rig_.restart_cold();
  rig_.files.cold = false;
  EXPECT_EQ(replay(), sent_);
  EXPECT_EQ(rig_.files.read_bytes, delivered_bytes_);
}

TEST_F(ReplayTest, AdjacentRecordsTakeOneReadPerPull) {
  fill(0);
  rig_.restart_cold();
  rig_.files.cold = false;
  EXPECT_EQ(replay(), sent_);
  EXPECT_EQ(rig_.files.cached_reads, kMessages / 32);
}

TEST_F(ReplayTest, ATopicThatFillsTheLogIsReadInBlocks) {
  fill(100);
  rig_.restart_cold();
  EXPECT_EQ(replay(), sent_);
  EXPECT_EQ(rig_.files.announced_bytes, 0);
  EXPECT_LT(rig_.files.cold_reads, 10);
}

TEST_F(ReplayTest, ARecordThatIsLargerThanARunIsDelivered) {
  fill(50'000);
  for (const std::size_t size : {400'000U, 10U}) {
    sent_.emplace_back(size, 'z');
    rig_.send("T", sent_.back());
  }
  rig_.restart_cold();
  EXPECT_EQ(replay(), sent_);
  EXPECT_EQ(rig_.files.blocking_reads, 0);
}

class DamagedReplayTest : public ReplayTest,
                          public ::testing::WithParamInterface<std::tuple<std::size_t, bool>> {};

TEST_P(DamagedReplayTest, ADamagedRecordIsNotServed) {
  const auto [between, is_cold] = GetParam();
  fill(between);
  rig_.restart_cold();
  rig_.files.cold = is_cold;
  damage(5);
  std::vector<std::string> expected = sent_;
  expected.erase(expected.begin() + 5);
  EXPECT_EQ(replay(), expected);
}

INSTANTIATE_TEST_SUITE_P(Layouts, DamagedReplayTest,
                         ::testing::Combine(::testing::Values(0U, 100U, 50'000U),
                                            ::testing::Bool()));

}  // namespace
}  // namespace gantry::broker::test

// SPDX-License-Identifier: Apache-2.0
// Syncs and trims of many queues take a few queues at a time, while the queues change in between.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <string>

#include "index/queue_store.h"
#include "sim/power_cut_file_system.h"

namespace gantry::index {
namespace {

using gantry::testing::DiskOperation;

class QueueSlicesTest : public ::testing::Test {
 protected:
  static constexpr int kTopics = 100, kQueues = 4;
  static constexpr std::int64_t kFileBytes = 20 * 10;

  void SetUp() override {
    ASSERT_TRUE(store.load(LogPosition(0), LogPosition(0)));
    store.check_bounds([](std::string_view, LogPosition) { return true; });
    fs.before = [this](DiskOperation operation, const std::string& path) -> Result<void> {
      if (operation == DiskOperation::kWrite && !refused.empty() && path.starts_with(refused))
        return make_error(ErrorCode::kDiskFull, "full");
      operations +=
          operation == DiskOperation::kWrite || operation == DiskOperation::kRemove ? 1 : 0;
      return {};
    };
  }
  void append(int topic, int id) {
    const std::string name = "T" + std::to_string(topic);
    store.append(name, id, store.get(name, id).max(), {end, 50, 0}, end + 50);
    end += 50;
  }
  void append_to_all() {
    for (int i = 0; i < kTopics * kQueues; ++i) append(i / kQueues, i % kQueues);
  }
  // Returns the number of slices. Each is followed by a message.
  int in_slices(const std::function<bool(WorkBudget&)>& step) {
    for (int slices = 1;; ++slices) {
      WorkBudget budget(std::chrono::microseconds(40));
      operations = 0;
      const bool is_complete = step(budget);
      EXPECT_LE(operations, 4);
      if (is_complete) return slices;
      append(slices * 7 % kTopics, 0);
    }
  }
  LogPosition sync_in_slices() {
    EXPECT_GT(in_slices([&](WorkBudget& budget) { return store.prepare_sync(budget); }), 1);
    const LogPosition covered = end;
    EXPECT_GT(in_slices([&](WorkBudget& budget) { return store.gather_sync(budget).value(); }), 50);
    const QueueStore::SyncWork work = store.take_sync();
    EXPECT_EQ(work.up_to, covered);
    EXPECT_TRUE(work.run(fs));
    return covered;
  }
  // After a power cut, the queues have exactly the entries before `covered`, and fit their bounds.
  void expect_durable(LogPosition covered) {
    const auto disk = fs.after_power_cut(1);
    QueueStore loaded(*disk, "/q", kFileBytes);
    ASSERT_TRUE(loaded.load(LogPosition(0), covered));
    loaded.watch([] { ADD_FAILURE() << "a queue does not fit its bounds"; });
    loaded.check_bounds([](std::string_view, LogPosition) { return true; });
    store.for_each([&](std::string_view topic, std::int32_t id, const ConsumeQueue& queue) {
      QueueOffset expected = queue.min();
      while (expected < queue.max() && queue.at(expected)->position < covered) ++expected;
      EXPECT_EQ(loaded.get(topic, id).max(), expected) << topic << "/" << id;
    });
  }

  gantry::testing::PowerCutFileSystem fs;
  QueueStore store{fs, "/q", kFileBytes};
  LogPosition end{100};
  int operations = 0;
  std::string refused;
};

TEST_F(QueueSlicesTest, ASyncCoversEverythingBeforeItsPosition) {
  for (int round = 0; round < 3; ++round) {
    append_to_all();
    const LogPosition covered = sync_in_slices();
    expect_durable(covered);
    EXPECT_EQ(store.synced_stamp().value().log_applied, covered);
  }
}

TEST_F(QueueSlicesTest, TheEndsAreThoseAtTheStartOfTheCopy) {
  append_to_all();
  QueueStore::Ends expected;
  store.for_each([&](std::string_view topic, std::int32_t id, const ConsumeQueue&) {
    expected[std::string(topic)][id] = 1;
  });
  store.begin_ends();
  append(99, 1);
  append(kTopics, 0);
  store.continue_at("empty", 2, QueueOffset(70));
  expected["T100"][0] = expected["empty"][2] = 0;
  ASSERT_TRUE(store.remove_topic("T98"));
  EXPECT_GT(in_slices([&](WorkBudget& budget) { return store.gather_ends(budget); }), 2);
  EXPECT_EQ(store.take_ends(), expected);
}

TEST_F(QueueSlicesTest, TheEndsSurviveAReloadDuringTheCopy) {
  append_to_all();
  store.begin_ends();
  ASSERT_TRUE(store.clear());
  append(0, 0);
  append(0, 0);
  EXPECT_EQ(in_slices([&](WorkBudget& budget) { return store.gather_ends(budget); }), 1);
  const QueueStore::Ends ends = store.take_ends();
  EXPECT_EQ(ends.size(), kTopics);
  EXPECT_EQ(ends.at("T0").at(0), 1);
}

TEST_F(QueueSlicesTest, AFailedSyncForgetsNoQueue) {
  append_to_all();
  refused = "/q/T50/";
  WorkBudget all = WorkBudget::unlimited();
  ASSERT_TRUE(store.prepare_sync(all));
  ASSERT_FALSE(store.gather_sync(all));
  refused.clear();
  append(0, 0);
  expect_durable(sync_in_slices());
}

TEST_F(QueueSlicesTest, TheBoundsOfATopicThatWasCreatedAgainAreNotSaved) {
  append_to_all();
  append_to_all();
  WorkBudget slice(std::chrono::microseconds(10)), all = WorkBudget::unlimited();
  ASSERT_FALSE(store.prepare_sync(slice));
  ASSERT_TRUE(store.remove_topic("T0"));
  append(0, 0);
  ASSERT_TRUE(store.prepare_sync(all));
  ASSERT_TRUE(store.remove_topic("T1"));  // while it waits to be written
  ASSERT_TRUE(store.gather_sync(all).value());
  ASSERT_TRUE(store.take_sync().run(fs));
  expect_durable(end);
  ASSERT_TRUE(store.begin_sync()->run(fs));
  EXPECT_EQ(store.synced_stamp().value().log_applied, end);
}

TEST_F(QueueSlicesTest, ATrimMovesAllQueuesBeforeItDeletesAFile) {
  for (int i = 0; i < 12; ++i) append_to_all();
  QueueStore::Trim trim{end};
  append_to_all();
  ASSERT_TRUE(store.begin_sync()->run(fs));
  const auto count_first_files = [&] {
    int files = 0;
    store.for_each([&](std::string_view topic, std::int32_t id, const ConsumeQueue& queue) {
      EXPECT_EQ(queue.min().v, 12);
      const std::string directory = "/q/" + std::string(topic) + "/" + std::to_string(id);
      files += fs.exists(directory + "/00000000000000000000").value() ? 1 : 0;
    });
    return files;
  };
  EXPECT_GT(in_slices([&](WorkBudget& budget) { return store.prepare_trim(trim, budget); }), 50);
  EXPECT_EQ(count_first_files(), kTopics * kQueues);
  EXPECT_GT(in_slices([&](WorkBudget& budget) { return store.finish_trim(trim, budget); }), 50);
  EXPECT_EQ(count_first_files(), 0);
  EXPECT_TRUE(trim.first_error);
}

}  // namespace
}  // namespace gantry::index

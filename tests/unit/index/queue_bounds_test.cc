// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <map>
#include <utility>

#include "index/queue_store.h"
#include "tests/support/memory_file_system.h"

namespace gantry::index {
namespace {

class SavedBounds : public ::testing::Test {
 protected:
  static constexpr std::int64_t kBytes = 20 * 10;
  static constexpr int kQueues = QueueStore::kSavedQueuesMin / 2, kEach = 25;
  static constexpr const char* kPath = "/cq/gantry.bounds";
  using Bounds = std::map<std::pair<std::string, int>, std::pair<std::int64_t, std::int64_t>>;

  // Two topics, whose queues have three files each. Retention has deleted the first twelve entries.
  void SetUp() override {
    QueueStore store(fs, "/cq", kBytes);
    for (int offset = 0; offset < kEach; ++offset) {
      if (offset == 12) begin = end;
      for (int id = 0; id < kQueues; ++id) {
        for (const char* topic : {"A", "B"}) append(store, topic, id, offset);
      }
    }
    ASSERT_TRUE(store.write_back());
    ASSERT_TRUE(store.trim(begin));
    stop(store);
  }

  void append(QueueStore& store, const char* topic, int id, int offset) {
    store.append(topic, id, QueueOffset(offset), {end, 50, 0}, end + 50);
    end += 50;
  }

  void stop(QueueStore& store) {
    ASSERT_TRUE(store.begin_sync()->run(fs));
    ASSERT_TRUE(store.save_bounds(begin, end));
  }

  // The bounds that a start finds, and whether it opened queue files.
  std::pair<Bounds, bool> start(LogPosition applied, bool writes_lost = false) {
    QueueStore store(fs, "/cq", kBytes);
    EXPECT_TRUE(store.load(begin, applied, writes_lost));
    Bounds found;
    store.for_each([&](std::string_view topic, int id, ConsumeQueue& queue) {
      found[{std::string(topic), id}] = {queue.min().v, queue.max().v};
    });
    return {found, store.open_files() > 0};
  }

  testing::MemoryFileSystem fs;
  LogPosition begin{0}, end{0};
};

TEST_F(SavedBounds, GiveWhatTheFilesGiveAndAreUsedOnce) {
  const auto [saved, opened] = start(end);
  EXPECT_FALSE(opened);
  EXPECT_EQ(saved.size(), QueueStore::kSavedQueuesMin);
  EXPECT_EQ(saved.at({"B", 7}), (std::pair<std::int64_t, std::int64_t>(12, kEach)));
  EXPECT_FALSE(*fs.exists(kPath));
  EXPECT_EQ(start(end), std::pair(saved, true));
}

TEST_F(SavedBounds, ARestoredQueueIsReadContinuedAndTrimmed) {
  QueueStore store(fs, "/cq", kBytes);
  ASSERT_TRUE(store.load(begin, end, false));
  EXPECT_EQ(store.find("A", 0)->at(QueueOffset(12))->position, begin);
  begin = end;
  for (int offset = kEach; offset < 35; ++offset) append(store, "A", 0, offset);
  ASSERT_TRUE(store.write_back());
  ASSERT_TRUE(store.trim(begin));
  EXPECT_FALSE(*fs.exists("/cq/A/0/00000000000000000200"));
  stop(store);
  const Bounds saved = start(end).first;
  EXPECT_EQ(saved.at({"A", 0}), (std::pair<std::int64_t, std::int64_t>(kEach, 35)));
  EXPECT_EQ(start(end).first, saved);
}

TEST_F(SavedBounds, AreIgnoredAtAnotherLogPosition) {
  const auto [found, opened] = start(end - 50);
  EXPECT_TRUE(opened);
  EXPECT_EQ(found.at({"B", kQueues - 1}).second, kEach - 1);
}

TEST_F(SavedBounds, AreIgnoredAndRemovedAfterACrash) {
  EXPECT_TRUE(start(end, true).second);
  EXPECT_FALSE(*fs.exists(kPath));
}

TEST_F(SavedBounds, AnyDamageIsNoticed) {
  const std::string bytes = *io::read_file(fs, kPath);
  const StoreStamp stamp{begin, end, kBytes};
  ASSERT_TRUE(decode_queue_bounds(stamp, bytes));
  for (std::size_t at = 0; at < bytes.size(); at += 7) {
    std::string changed = bytes;
    changed[at] ^= 1;
    EXPECT_FALSE(decode_queue_bounds(stamp, changed)) << at;
    EXPECT_FALSE(decode_queue_bounds(stamp, bytes.substr(0, at))) << at;
  }
  const SavedQueue beyond_its_files{.file_count = 1, .min = QueueOffset(0), .max = QueueOffset(11)};
  EXPECT_FALSE(decode_queue_bounds(stamp, encode_queue_bounds(stamp, {{"A", {beyond_its_files}}})));
  ASSERT_TRUE(io::write_file_atomically(fs, kPath, bytes.substr(0, 100)));
  EXPECT_EQ(start(end).first.size(), QueueStore::kSavedQueuesMin);
}

TEST_F(SavedBounds, ATopicWhoseFolderWasRemovedIsGone) {
  ASSERT_TRUE(fs.remove_recursively("/cq/A"));
  const Bounds found = start(end).first;
  EXPECT_EQ(found.size(), std::size_t{kQueues});
  EXPECT_FALSE(found.contains({"A", 0}));
}

TEST_F(SavedBounds, ATopicWithAMissingFileIsReadAtTheNextStart) {
  ASSERT_TRUE(fs.remove("/cq/A/3/00000000000000000200"));
  QueueStore store(fs, "/cq", kBytes);
  ASSERT_TRUE(store.load(begin, end, false));
  EXPECT_FALSE(store.find("A", 3)->at(QueueOffset(12)));
  stop(store);
  EXPECT_EQ(start(end).first.at({"A", 3}).first, 20);
}

}  // namespace
}  // namespace gantry::index

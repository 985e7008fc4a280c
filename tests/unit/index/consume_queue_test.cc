// SPDX-License-Identifier: Apache-2.0
#include "index/consume_queue.h"

#include <gtest/gtest.h>

#include <utility>

#include "index/queue_store.h"
#include "sim/power_cut_file_system.h"
#include "tests/support/memory_file_system.h"

namespace gantry::index {
namespace {

constexpr std::int64_t kFileBytes = 20 * 100;

QueueEntry entry(std::int64_t position) { return {LogPosition(position), 50, position * 7}; }

TEST(ConsumeQueue, ServesFromMemoryAndFromFiles) {
  testing::MemoryFileSystem fs;
  ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
  for (int i = 0; i < 250; ++i) q.append(QueueOffset(i), entry(i * 50));
  ASSERT_TRUE(q.write_back());
  q.relax();
  for (int i = 250; i < 300; ++i) q.append(QueueOffset(i), entry(i * 50));
  std::vector<QueueEntry> out(64);
  std::int64_t at = 0;
  while (at < 300) {
    const auto n = q.read(QueueOffset(at), out);
    ASSERT_TRUE(n);
    ASSERT_GT(*n, 0U);
    for (std::size_t i = 0; i < *n; ++i, ++at) EXPECT_EQ(out[i].position, LogPosition(at * 50));
  }
  EXPECT_EQ(*q.read(QueueOffset(300), out), 0U);
  EXPECT_EQ(q.max(), QueueOffset(300));
}

TEST(ConsumeQueue, TryReadNeedsAPrefetchForAFileThatIsClosedOrNotCached) {
  testing::PowerCutFileSystem fs;
  ConsumeQueue written(fs, "/cq/T/0", kFileBytes);
  for (int i = 0; i < 250; ++i) written.append(QueueOffset(i), entry(i * 50));
  ASSERT_TRUE(written.write_back());
  ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
  ASSERT_TRUE(q.load(LogPosition(0), LogPosition(1'000'000), false));
  q.append(QueueOffset(250), entry(250 * 50));
  std::vector<QueueEntry> out(8);
  const auto is_busy = [&](int offset) {
    const auto n = q.try_read(QueueOffset(offset), out);
    return !n && n.error().code == ErrorCode::kBusy;
  };
  ASSERT_TRUE(q.at(QueueOffset(0)));  // opens the first file
  EXPECT_FALSE(is_busy(10));
  EXPECT_TRUE(is_busy(110));
  fs.cold = [] { return true; };
  EXPECT_TRUE(is_busy(10));
  EXPECT_FALSE(is_busy(250));

  const auto prefetch = q.prefetch(QueueOffset(110));
  prefetch.run(fs);
  q.prefetched(prefetch);
  ASSERT_EQ(q.try_read(QueueOffset(196), out), 4U);
  EXPECT_EQ(out[3].position, LogPosition(199 * 50));
  EXPECT_TRUE(is_busy(109));
  EXPECT_TRUE(is_busy(200));
}

TEST(ConsumeQueue, ACleanLoadFindsTheEndAtEveryPosition) {
  for (int applied = 1; applied <= 300; ++applied) {
    testing::MemoryFileSystem fs;
    ConsumeQueue written(fs, "/cq/T/0", kFileBytes);
    for (int i = 0; i < 300; ++i) written.append(QueueOffset(i), entry(i * 50));
    ASSERT_TRUE(written.write_back());
    for (const int log_end : {applied * 50, 1'000'000}) {  // the first load erases the rest
      ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
      ASSERT_TRUE(q.load(LogPosition(0), LogPosition(log_end), false));
      ASSERT_EQ(q.max(), QueueOffset(applied));
    }
  }
}

TEST(ConsumeQueue, FilesAreRocketMqs) {
  testing::MemoryFileSystem fs;
  ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
  for (int i = 0; i < 101; ++i) q.append(QueueOffset(i), entry(i));
  ASSERT_TRUE(q.write_back());
  ASSERT_TRUE(fs.get("/cq/T/0/00000000000000000000"));
  ASSERT_TRUE(fs.get("/cq/T/0/00000000000000002000"));
  EXPECT_EQ(fs.get("/cq/T/0/00000000000000002000")->size(), static_cast<std::size_t>(kFileBytes));
  const std::string& bytes = *fs.get("/cq/T/0/00000000000000000000");
  EXPECT_EQ(bytes.substr(20, 20), std::string("\0\0\0\0\0\0\0\1\0\0\0\x32\0\0\0\0\0\0\0\7", 20));
}

TEST(ConsumeQueue, AppendIsIdempotentAndFillsGapsWithBlanks) {
  testing::MemoryFileSystem fs;
  ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
  q.append(QueueOffset(0), entry(1));
  q.append(QueueOffset(0), entry(999));
  q.append(QueueOffset(3), entry(4));
  EXPECT_EQ(q.max(), QueueOffset(4));
  EXPECT_EQ(q.at(QueueOffset(0))->position, LogPosition(1));
  EXPECT_TRUE(q.at(QueueOffset(1))->blank());
  EXPECT_FALSE(q.at(QueueOffset(3))->blank());
}

TEST(ConsumeQueue, LoadForgetsWhatTheLogWillBringAgain) {
  for (const int known : {0, 1, 99, 100, 149, 150}) {
    testing::MemoryFileSystem fs;
    ConsumeQueue before(fs, "/cq/T/0", kFileBytes);
    for (int i = 0; i < 150; ++i) before.append(QueueOffset(i), entry(i * 50));
    ASSERT_TRUE(before.write_back());
    ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
    ASSERT_TRUE(q.load(LogPosition(0), LogPosition(known * 50)));
    EXPECT_EQ(q.max(), QueueOffset(known));
    EXPECT_EQ(q.next(), QueueOffset(known));
  }
}

// The log ended earlier than the queue's files and goes on with other messages: what the files held
// behind must not be taken for entries once the log has grown past those positions.
TEST(ConsumeQueue, EntriesOfALostTailNeverComeBack) {
  for (const bool writes_lost : {false, true}) {
    testing::MemoryFileSystem fs;
    {
      ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
      for (int i = 0; i < 250; ++i) q.append(QueueOffset(i), entry(i * 50));
      ASSERT_TRUE(q.write_back());
    }
    if (writes_lost) {  // the entries right behind are lost, later ones are not
      auto bytes = fs.get("/cq/T/0/00000000000000000000");
      std::fill_n(bytes->begin() + 40 * 20, 20 * 20, '\0');
    }
    {
      ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
      ASSERT_TRUE(q.load(LogPosition(0), LogPosition(40 * 50), writes_lost));
      EXPECT_TRUE(q.unsynced()) << "what was erased has to be synced with the next checkpoint";
      for (int i = 40; i < 43; ++i) q.append(QueueOffset(i), entry(i * 51));
      ASSERT_TRUE(q.write_back());
    }
    ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
    ASSERT_TRUE(q.load(LogPosition(0), LogPosition(1'000'000)));
    EXPECT_EQ(q.max(), QueueOffset(43));
    EXPECT_FALSE(fs.get("/cq/T/0/00000000000000002000"));
  }
}

// Of files that were not synced, a disk may keep a later one alone. What the log does not bring
// again counts.
TEST(ConsumeQueue, AMissingFileHidesNothingThatTheLogBringsAgain) {
  struct Case {
    int applied, min, max;
  };
  for (const Case& c : {Case{150, 0, 150}, Case{350, 300, 350}}) {
    testing::MemoryFileSystem fs;
    ConsumeQueue before(fs, "/cq/T/0", kFileBytes);
    for (int i = 0; i < 350; ++i) before.append(QueueOffset(i), entry(i * 50));
    ASSERT_TRUE(before.write_back());
    ASSERT_TRUE(fs.remove("/cq/T/0/00000000000000004000"));
    ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
    ASSERT_TRUE(q.load(LogPosition(0), LogPosition(c.applied * 50)));
    EXPECT_EQ(q.min(), QueueOffset(c.min));
    EXPECT_EQ(q.max(), QueueOffset(c.max));
  }
}

// A power cut takes blocks of a disk, and entries lie across their borders: of the first of two
// blocks the position is lost, and what is left looks like an entry at the log's begin.
TEST(ConsumeQueue, AnEntryOfWhichAPartIsLostIsNone) {
  for (int torn = 41; torn < 100; ++torn) {
    for (const std::size_t lost : {4U, 8U}) {
      testing::MemoryFileSystem fs;
      {
        ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
        for (int i = 0; i < 250; ++i) q.append(QueueOffset(i), entry(i * 50));
        ASSERT_TRUE(q.write_back());
      }
      auto bytes = fs.get("/cq/T/0/00000000000000000000");
      const auto from = bytes->begin() + 40 * 20;
      std::fill(from, bytes->begin() + torn * 20 + static_cast<std::ptrdiff_t>(lost), '\0');
      ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
      ASSERT_TRUE(q.load(LogPosition(0), LogPosition(40 * 50)));
      EXPECT_EQ(q.max(), QueueOffset(40)) << torn << " " << lost;
      q.append(QueueOffset(40), entry(4444));
      EXPECT_EQ(q.at(QueueOffset(40))->position, LogPosition(4444));
    }
  }
}

TEST(ConsumeQueue, BlanksStayWithTheEntryBehindThem) {
  testing::MemoryFileSystem fs;
  {
    ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
    for (int i = 0; i < 98; ++i) q.append(QueueOffset(i), entry(i * 50));
    q.append(QueueOffset(120), entry(120 * 50));  // 98 to 119 are blank, in two files
    q.append(QueueOffset(140), entry(140 * 50));
    ASSERT_TRUE(q.write_back());
  }
  using Case = std::pair<int, int>;  // a load erases: from the newest on
  for (const auto& [known, end] : {Case{141, 141}, Case{140, 121}, Case{120, 98}, Case{98, 98}}) {
    ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
    ASSERT_TRUE(q.load(LogPosition(0), LogPosition(known * 50)));
    EXPECT_EQ(q.max(), QueueOffset(end)) << known;
  }
}

TEST(ConsumeQueue, TrimMovesTheBeginAndDeletesWholeFiles) {
  testing::MemoryFileSystem fs;
  ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
  for (int i = 0; i < 250; ++i) q.append(QueueOffset(i), entry(i * 50));
  ASSERT_TRUE(q.write_back());
  ASSERT_TRUE(q.trim(LogPosition(120 * 50)));
  EXPECT_EQ(q.min(), QueueOffset(120));
  EXPECT_FALSE(fs.get("/cq/T/0/00000000000000000000"));
  EXPECT_TRUE(fs.get("/cq/T/0/00000000000000002000"));
  ConsumeQueue again(fs, "/cq/T/0", kFileBytes);
  ASSERT_TRUE(again.load(LogPosition(120 * 50), LogPosition(250 * 50)));
  EXPECT_EQ(again.min(), QueueOffset(120));
  EXPECT_EQ(again.max(), QueueOffset(250));
}

TEST(ConsumeQueue, BeginsWhereItsFirstKnownMessageIs) {
  testing::MemoryFileSystem fs;
  ConsumeQueue q(fs, "/cq/T/0", kFileBytes);
  q.append(QueueOffset(1234), entry(7));
  EXPECT_EQ(q.min(), QueueOffset(1234));
  EXPECT_EQ(q.max(), QueueOffset(1235));
  EXPECT_EQ(q.at(QueueOffset(1234))->position, LogPosition(7));
  EXPECT_FALSE(q.at(QueueOffset(1233)));
}

TEST(QueueStore, DurableOnlyAfterTheSync) {
  testing::MemoryFileSystem fs;
  QueueStore store(fs, "/cq", kFileBytes);
  store.append("A", 0, QueueOffset(0), entry(0), LogPosition(50));
  store.append("B", 3, QueueOffset(0), entry(50), LogPosition(100));
  EXPECT_EQ(store.durable_up_to(), LogPosition(0));
  auto work = store.begin_sync();
  ASSERT_TRUE(work);
  EXPECT_EQ(work->files.size(), 2U);
  store.append("A", 0, QueueOffset(1), entry(100), LogPosition(150));
  ASSERT_TRUE(work->run(fs));
  store.complete_sync(*work);
  EXPECT_EQ(store.durable_up_to(), LogPosition(100));
  EXPECT_EQ(store.queue_ids("B"), (std::vector<std::int32_t>{3}));
  ASSERT_TRUE(store.remove_topic("A"));
  EXPECT_EQ(store.find("A", 0), nullptr);
  EXPECT_TRUE(store.begin_sync());
}

TEST(QueueStore, ManyQueuesShareALimitOfMemory) {
  constexpr int kQueues = 300, kEach = 4000;
  static_assert(std::size_t{kQueues} * kEach * QueueEntry::kBytes > QueueStore::kKeptBytesMax);
  testing::MemoryFileSystem fs;
  QueueStore store(fs, "/cq", kEach * QueueEntry::kBytes);
  std::int64_t position = 0;
  for (int id = 0; id < kQueues; ++id) {
    for (int i = 0; i < kEach; ++i, position += 50) {
      store.append("A", id, QueueOffset(i), entry(position), LogPosition(position + 50));
    }
  }
  ASSERT_TRUE(store.write_back());
  EXPECT_LE(store.memory_bytes(), QueueStore::kKeptBytesMax);
  EXPECT_EQ(store.find("A", 0)->at(QueueOffset(7))->position, LogPosition(350));
  EXPECT_EQ(store.place_count(), std::size_t{kQueues});
  ASSERT_TRUE(store.remove_topic("A"));
  EXPECT_EQ(store.place_count(), 0U);
}

// Committed records are never dropped: whoever gave the offset counts from 0 again.
TEST(QueueStore, ALaterMessageWithOffset0BeginsTheQueueAnew) {
  testing::MemoryFileSystem fs;
  QueueStore store(fs, "/cq", kFileBytes);
  for (int i = 0; i < 5; ++i) {
    store.append("A", 1, QueueOffset(i), entry(i * 50), LogPosition(i * 50 + 50));
  }
  ASSERT_TRUE(store.write_back());
  store.append("A", 1, QueueOffset(0), entry(0), LogPosition(50));  // it comes again
  EXPECT_EQ(store.get("A", 1).max(), QueueOffset(5));
  store.append("A", 1, QueueOffset(0), entry(500), LogPosition(550));
  EXPECT_EQ(store.get("A", 1).max(), QueueOffset(1));
  EXPECT_EQ(store.get("A", 1).at(QueueOffset(0))->position, LogPosition(500));
}

// Somebody removed the queues to have them rebuilt, and a power cut brought back a later file.
TEST(QueueStore, AFileLeftOverHidesNoMessageThatComesAgain) {
  testing::MemoryFileSystem fs;
  {
    QueueStore before(fs, "/cq", kFileBytes);
    for (std::int64_t i = 0; i < 250; ++i) {
      before.append("T", 0, QueueOffset(i), entry(i * 50), LogPosition((i + 1) * 50));
    }
    ASSERT_TRUE(before.write_back());
  }
  ASSERT_TRUE(fs.remove("/cq/T/0/00000000000000000000"));
  ASSERT_TRUE(fs.remove("/cq/T/0/00000000000000004000"));
  const LogPosition begin(30 * 50);
  {
    QueueStore store(fs, "/cq", kFileBytes);
    ASSERT_TRUE(store.load(begin, begin));
    for (std::int64_t i = 30; i < 250; ++i) {
      store.append("T", 0, QueueOffset(i), entry(i * 50), LogPosition((i + 1) * 50));
    }
    ASSERT_TRUE(store.write_back());
  }
  QueueStore again(fs, "/cq", kFileBytes);
  ASSERT_TRUE(again.load(begin, LogPosition(250 * 50)));
  for (std::int64_t i = 30; i < 250; ++i) {
    const auto found = again.get("T", 0).at(QueueOffset(i));
    ASSERT_TRUE(found) << found.error().message;
    EXPECT_EQ(found->position, LogPosition(i * 50));
  }
}

TEST(QueueStore, QueuesOfAnEarlierTopicGo) {
  testing::MemoryFileSystem fs;
  QueueStore store(fs, "/cq", kFileBytes);
  store.append("A", 0, QueueOffset(0), entry(0), LogPosition(50));
  store.append("A", 1, QueueOffset(7), entry(100), LogPosition(150));
  const LogPosition behind_first = LogPosition(0) + entry(0).size;
  ASSERT_TRUE(store.remove_before("A", behind_first));
  EXPECT_EQ(store.find("A", 0), nullptr);
  EXPECT_EQ(store.get("A", 1).max(), QueueOffset(8));
}

// What has been given to messages under way is not given again.
TEST(QueueStore, OffsetsGoOnBehindTheRemovalOfTheirTopic) {
  testing::MemoryFileSystem fs;
  QueueStore store(fs, "/cq", kFileBytes);
  store.append("A", 0, QueueOffset(0), entry(0), LogPosition(50));
  store.get("A", 0).take_next();
  ASSERT_TRUE(store.remove_topic("A"));
  EXPECT_EQ(store.get("A", 0).next(), QueueOffset(2));
  store.append("A", 0, QueueOffset(1), entry(100), LogPosition(150));
  EXPECT_EQ(store.get("A", 0).min(), QueueOffset(1));
  EXPECT_EQ(store.get("A", 0).next(), QueueOffset(2));
}

constexpr int kPowerCuts = 50;

// Loads what a power cut leaves and expects every one of the 300 entries.
void expect_all_after_a_power_cut(const testing::PowerCutFileSystem& disk, std::uint32_t seed) {
  const auto after = disk.after_power_cut(seed);
  QueueStore store(*after, "/store/cq", kFileBytes);
  ASSERT_TRUE(store.load(LogPosition(0), LogPosition(300)));
  for (std::int64_t i = 0; i < 300; ++i) {
    const auto found = store.get("T", 0).at(QueueOffset(i));
    ASSERT_TRUE(found) << "power cut " << seed << ": " << found.error().message;
    ASSERT_EQ(found->position, LogPosition(i)) << "power cut " << seed;
  }
}

void append_entries(QueueStore& store, std::int64_t from, std::int64_t to) {
  for (std::int64_t i = from; i < to; ++i) {
    store.append("T", 0, QueueOffset(i), entry(i), LogPosition(i + 1));
  }
}

TEST(QueueStore, WhatIsSyncedOutlivesAPowerCut) {
  testing::PowerCutFileSystem disk;
  ASSERT_TRUE(disk.create_directories("/store"));
  ASSERT_TRUE(disk.sync_directory("/"));
  QueueStore store(disk, "/store/cq", kFileBytes);
  ASSERT_TRUE(store.load(LogPosition(0), LogPosition(0)));
  append_entries(store, 0, 300);
  const auto work = store.begin_sync();
  ASSERT_TRUE(work && work->run(disk));
  for (std::uint32_t seed = 0; seed < kPowerCuts; ++seed) expect_all_after_a_power_cut(disk, seed);
}

TEST(QueueStore, ADeletedTopicDoesNotReturnAfterAPowerCut) {
  testing::PowerCutFileSystem disk;
  ASSERT_TRUE(io::create_directories_durably(disk, "/store"));
  QueueStore store(disk, "/store/cq", kFileBytes);
  ASSERT_TRUE(store.load(LogPosition(0), LogPosition(0)));
  store.check_bounds([](std::string_view, LogPosition) { return true; });
  store.append("Deleted", 0, QueueOffset(0), entry(0), LogPosition(1));
  append_entries(store, 1, 2);
  ASSERT_TRUE(store.begin_sync()->run(disk));
  ASSERT_TRUE(store.remove_topic("Deleted"));
  append_entries(store, 2, 3);
  ASSERT_TRUE(store.begin_sync()->run(disk));
  for (std::uint32_t seed = 0; seed < kPowerCuts; ++seed)
    EXPECT_EQ(disk.after_power_cut(seed)->exists("/store/cq/Deleted"), false) << seed;
}

TEST(ConsumeQueue, AFileOfBlanksDoesNotLowerTheFirstOffset) {
  testing::MemoryFileSystem fs;
  ConsumeQueue written(fs, "/cq/T/0", kFileBytes);
  written.append(QueueOffset(7), entry(5000));
  ASSERT_TRUE(written.write_back());
  ConsumeQueue replayed(fs, "/cq/T/0", kFileBytes);
  ASSERT_TRUE(replayed.load(LogPosition(4000), LogPosition(4000), true));
  replayed.append(QueueOffset(7), entry(5000));
  EXPECT_EQ(replayed.min(), QueueOffset(7));
}

// The first entry of a member that joined late stands behind blanks, which are written at once.
TEST(QueueStore, AnEntryBehindManyBlanksIsSyncedToo) {
  constexpr std::int64_t kOffset = 5000;
  testing::PowerCutFileSystem disk;
  ASSERT_TRUE(disk.create_directories("/store"));
  ASSERT_TRUE(disk.sync_directory("/"));
  QueueStore store(disk, "/store/cq", 100 * kFileBytes);
  ASSERT_TRUE(store.load(LogPosition(0), LogPosition(0)));
  append_entries(store, kOffset, kOffset + 1);
  const auto work = store.begin_sync();
  ASSERT_TRUE(work && work->run(disk));
  for (std::uint32_t seed = 0; seed < kPowerCuts; ++seed) {
    const auto after = disk.after_power_cut(seed);
    QueueStore again(*after, "/store/cq", 100 * kFileBytes);
    ASSERT_TRUE(again.load(LogPosition(0), work->up_to));
    ASSERT_TRUE(again.get("T", 0).at(QueueOffset(kOffset))) << "power cut " << seed;
  }
}

// Clients make queues; how many files are open does not follow them.
TEST(QueueStore, ManyQueuesShareAFewOpenFiles) {
  constexpr std::size_t kOpen = 3;
  constexpr std::int32_t kQueues = 40;
  testing::PowerCutFileSystem disk;
  ASSERT_TRUE(disk.create_directories("/store"));
  ASSERT_TRUE(disk.sync_directory("/"));
  QueueStore store(disk, "/store/cq", kFileBytes, kOpen);
  ASSERT_TRUE(store.load(LogPosition(0), LogPosition(0)));
  for (std::int64_t i = 0; i < 10L * kQueues; ++i) {
    const auto queue = static_cast<std::int32_t>(i % kQueues);
    store.append("T", queue, QueueOffset(i / kQueues), entry(i), LogPosition(i + 1));
    if (i % 100 == 0) {
      ASSERT_TRUE(store.write_back());
    }
    EXPECT_LE(store.open_files(), kOpen);
  }
  const auto work = store.begin_sync();
  ASSERT_TRUE(work && work->run(disk));
  EXPECT_LE(store.open_files(), kOpen);
  for (std::uint32_t seed = 0; seed < 10; ++seed) {
    const auto after = disk.after_power_cut(seed);
    QueueStore again(*after, "/store/cq", kFileBytes, kOpen);
    ASSERT_TRUE(again.load(LogPosition(0), LogPosition(10L * kQueues)));
    EXPECT_LE(again.open_files(), kOpen);
    for (std::int64_t i = 0; i < 10L * kQueues; ++i) {
      const auto found =
          again.get("T", static_cast<std::int32_t>(i % kQueues)).at(QueueOffset(i / kQueues));
      ASSERT_TRUE(found) << found.error().message;
      ASSERT_EQ(found->position, LogPosition(i));
    }
  }
}

TEST(QueueStore, WhatIsDeletedMeanwhileNeedsNoSync) {
  testing::MemoryFileSystem fs;
  QueueStore store(fs, "/cq", kFileBytes);
  store.append("A", 0, QueueOffset(0), entry(0), LogPosition(50));
  const auto work = store.begin_sync();
  ASSERT_TRUE(work);
  ASSERT_TRUE(store.remove_topic("A"));
  EXPECT_TRUE(work->run(fs));
}

TEST(QueueStore, WhatAKilledStartMadeIsSyncedByTheNext) {
  testing::PowerCutFileSystem disk;
  ASSERT_TRUE(disk.create_directories("/store"));
  ASSERT_TRUE(disk.sync_directory("/"));
  {
    QueueStore killed(disk, "/store/cq", kFileBytes);
    ASSERT_TRUE(killed.load(LogPosition(0), LogPosition(0)));
    append_entries(killed, 0, 150);
    ASSERT_TRUE(killed.write_back());
  }
  QueueStore store(disk, "/store/cq", kFileBytes);
  ASSERT_TRUE(store.load(LogPosition(0), LogPosition(0), false));
  append_entries(store, 0, 300);
  const auto work = store.begin_sync();
  ASSERT_TRUE(work && work->run(disk));
  for (std::uint32_t seed = 0; seed < kPowerCuts; ++seed) expect_all_after_a_power_cut(disk, seed);
}

}  // namespace
}  // namespace gantry::index

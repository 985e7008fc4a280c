// SPDX-License-Identifier: Apache-2.0
#include "index/tag_search.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "index/consume_queue.h"
#include "tests/support/memory_file_system.h"

namespace gantry::index {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::int64_t kQueueFileBytes = 20 * 1000;
constexpr std::int64_t kRecordBytes = 50;
const std::atomic<bool> kGoOn{false};

// A topic with messages in random queues, each with one of some tags; parts of the queues are in
// files and parts only in memory.
class TagSearchTest : public ::testing::Test {
 protected:
  TagSearchTest() {
    for (int i = 0; i < 4; ++i) {
      queues_.push_back(
          std::make_unique<ConsumeQueue>(fs_, "/cq/T/" + std::to_string(i), kQueueFileBytes));
    }
  }

  void append(std::size_t queue, std::int64_t tags_code) {
    ConsumeQueue& q = *queues_[queue];
    q.append(q.max(), {LogPosition(end_), static_cast<std::int32_t>(kRecordBytes), tags_code});
    messages_.push_back({LogPosition(end_), tags_code});
    end_ += kRecordBytes;
  }
  void append_many(int count, int tags) {
    for (int i = 0; i < count; ++i) {
      // Most go to the first queue; the last one gets few.
      const std::size_t queue = std::min<std::size_t>(random_() % 8, random_() % queues_.size());
      append(queue, static_cast<std::int64_t>(random_() % static_cast<unsigned>(tags)) + 1);
      if (random_() % 500 == 0) {
        ASSERT_TRUE(queues_[queue]->write_back());
      }
    }
  }
  std::vector<LogPosition> find(const TagSearch& search) const {
    std::vector<QueueView> views;
    for (const auto& queue : queues_) views.push_back(queue->view());
    return find_tagged(std::move(views), search, kGoOn);
  }
  std::vector<LogPosition> expected(const TagSearch& search) const {
    std::vector<LogPosition> found;
    for (auto m = messages_.rbegin(); m != messages_.rend() && found.size() < search.max; ++m) {
      if (m->second == search.tags_code && m->first >= search.range.begin &&
          m->first < search.range.end) {
        found.push_back(m->first);
      }
    }
    return found;
  }

  gantry::testing::MemoryFileSystem fs_;
  std::vector<std::unique_ptr<ConsumeQueue>> queues_;
  std::vector<std::pair<LogPosition, std::int64_t>> messages_;
  std::int64_t end_ = 0;
  std::mt19937 random_{7};
};

TEST_F(TagSearchTest, FindsTheNewestOfAllQueues) {
  append_many(20'000, 300);
  for (const std::size_t max : {0U, 1U, 10U, 1000U}) {
    for (std::int64_t tag = 0; tag < 20; ++tag) {
      const TagSearch search{.tags_code = tag, .max = max};
      EXPECT_EQ(find(search), expected(search)) << "tag " << tag << " max " << max;
    }
  }
}

TEST_F(TagSearchTest, StaysInsideTheRange) {
  append_many(5000, 3);
  for (int i = 0; i < 200; ++i) {
    const auto a = static_cast<std::int64_t>(random_() % static_cast<unsigned>(end_ + 100));
    const auto b = static_cast<std::int64_t>(random_() % static_cast<unsigned>(end_ + 100));
    const TagSearch search{.tags_code = 2,
                           .max = 20,
                           .range = {LogPosition(std::min(a, b)), LogPosition(std::max(a, b))}};
    EXPECT_EQ(find(search), expected(search)) << a << " and " << b;
  }
}

TEST_F(TagSearchTest, PageAfterPageBringsEveryMessageOnce) {
  append_many(8000, 5);
  TagSearch search{.tags_code = 4, .max = 64};
  std::vector<LogPosition> all;
  for (auto page = find(search); !page.empty(); page = find(search)) {
    all.insert(all.end(), page.begin(), page.end());
    search.range.end = page.back();
  }
  search = {.tags_code = 4, .max = 8000};
  EXPECT_GT(all.size(), 1000U);
  EXPECT_EQ(all, expected(search));
}

TEST_F(TagSearchTest, BlanksAndDeletedFilesAreLeftOut) {
  ConsumeQueue& q = *queues_[0];
  for (int i = 0; i < 2500; ++i) append(0, 1);
  q.append(q.max() + 1500, {LogPosition(end_), static_cast<std::int32_t>(kRecordBytes), 1});
  ASSERT_TRUE(q.write_back());
  std::vector<QueueView> views;
  views.push_back(q.view());
  ASSERT_TRUE(fs_.remove("/cq/T/0/00000000000000000000"));
  const auto found = find_tagged(std::move(views), {.tags_code = 1, .max = 5000}, kGoOn);
  ASSERT_EQ(found.size(), 1501U);
  EXPECT_EQ(found.front(), LogPosition(end_));
  EXPECT_EQ(found.back(), LogPosition(1000 * kRecordBytes));
}

TEST_F(TagSearchTest, ATopicWithoutMessagesHasNone) {
  EXPECT_THAT(find({.tags_code = 1, .max = 10}), IsEmpty());
  append(2, 1);
  EXPECT_THAT(find({.tags_code = 1, .max = 10}), ElementsAre(LogPosition(0)));
}

}  // namespace
}  // namespace gantry::index

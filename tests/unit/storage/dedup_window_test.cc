// SPDX-License-Identifier: Apache-2.0
#include "storage/dedup_window.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "storage/digest_text.h"

namespace gantry::storage {
namespace {

std::vector<LogPosition> candidates_in(const DedupWindow& window, std::uint64_t digest) {
  std::vector<LogPosition> found;
  window.find(digest, found);
  return found;
}

TEST(DedupWindow, FindsWhatAListFindsThroughGrowthEvictionAndTruncation) {
  constexpr std::size_t kCapacity = 3000;
  std::mt19937_64 random(1);
  DedupWindow window(kCapacity, 7);
  std::deque<std::pair<std::uint64_t, LogPosition>> list;
  LogPosition end(0);
  for (int step = 0; step < 12'000; ++step) {
    const std::uint64_t digest = (random() % 4000) << DedupEntry::kTimeBits;
    if (step % 4 == 0) {
      std::vector<LogPosition> expected;
      for (const auto& [other, position] : list) {
        if (other == digest) expected.insert(expected.begin(), position);
      }
      expected.resize(std::min(expected.size(), DedupWindow::kCandidatesMax));
      ASSERT_EQ(candidates_in(window, digest), expected) << step;
    }
    end += 100;
    window.add(DedupEntry::of(digest, end, step));
    list.emplace_back(digest, end);
    if (list.size() > kCapacity) list.pop_front();
    if (random() % 100 == 0) {
      end = end - 1500;
      window.drop_from(end + 1);
      while (!list.empty() && list.back().second > end) list.pop_back();
    }
    ASSERT_EQ(window.size(), list.size());
  }
}

TEST(DedupWindow, TheCommitOfALeadersEntryAddsNothing) {
  DedupWindow window(10, 0);
  for (const int position : {100, 200, 100, 200})
    window.add(DedupEntry::of(0, LogPosition(position), 0));
  EXPECT_THAT(candidates_in(window, 0), ::testing::ElementsAre(LogPosition(200), LogPosition(100)));
}

TEST(DedupWindow, AnEntryKeepsItsTimeAcrossTheWrap) {
  const std::int64_t wrap_ms = (std::int64_t{107} << DedupEntry::kTimeBits) * 1000;
  for (const std::int64_t stored_ms : {wrap_ms - 1500, wrap_ms + 500}) {
    for (const std::int64_t now_ms : {wrap_ms - 86'400'000, wrap_ms + 86'400'000}) {
      EXPECT_EQ(DedupEntry::of(UINT64_MAX, LogPosition(1), stored_ms).store_ms(now_ms),
                stored_ms + 500);
    }
  }
}

TEST(DigestText, HasTheDocumentedFormat) {
  EXPECT_EQ(DigestText(0x0123456789ABCDEFU).view(), "acegikmobdfhjlnp");
  EXPECT_EQ(DigestText::parse("acegikmobdfhjlnp"), 0x0123456789ABCDEFU);
  EXPECT_EQ(DigestText::parse("short"), 0U);
}

}  // namespace
}  // namespace gantry::storage

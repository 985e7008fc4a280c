// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "backup/recovery_points.h"

namespace gantry::backup {
namespace {

using Minutes = std::vector<std::int64_t>;
constexpr std::int64_t kMinuteMs = 60'000;

Minutes kept_of(const Minutes& made, std::int64_t now, bool keeps_newest = true) {
  std::vector<RecoveryPoint> points;
  for (const std::int64_t minute : made) points.push_back({"", {}, minute * kMinuteMs});
  const PointRetention retention{now * kMinuteMs, (now - 1440) * kMinuteMs, keeps_newest};
  Minutes kept;
  for (std::size_t i = 0; i < points.size(); ++i) {
    if (retention.keeps(points, i)) kept.push_back(made[i]);
  }
  return kept;
}

TEST(PointRetention, KeepsOnePerHourAndTheLastFew) {
  Minutes points;
  for (std::int64_t now = 0; now <= 3030; ++now) {
    points.push_back(now);
    points = kept_of(points, now);
  }
  EXPECT_EQ(points.size(), 24U + 10U);
  EXPECT_EQ(points.front(), 1620);
}

TEST(PointRetention, KeepsTheStateBeforeAChangeToAnIdleSet) {
  EXPECT_EQ(kept_of({5, 9000}, 9600), (Minutes{5, 9000}));
  EXPECT_EQ(kept_of({5, 9000}, 90'000), Minutes{9000});
}

TEST(PointRetention, DisabledPointsGoAfterTheDelay) {
  EXPECT_EQ(kept_of({0, 5}, 100, false), (Minutes{0, 5}));
  EXPECT_EQ(kept_of({0, 5}, 2000, false), Minutes{});
}

}  // namespace
}  // namespace gantry::backup

// SPDX-License-Identifier: Apache-2.0
#include "base/saturating.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace gantry {
namespace {

TEST(Saturating, StopsAtBothEnds) {
  EXPECT_EQ(saturating_add(2, -3), -1);
  EXPECT_EQ(saturating_add(INT32_MAX, 1), INT32_MAX);
  EXPECT_EQ(saturating_add(INT64_MIN, -1), INT64_MIN);
  EXPECT_EQ(saturating_sub(2, -3), 5);
  EXPECT_EQ(saturating_sub(0, INT32_MIN), INT32_MAX);
  EXPECT_EQ(saturating_sub(INT64_MIN, 1), INT64_MIN);
}

}  // namespace
}  // namespace gantry

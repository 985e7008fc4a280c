// SPDX-License-Identifier: Apache-2.0
#include "storage/level_limit.h"

#include <gtest/gtest.h>

#include "state/commands.h"

namespace gantry::storage {
namespace {

TEST(LevelLimit, AFileNamesTheLimitOrLiftsIt) {
  EXPECT_EQ(limit_of_file("18", 11), 18);
  EXPECT_EQ(limit_of_file("18\n", state::kBaseFeatureLevel), 18);
  EXPECT_EQ(limit_of_file("0", 11), kNoLevelLimit);
}

TEST(LevelLimit, WithoutAValidFileASetKeepsItsLevel) {
  EXPECT_EQ(limit_of_file(std::nullopt, 11), 11);
  for (const char* text : {"", "none", "-1", "19 ", "99999999999"})
    EXPECT_EQ(limit_of_file(text, 11), 11) << text;
}

}  // namespace
}  // namespace gantry::storage

// SPDX-License-Identifier: Apache-2.0
#include "secrets/reloadable.h"

#include <gtest/gtest.h>
#include <sys/prctl.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "logging/log.h"
#include "secrets/secret_text.h"

namespace gantry::secrets {
namespace {

using Lines = std::vector<std::string>;

class RenewedTest : public testing::Test, private Clock {
 protected:
  ~RenewedTest() override { std::filesystem::remove(path); }
  Result<Reloadable<Lines>> follow() {
    return Reloadable<Lines>::from({path}, [this] { return read_lines(path); }, *this);
  }

  const std::string path = testing::TempDir() + random_secret();
  std::int64_t now_us = 0;

 private:
  std::int64_t wall_ms() const override { return 0; }
  std::int64_t steady_us() const override { return now_us; }
};

TEST_F(RenewedTest, ABlankLineIsNoSecret) {
  std::ofstream(path) << " \t\nwith a blank \n  \n";
  EXPECT_EQ(follow().value().get(), Lines{"with a blank "});
}

TEST_F(RenewedTest, FollowsItsFileOncePerInterval) {
  std::ofstream(path) << "old";
  const auto lines = follow().value();
  std::ofstream(path) << "new\r\n\nold\n";
  EXPECT_EQ(lines.get(), Lines{"old"});
  now_us += FileWatch::kIntervalUs;
  EXPECT_EQ(lines.get(), (Lines{"new", "old"}));
}

TEST_F(RenewedTest, KeepsItsValueWhileTheFileIsUselessAndSaysSoOnce) {
  std::ofstream(path) << "old";
  const auto lines = follow().value();
  const std::int64_t errors = logging::error_count();
  std::ofstream(path) << "\n";
  for (int i = 0; i < 3; ++i) {
    now_us += FileWatch::kIntervalUs;
    EXPECT_EQ(lines.get(), Lines{"old"});
  }
  EXPECT_EQ(logging::error_count(), errors + 1);
  std::ofstream(path) << "mended";
  now_us += FileWatch::kIntervalUs;
  EXPECT_EQ(lines.get(), Lines{"mended"});
}

TEST_F(RenewedTest, AMissingFileIsAnErrorAtTheStart) {
  EXPECT_EQ(follow().error().message, path + " cannot be read: No such file or directory");
}

TEST_F(RenewedTest, AProcessWithSecretsLeavesNoCoreFileUnlessItIsAskedTo) {
  std::ofstream(path) << "secret";
  ASSERT_EQ(::prctl(PR_SET_DUMPABLE, 1, 0, 0, 0), 0);
  ::setenv("GANTRY_CORE_FILES", "1", 1);
  ASSERT_TRUE(follow());
  EXPECT_EQ(::prctl(PR_GET_DUMPABLE, 0, 0, 0, 0), 1);
  ::unsetenv("GANTRY_CORE_FILES");
  ASSERT_TRUE(follow());
  EXPECT_EQ(::prctl(PR_GET_DUMPABLE, 0, 0, 0, 0), 0);
}

}  // namespace
}  // namespace gantry::secrets

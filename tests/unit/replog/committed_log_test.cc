// SPDX-License-Identifier: Apache-2.0
#include "replog/committed_log.h"

#include <gtest/gtest.h>

#include "sim/power_cut_file_system.h"
#include "tests/unit/replog/log_test_util.h"

namespace gantry::replog {
namespace {

class CommittedLogTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(rig.start());
    for (int i = 0; i < 30; ++i)
      rig.on_shard([&] { EXPECT_TRUE(rig.append(std::string(200, 'x'))); });
    rig.on_shard([&] {
      EXPECT_TRUE(rig.log->stop());
      file.emplace(*rig.log, begin, end);
    });
    copy = file->first_records(begin, end);
    ASSERT_EQ(copy.to, end);
  }

  const std::string path = "/store/commitlog/" + position_file_name(0);
  const LogPosition begin{0}, end{8192};
  gantry::testing::PowerCutFileSystem fs;
  LogRig rig{fs};
  std::optional<CommittedLog> file;
  CommittedLog::Records copy;
};

TEST_F(CommittedLogTest, FindsAndRepairsEverySector) {
  const auto intact = fs.bytes(path);
  for (std::int64_t at = 0; at < std::ssize(copy.bytes); at += 512) {
    for (const char filler : {'\0', '\x17'}) {
      EXPECT_TRUE(file->find_damage(begin + at, begin + at + 1).empty());
      fs.overwrite(path, static_cast<std::size_t>(at), std::string(512, filler));
      EXPECT_EQ(file->find_damage(begin + at, begin + at + 512).size(), 1U) << at;
      ASSERT_TRUE(file->overwrite(copy));
      EXPECT_EQ(fs.bytes(path), intact);
    }
  }
}

TEST_F(CommittedLogTest, RefusesAWrongCopy) {
  const auto intact = fs.bytes(path);
  std::vector wrong(4, copy);
  wrong[0].bytes[1000] ^= 1;
  wrong[1].bytes.pop_back();
  wrong[2].from += 1;
  wrong[3].to += end.v;
  for (const CommittedLog::Records& records : wrong) EXPECT_FALSE(file->overwrite(records));
  EXPECT_EQ(fs.bytes(path), intact);
}

}  // namespace
}  // namespace gantry::replog

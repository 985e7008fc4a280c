// SPDX-License-Identifier: Apache-2.0
#include "replog/hard_state.h"

#include <gtest/gtest.h>

#include <limits>

#include "tests/support/memory_file_system.h"

namespace gantry::replog {
namespace {

constexpr std::int64_t kHardStateBytes = 4096;

std::unique_ptr<HardStateFile> open(io::FileSystem& disk) {
  bool created = false;
  auto file =
      HardStateFile::open(disk, "/hardstate", kHardStateBytes, std::string(32, 'a'), &created);
  EXPECT_TRUE(file.has_value()) << file.error().message;
  return file ? std::move(*file) : nullptr;
}

TEST(HardStateFile, WhatWasWrittenIsReadAgain) {
  testing::MemoryFileSystem disk;
  HardState state = open(disk)->state();
  state.term = Term(7);
  state.proofs_required = true;
  ASSERT_TRUE(open(disk)->save(state));
  EXPECT_EQ(open(disk)->state().term, Term(7));
  EXPECT_TRUE(open(disk)->state().proofs_required);
}

TEST(HardStateFile, WhatCouldNotBeReadAgainIsNotWritten) {
  testing::MemoryFileSystem disk;
  const auto file = open(disk);
  HardState state = file->state();
  state.term = Term(std::numeric_limits<std::int64_t>::min());  // one behind the last one
  EXPECT_FALSE(file->save(state));
  state = file->state();
  state.member_uuid = "short";
  EXPECT_FALSE(file->save(state));
  EXPECT_EQ(open(disk)->state().member_uuid, std::string(32, 'a'));
}

}  // namespace
}  // namespace gantry::replog

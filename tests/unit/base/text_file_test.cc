// SPDX-License-Identifier: Apache-2.0
#include "base/text_file.h"

#include <gtest/gtest.h>

#include <sstream>
#include <string>
#include <vector>

namespace gantry {
namespace {

using namespace std::string_literals;
using Lines = std::vector<std::string>;

Lines read_all(const std::string& bytes) {
  std::istringstream in(bytes);
  LineReader reader(in);
  Lines lines;
  for (std::string line; reader.next(line).value();) lines.push_back(line);
  return lines;
}

TEST(TextFile, EveryWayOfSavingGivesTheSameLines) {
  const Lines expected = {"a", "\xC3\xA4"};
  for (const std::string& bytes :
       {"a\n\xC3\xA4\n"s, "a\r\n\xC3\xA4"s, "a\r\xC3\xA4\r"s, "\xEF\xBB\xBF"s + "a\n\xC3\xA4",
        "\xFF\xFE"s + "a\0\r\0\n\0\xE4\0"s, "\xFE\xFF\0a\0\n\0\xE4"s}) {
    EXPECT_EQ(split_lines(decode_text(bytes).value()), expected) << bytes;
    EXPECT_EQ(read_all(bytes), expected) << bytes;
  }
}

TEST(TextFile, SurrogatePairsBecomeOneCharacter) {
  EXPECT_EQ(decode_text("\xFF\xFE\x3D\xD8\x00\xDE"s), "\xF0\x9F\x98\x80");
}

TEST(TextFile, IncompleteUtf16AndUtf32AreRefused) {
  EXPECT_FALSE(decode_text("\xFF\xFE"s + "a\0b"s));
  EXPECT_FALSE(decode_text("\xFF\xFE\0\0a\0\0\0"s));
}

TEST(TextFile, ACarriageReturnWithinALineStays) {
  EXPECT_EQ(read_all("a\rb\nc\n"), (Lines{"a\rb", "c"}));
}

}  // namespace
}  // namespace gantry

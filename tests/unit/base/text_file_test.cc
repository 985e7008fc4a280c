// SPDX-License-Identifier: Apache-2.0
#include "base/text_file.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <vector>

namespace gantry {
namespace {

using namespace std::string_literals;
using Lines = std::vector<std::string>;

TEST(TextFile, EveryWayOfSavingGivesTheSameLines) {
  const Lines expected = {"a", "\xC3\xA4"};
  for (const std::string& bytes :
       {"a\n\xC3\xA4\n"s, "a\r\n\xC3\xA4"s, "a\r\xC3\xA4\r"s, "\xEF\xBB\xBF"s + "a\n\xC3\xA4",
        "\xFF\xFE"s + "a\0\r\0\n\0\xE4\0"s, "\xFE\xFF\0a\0\n\0\xE4"s}) {
    EXPECT_EQ(split_lines(decode_text(bytes).value()), expected) << bytes;
  }
}

TEST(TextFile, SurrogatePairsBecomeOneCharacter) {
  EXPECT_EQ(decode_text("\xFF\xFE\x3D\xD8\x00\xDE"s), "\xF0\x9F\x98\x80");
}

TEST(TextFile, IncompleteUtf16AndUtf32AreRefused) {
  EXPECT_FALSE(decode_text("\xFF\xFE"s + "a\0b"s));
  EXPECT_FALSE(decode_text("\xFF\xFE\0\0a\0\0\0"s));
}

TEST(TextFile, Utf16WithoutAMarkIsRefusedWithTheRemedy) {
  EXPECT_TRUE(decode_text("a\0=\0b\0"s).error().message.contains("save it as UTF-8"));
  EXPECT_FALSE(decode_text("\xFF\xFE\x3D\xD8"s)) << "half a surrogate pair";
  EXPECT_FALSE(decode_text("\xFF\xFE"s + "a\0\n\0"s + "b=c\n")) << "appended by a shell";
}

TEST(TextFile, ErrorsNameThePathAndTheCause) {
  const std::string path = testing::TempDir() + "text";
  std::ofstream(path) << "four";
  EXPECT_EQ(read_text(path, 4), "four");
  EXPECT_EQ(read_text(path, 3).error().message, path + " is larger than 3 bytes");
  EXPECT_EQ(read_text("/no/such").error().message,
            "/no/such cannot be read: No such file or directory");
  EXPECT_EQ(read_text("/").error().message, "/ cannot be read: Is a directory");
}

}  // namespace
}  // namespace gantry

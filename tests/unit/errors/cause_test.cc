// SPDX-License-Identifier: Apache-2.0
#include "errors/cause.h"

#include <gtest/gtest.h>

namespace gantry {
namespace {

TEST(Cause, the_number_ends_the_first_line) {
  EXPECT_EQ(numbered(Cause::kNoTopic, "no topic"), "no topic [GTY-201]");
  EXPECT_EQ(numbered(Cause::kNoTopic, "no topic\nSee"), "no topic [GTY-201]\nSee");
}

TEST(Cause, a_quoted_message_keeps_its_number) {
  const Error quoted{ErrorCode::kNotFound, "broker a: no topic [GTY-201] (17)"};
  EXPECT_EQ(cause_of(quoted), Cause::kNoTopic);
  EXPECT_EQ(numbered(Cause::kBusy, quoted.message), quoted.message);
  EXPECT_EQ(cause_of({ErrorCode::kNotFound, "no topic"}), Cause::kNotFound);
}

TEST(Cause, only_a_whole_number_in_brackets_counts) {
  for (const char* text :
       {"", "[GTY-", "[GTY-201", "[GTY-20]", "[GTY-2011]", "[GTY-2x1]", "[GTY--20]", "GTY-201"}) {
    EXPECT_FALSE(cause_in(text)) << text;
  }
  EXPECT_EQ(cause_in("topic[GTY-abc] [GTY-201]"), Cause::kNoTopic);
}

TEST(Cause, people_may_type_it_in_several_ways) {
  for (const char* text : {"201", "GTY-201", "[GTY-201]", "no topic [GTY-201] (17)"}) {
    EXPECT_EQ(parse_cause(text), Cause::kNoTopic) << text;
  }
  for (const char* text : {"", "GTY-", "17", "topic"}) EXPECT_FALSE(parse_cause(text)) << text;
}

}  // namespace
}  // namespace gantry

// SPDX-License-Identifier: Apache-2.0
// What tests/interop/wire/sql_tests.py asks of Apache RocketMQ too, and where a mistake is.
#include "filter/sql_expression.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "protocol/properties.h"

namespace gantry::filter {
namespace {

using ::testing::HasSubstr;

std::string properties(const std::map<std::string, std::string>& all) {
  std::string text;
  for (const auto& [name, value] : all) protocol::append_property(text, name, value);
  return text;
}

const std::map<char, std::string> kMessages = {
    {'a', properties({{"n", "5"}, {"s", "red"}, {"b", "true"}, {"TAGS", "x"}})},
    {'b', properties({{"n", "-3"}, {"s", "it's"}, {"b", "false"}, {"d", "2.5"}})},
    {'c', properties({{"n", "10"}, {"s", "Red"}})},
    {'d', properties({{"t", "5"}})},
    {'e', properties({{"n", "five"}, {"d", "7"}})},
};

std::string matching(const std::string& text) {
  const auto expression = SqlExpression::parse(text);
  if (!expression) return expression.error().message;
  std::string found;
  for (const auto& [name, message] : kMessages) {
    if (expression->matches(message)) found += name;
  }
  return found;
}

TEST(SqlExpression, Matches) {
  const std::map<std::string, std::string> expected = {
      {"n = 5", "a"},
      {"n = '5'", "a"},
      {"n <> 5", "bc"},
      {"n > 4", "ac"},
      {"n >= 5 AND n < 10", "a"},
      {"n BETWEEN 5 AND 10", "ac"},
      {"n NOT BETWEEN 5 AND 10", "b"},
      {"n = -3", "b"},
      {"n > -4.5", "abc"},
      {"d > 2", "e"},
      {"d > 2.0", "be"},
      {"d = 2.5", "b"},
      {"s = 'red'", "a"},
      {"s <> 'red'", "bc"},
      {"s = 'it''s'", "b"},
      {"s IN ('red', 'Red')", "ac"},
      {"s NOT IN ('red', 'Red')", "b"},
      {"s IS NULL", "de"},
      {"s IS NOT NULL", "abc"},
      {"b = TRUE", "a"},
      {"b = FALSE", "b"},
      {"b IS NULL", "cde"},
      {"n = 5 OR s = 'Red'", "ac"},
      {"n = 5 OR n = 10 AND s = 'Red'", "ac"},
      {"(n = 5 OR n = 10) AND s = 'Red'", "c"},
      {"NOT (n = 5)", "bc"},
      {"NOT (s = 'red')", "bc"},
      {"NOT (s IS NULL)", "abc"},
      {"TAGS = 'x'", "a"},
      {"N = 5", ""},
      {"5 = n", "a"},
      {"s CONTAINS 'ed'", "ac"},
      {"s NOT CONTAINS 'ed'", "b"},
      {"s STARTSWITH 're'", "a"},
      {"s ENDSWITH 'ed'", "ac"},
      {"n = 5 -- and so on", "a"},
      {"n = /* what */ 5", "a"},
      {"TRUE", "abcde"},
      {"n = 5L", "a"},
      {"n = 1e1", "c"},
      {"n > d", ""},
      {"b", ""},
      {"b AND n = 5", ""},
      {"NOT b", "ab"},
      {"n = 5 = TRUE", "a"},
      {"n = t", ""},
  };
  for (const auto& [text, messages] : expected) EXPECT_EQ(matching(text), messages) << text;
}

TEST(SqlExpression, SaysWhereAMistakeIs) {
  EXPECT_EQ(matching("n ="),
            "at column 4: expected a property, a number, a quoted string, TRUE, "
            "FALSE, NULL or (, found the end");
  EXPECT_EQ(matching("n = 5 5"), "at column 7: expected AND, OR or the end, found a number");
  EXPECT_EQ(matching("s LIKE 'r%'"), "at column 3: expected AND, OR or the end, found 'LIKE'");
  EXPECT_EQ(matching("n ~ 5"), "at column 3: unexpected '~'");
  EXPECT_EQ(matching("n = 'x"), "at column 5: the string has no closing quote");
  EXPECT_EQ(matching("n /* 5"), "at column 3: the comment is not closed");
  EXPECT_THAT(matching("s > 'a'"), HasSubstr("column 5: expected a number"));
  EXPECT_THAT(matching("n IN (1)"), HasSubstr("column 7: expected a quoted string"));
  EXPECT_THAT(matching("n BETWEEN 10 AND 5"), HasSubstr("column 11: expected two numbers"));
  EXPECT_THAT(matching("(n = 5"), HasSubstr("column 7: expected )"));
  EXPECT_THAT(matching(""), HasSubstr("column 1"));
  EXPECT_THAT(matching("99999999999999999999"), HasSubstr("too large"));
}

TEST(SqlExpression, HasBounds) {
  const std::string deep(1000, '(');
  EXPECT_THAT(matching(deep + "n" + std::string(1000, ')')), HasSubstr("fewer levels"));
  EXPECT_THAT(matching(std::string(SqlExpression::kTextMax + 1, ' ')), HasSubstr("at most"));
  std::string long_one = "n = 5";
  while (long_one.size() < 16000) long_one += " OR n = 5";
  EXPECT_EQ(matching(long_one), "a");
}

// What one expression costs grows with its length, however it is put together.
TEST(SqlExpression, ChainsHaveBounds) {
  const auto chain = [](std::string_view link, int links) {
    std::string text = "n";
    for (int i = 0; i < links; ++i) text += link;
    return matching(text);
  };
  EXPECT_EQ(chain(" BETWEEN 1 AND 2", 90), "");
  for (const std::string_view link :
       {" = n", " < n", " IS NULL", " BETWEEN 1 AND 2", " IN ('a')"}) {
    EXPECT_THAT(chain(link, 900), HasSubstr("fewer levels")) << link;
  }
}

}  // namespace
}  // namespace gantry::filter

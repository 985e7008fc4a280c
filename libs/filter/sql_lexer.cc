// SPDX-License-Identifier: Apache-2.0
#include "filter/sql_lexer.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <charconv>

namespace gantry::filter {
namespace {

constexpr std::array<std::string_view, 12> kKeywords = {"NOT",   "AND",  "OR",         "BETWEEN",
                                                        "IN",    "IS",   "CONTAINS",   "NULL",
                                                        "FALSE", "TRUE", "STARTSWITH", "ENDSWITH"};

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool begins_name(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == '$';
}
bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r' || c == '\f'; }

std::string in_capitals(std::string_view word) {
  std::string text(word);
  for (char& c : text) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return text;
}

std::unexpected<Error> wrong(std::size_t at, std::string_view what) {
  return make_error(ErrorCode::kInvalidArgument, fmt::format("at column {}: {}", at + 1, what));
}

}  // namespace

// Skips whitespace and comments. Returns false for an unterminated comment.
bool SqlLexer::skip_blanks() {
  while (at_ < text_.size()) {
    const std::string_view rest = text_.substr(at_);
    if (is_blank(rest.front())) {
      ++at_;
    } else if (rest.starts_with("--")) {
      at_ = std::min(text_.find_first_of("\r\n", at_), text_.size());
    } else if (rest.starts_with("/*")) {
      const std::size_t end = text_.find("*/", at_ + 2);
      if (end == std::string_view::npos) return false;
      at_ = end + 2;
    } else {
      return true;
    }
  }
  return true;
}

Result<SqlToken> SqlLexer::next() {
  if (!skip_blanks()) return wrong(at_, "the comment is not closed");
  SqlToken token;
  token.column = at_ + 1;
  if (at_ == text_.size()) return token;
  const char c = text_[at_];
  const char following = at_ + 1 < text_.size() ? text_[at_ + 1] : '\0';
  if (is_digit(c) || (c == '.' && is_digit(following))) return read_number();
  if (c == '\'') return read_text();
  if (begins_name(c)) return read_word();
  for (const std::string_view symbol : {"<>", "<=", ">=", "=", "<", ">", "(", ")", ",", "+", "-"}) {
    if (!text_.substr(at_).starts_with(symbol)) continue;
    token.kind = SqlToken::Kind::kSymbol;
    token.text = symbol;
    at_ += symbol.size();
    return token;
  }
  return wrong(at_, fmt::format("unexpected '{}'", c));
}

Result<SqlToken> SqlLexer::read_number() {
  SqlToken token;
  token.column = at_ + 1;
  const char* const begin = text_.data() + at_;
  const char* const end = text_.data() + text_.size();
  const auto whole = std::from_chars(begin, end, token.integer);
  const auto decimal = std::from_chars(begin, end, token.decimal);
  if (decimal.ec != std::errc()) return wrong(at_, "the number is too large");
  token.kind = SqlToken::Kind::kDecimal;
  const char* rest = decimal.ptr;
  if (whole.ptr == decimal.ptr) {
    if (whole.ec != std::errc()) return wrong(at_, "the number is too large");
    token.kind = SqlToken::Kind::kInteger;
    if (rest != end && (*rest == 'L' || *rest == 'l')) ++rest;
  }
  at_ = static_cast<std::size_t>(rest - text_.data());
  return token;
}

// A quote inside a string is written twice.
Result<SqlToken> SqlLexer::read_text() {
  SqlToken token;
  token.kind = SqlToken::Kind::kText;
  token.column = at_ + 1;
  for (std::size_t i = at_ + 1; i < text_.size(); ++i) {
    if (text_[i] == '\'') {
      if (i + 1 == text_.size() || text_[i + 1] != '\'') {
        at_ = i + 1;
        return token;
      }
      ++i;
    }
    token.text += text_[i];
  }
  return wrong(at_, "the string has no closing quote");
}

SqlToken SqlLexer::read_word() {
  SqlToken token;
  token.column = at_ + 1;
  std::size_t end = at_ + 1;
  while (end < text_.size() && (begins_name(text_[end]) || is_digit(text_[end]))) ++end;
  const std::string_view word = text_.substr(at_, end - at_);
  at_ = end;
  token.text = in_capitals(word);
  const bool keyword = std::ranges::find(kKeywords, token.text) != kKeywords.end();
  token.kind = keyword ? SqlToken::Kind::kKeyword : SqlToken::Kind::kName;
  if (!keyword) token.text = word;
  return token;
}

}  // namespace gantry::filter

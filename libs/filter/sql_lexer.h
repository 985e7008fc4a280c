// SPDX-License-Identifier: Apache-2.0
// Splits an SQL92 expression into tokens.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gantry::filter {

struct SqlToken {
  enum class Kind : std::uint8_t { kEnd, kName, kKeyword, kSymbol, kInteger, kDecimal, kText };
  Kind kind = Kind::kEnd;
  std::string text;  // a keyword in capitals; a text without its quotes
  std::int64_t integer = 0;
  double decimal = 0;
  std::size_t column = 0;  // 1-based

  bool is(std::string_view keyword_or_symbol) const {
    return (kind == Kind::kKeyword || kind == Kind::kSymbol) && text == keyword_or_symbol;
  }
};

class SqlLexer {
 public:
  explicit SqlLexer(std::string_view text) : text_(text) {}
  Result<SqlToken> next();

 private:
  bool skip_blanks();
  Result<SqlToken> read_number();
  Result<SqlToken> read_text();
  SqlToken read_word();

  std::string_view text_;
  std::size_t at_ = 0;
};

}  // namespace gantry::filter

// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "filter/sql_expression.h"
#include "filter/sql_lexer.h"

namespace gantry::filter {

using Kind = SqlExpression::Kind;
using Node = SqlExpression::Node;

// One function for each precedence level, from the lowest to the highest:
//   OR, AND, = <> and IS, the other comparisons, - and NOT.
class SqlParser {
 public:
  explicit SqlParser(std::string_view text) : lexer_(text) {}

  Result<SqlExpression> parse() {
    GANTRY_TRY(advance());
    GANTRY_TRY(any_of());
    if (token_.kind != SqlToken::Kind::kEnd) return expected("AND, OR or the end");
    return std::move(expression_);
  }

 private:
  using Index = Result<std::uint32_t>;
  static constexpr int kDepthMax = 100;

  Result<void> advance() {
    token_ = GANTRY_TRY(lexer_.next());
    return {};
  }
  // Consumes `word` if it is the next token, and returns whether it was.
  Result<bool> take(std::string_view word) {
    if (!token_.is(word)) return false;
    GANTRY_TRY(advance());
    return true;
  }
  std::unexpected<Error> expected(std::string_view what) const {
    const std::string found =
        token_.kind == SqlToken::Kind::kEnd ? "the end" : "'" + token_.text + "'";
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("at column {}: expected {}, found {}", token_.column, what,
                                  token_.kind == SqlToken::Kind::kInteger ||
                                          token_.kind == SqlToken::Kind::kDecimal
                                      ? "a number"
                                      : found));
  }
  std::uint32_t add_leaf(Node node) {
    expression_.nodes_.push_back(std::move(node));
    return static_cast<std::uint32_t>(expression_.nodes_.size() - 1);
  }
  Index add(Node node) {
    for (const std::uint32_t child : node.children) {
      const int height = this->node(child).height + 1;
      if (height > kDepthMax) return expected("fewer levels");
      node.height = std::max(node.height, static_cast<std::uint8_t>(height));
    }
    return add_leaf(std::move(node));
  }
  const Node& node(std::uint32_t index) const { return expression_.nodes_[index]; }
  bool is_text(std::uint32_t index) const {
    return node(index).kind == Kind::kLiteral &&
           std::holds_alternative<std::string>(node(index).literal);
  }

  Index any_of() { return joined("OR", Kind::kOr, &SqlParser::all_of); }
  Index all_of() { return joined("AND", Kind::kAnd, &SqlParser::equality); }

  Index joined(std::string_view word, Kind kind, Index (SqlParser::*part)()) {
    std::vector<std::uint32_t> parts;
    for (bool more = true; more;) {
      parts.push_back(GANTRY_TRY((this->*part)()));
      more = GANTRY_TRY(take(word));
    }
    return parts.size() == 1 ? parts.front() : add({kind, std::move(parts)});
  }

  Index equality() {
    auto left = comparison();
    while (left) {
      if (token_.is("IS")) {
        left = is_null(*left);
      } else if (token_.is("=") || token_.is("<>")) {
        const Kind kind = token_.is("=") ? Kind::kEqual : Kind::kNotEqual;
        GANTRY_TRY(advance());
        const auto right = GANTRY_TRY(comparison());
        left = add({kind, {*left, right}});
      } else {
        break;
      }
    }
    return left;
  }

  Index is_null(std::uint32_t value) {
    GANTRY_TRY(advance());
    const auto negated = GANTRY_TRY(take("NOT"));
    if (!token_.is("NULL")) return expected("NULL");
    GANTRY_TRY(advance());
    return negate_if(negated, add({Kind::kIsNull, {value}}));
  }

  Index comparison() {
    auto left = unary();
    while (left) {
      if (token_.is("<") || token_.is("<=") || token_.is(">") || token_.is(">=")) {
        left = ordering(*left);
        continue;
      }
      const bool negated = token_.is("NOT");
      if (negated) GANTRY_TRY(advance());
      if (token_.is("BETWEEN")) {
        left = negate_if(negated, between(*left, negated));
      } else if (token_.is("IN")) {
        left = negate_if(negated, one_of(*left));
      } else if (token_.is("CONTAINS") || token_.is("STARTSWITH") || token_.is("ENDSWITH")) {
        left = part_of_text(*left, negated);
      } else if (negated) {
        return expected("BETWEEN, IN, CONTAINS, STARTSWITH or ENDSWITH");
      } else {
        break;
      }
    }
    return left;
  }

  Index negate_if(bool negated, Index value) {
    return negated && value ? add({Kind::kNot, {*value}}) : value;
  }

  // Only numbers have an order.
  Index ordering(std::uint32_t left) {
    const Kind kind = token_.is("<")    ? Kind::kLess
                      : token_.is("<=") ? Kind::kLessOrEqual
                      : token_.is(">")  ? Kind::kGreater
                                        : Kind::kGreaterOrEqual;
    if (is_text(left)) return expected("a number before it: strings cannot be ordered");
    GANTRY_TRY(advance());
    const SqlToken at = token_;
    const auto right = GANTRY_TRY(unary());
    if (is_text(right)) {
      token_ = at;
      return expected("a number: strings cannot be ordered");
    }
    return add({kind, {left, right}});
  }

  // RocketMQ checks the order of the bounds only if there is neither NOT nor a minus sign.
  Index between(std::uint32_t value, bool negated) {
    const int minus_signs = minus_signs_;
    GANTRY_TRY(advance());
    const SqlToken at = token_;
    const auto low = GANTRY_TRY(unary());
    if (!token_.is("AND")) return expected("AND");
    GANTRY_TRY(advance());
    const auto high = GANTRY_TRY(unary());
    if (is_text(low) || is_text(high) ||
        (!negated && minus_signs_ == minus_signs && is_above(low, high))) {
      token_ = at;
      return expected("two numbers, the smaller one first");
    }
    return add({Kind::kBetween, {value, low, high}});
  }

  bool is_above(std::uint32_t low, std::uint32_t high) const {
    const auto number = [&](std::uint32_t index) -> std::optional<double> {
      const Node& literal = node(index);
      if (literal.kind != Kind::kLiteral) return std::nullopt;
      if (const auto* integer = std::get_if<std::int64_t>(&literal.literal)) {
        return static_cast<double>(*integer);
      }
      if (const auto* small = std::get_if<std::int32_t>(&literal.literal)) return *small;
      if (const auto* decimal = std::get_if<double>(&literal.literal)) return *decimal;
      return std::nullopt;
    };
    const auto from = number(low);
    const auto to = number(high);
    return from && to && *from > *to;
  }

  Index one_of(std::uint32_t value) {
    GANTRY_TRY(advance());
    if (!token_.is("(")) return expected("(");
    std::vector<std::uint32_t> children{value};
    do {
      GANTRY_TRY(advance());
      if (token_.kind != SqlToken::Kind::kText) return expected("a quoted string");
      children.push_back(add_leaf({Kind::kLiteral, {}, token_.text}));
      GANTRY_TRY(advance());
    } while (token_.is(","));
    if (!token_.is(")")) return expected("a comma or )");
    GANTRY_TRY(advance());
    return add({Kind::kIn, std::move(children)});
  }

  Index part_of_text(std::uint32_t value, bool negated) {
    const Kind kind = token_.is("CONTAINS")     ? Kind::kContains
                      : token_.is("STARTSWITH") ? Kind::kStartsWith
                                                : Kind::kEndsWith;
    GANTRY_TRY(advance());
    if (token_.kind != SqlToken::Kind::kText) return expected("a quoted string");
    const std::uint32_t part = add_leaf({Kind::kLiteral, {}, token_.text});
    GANTRY_TRY(advance());
    return add({.kind = kind, .children = {value, part}, .is_negated = negated});
  }

  Index unary() {
    if (++depth_ > kDepthMax) return expected("fewer levels");
    auto value = sign_or_primary();
    --depth_;
    return value;
  }

  Index sign_or_primary() {
    if (token_.is("+")) {
      GANTRY_TRY(advance());
      return unary();
    }
    if (!token_.is("-") && !token_.is("NOT")) return primary();
    const Kind kind = token_.is("-") ? Kind::kNegative : Kind::kNot;
    GANTRY_TRY(advance());
    const auto value = GANTRY_TRY(unary());
    if (kind == Kind::kNegative && node(value).kind == Kind::kLiteral) return negative(value);
    return add({kind, {value}});
  }

  Index negative(std::uint32_t literal) {
    auto& value = expression_.nodes_[literal].literal;
    ++minus_signs_;
    if (auto* small = std::get_if<std::int32_t>(&value)) {
      *small = -*small;
    } else if (auto* integer = std::get_if<std::int64_t>(&value)) {
      *integer = -*integer;
    } else if (auto* decimal = std::get_if<double>(&value)) {
      *decimal = -*decimal;
    } else {
      return add({Kind::kNegative, {literal}});
    }
    return literal;
  }

  Index primary() {
    Node value;
    switch (token_.kind) {
      case SqlToken::Kind::kInteger:
        value.literal = token_.integer;
        if (token_.integer <= INT32_MAX) value.literal = static_cast<std::int32_t>(token_.integer);
        break;
      case SqlToken::Kind::kDecimal:
        value.literal = token_.decimal;
        break;
      case SqlToken::Kind::kText:
        value.literal = token_.text;
        break;
      case SqlToken::Kind::kName:
        ++expression_.lookups_;
        value.kind = Kind::kProperty;
        value.literal = token_.text;
        break;
      default:
        if (token_.is("(")) return in_parentheses();
        if (token_.is("TRUE") || token_.is("FALSE")) {
          value.literal = token_.is("TRUE");
        } else if (!token_.is("NULL")) {
          return expected("a property, a number, a quoted string, TRUE, FALSE, NULL or (");
        }
        break;
    }
    GANTRY_TRY(advance());
    return add_leaf(std::move(value));
  }

  Index in_parentheses() {
    GANTRY_TRY(advance());
    const auto value = any_of();
    if (!value) return value;
    if (!token_.is(")")) return expected(")");
    GANTRY_TRY(advance());
    return value;
  }

  SqlLexer lexer_;
  SqlToken token_;
  SqlExpression expression_;
  int depth_ = 0;
  int minus_signs_ = 0;
};

Result<SqlExpression> SqlExpression::parse(std::string_view text) {
  if (text.size() > kTextMax) {
    return make_error(
        ErrorCode::kInvalidArgument,
        fmt::format("the expression has {} bytes, at most {} are allowed", text.size(), kTextMax));
  }
  return SqlParser(text).parse();
}

}  // namespace gantry::filter

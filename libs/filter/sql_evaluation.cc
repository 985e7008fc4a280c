// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cmath>
#include <compare>
#include <cstring>
#include <optional>
#include <utility>

#include "filter/java_numbers.h"
#include "filter/sql_expression.h"
#include "protocol/properties.h"

namespace gantry::filter {

using Kind = SqlExpression::Kind;

namespace {

template <class T>
bool is(const SqlValue& value) {
  return std::holds_alternative<T>(value);
}

// Three-valued: nullopt is unknown. A value that is neither TRUE nor NULL is false.
std::optional<bool> truth(const SqlValue& value) {
  if (is<std::monostate>(value) || is<SqlFailure>(value)) return std::nullopt;
  return is<bool>(value) && std::get<bool>(value);
}

// Properties are strings, so a property is converted to the type of the other operand.
SqlValue converted(const SqlValue& value, const SqlValue& like) {
  const auto* text = std::get_if<std::string_view>(&value);
  if (text == nullptr) return value;
  if (is<bool>(like)) {
    return std::ranges::equal(*text, std::string_view("true"),
                              [](char a, char b) { return (a | 0x20) == b; });
  }
  if (is<std::int32_t>(like) || is<std::int64_t>(like)) {
    const auto integer = parse_java_long(*text);
    if (integer && (is<std::int64_t>(like) || std::in_range<std::int32_t>(*integer)))
      return *integer;
  } else if (const auto decimal = parse_java_double(*text)) {
    return *decimal;
  }
  return SqlFailure();
}

template <class T>
T as_number(const SqlValue& value) {
  if (is<std::int32_t>(value)) return std::get<std::int32_t>(value);
  if (is<std::int64_t>(value)) return static_cast<T>(std::get<std::int64_t>(value));
  return static_cast<T>(std::get<double>(value));
}

// As in Java, NaN is above everything, and -0.0 is below 0.0.
std::strong_ordering order_of(const SqlValue& a, const SqlValue& b) {
  if (!is<double>(a) && !is<double>(b))
    return as_number<std::int64_t>(a) <=> as_number<std::int64_t>(b);
  const auto x = as_number<double>(a), y = as_number<double>(b);
  if (std::isnan(x) || std::isnan(y)) return std::isnan(x) <=> std::isnan(y);
  return std::strong_order(x, y);
}

// The worst case of string_view::find is the product of both sizes.
bool contains(std::string_view text, std::string_view part) {
  return ::memmem(text.data(), text.size(), part.data(), part.size()) != nullptr;
}

SqlValue negation(const SqlValue& value) {
  const auto known = truth(value);
  return known ? SqlValue(!*known) : value;
}

// RocketMQ's equality is not symmetric, for NULL and for booleans.
SqlValue equal(const SqlValue& left, const SqlValue& right) {
  if (is<SqlFailure>(left) || is<SqlFailure>(right)) return SqlFailure();
  if (is<std::monostate>(right)) return is<std::monostate>(left);
  if (is<std::monostate>(left)) return {};
  if (const auto* text = std::get_if<std::string_view>(&right)) {
    if (is<std::string_view>(left)) return std::get<std::string_view>(left) == *text;
    if (is<bool>(left)) return SqlFailure();
  }
  const SqlValue a = converted(left, right), b = converted(right, left);
  if (is<SqlFailure>(a) || is<SqlFailure>(b)) return SqlFailure();
  if (is<bool>(a) || is<bool>(b)) return a.index() == b.index() && truth(a) == truth(b);
  return std::is_eq(order_of(a, b));
}

SqlValue ordered(Kind kind, const SqlValue& left, const SqlValue& right) {
  for (const SqlValue* const value : {&left, &right}) {
    if (is<SqlFailure>(*value)) return *value;
    if (is<std::monostate>(*value) || is<bool>(*value)) return {};
  }
  const SqlValue a = converted(left, right), b = converted(right, left);
  if (is<SqlFailure>(a) || is<SqlFailure>(b)) return SqlFailure();
  const std::strong_ordering order = order_of(a, b);
  return kind == Kind::kLess          ? std::is_lt(order)
         : kind == Kind::kLessOrEqual ? std::is_lteq(order)
         : kind == Kind::kGreater     ? std::is_gt(order)
                                      : std::is_gteq(order);
}

// AND if `decisive` is false, otherwise OR. Parts after a decisive one cannot fail.
SqlValue joined_parts(bool decisive, std::size_t count, const auto& part) {
  bool is_known = true;
  for (std::size_t i = 0; i < count; ++i) {
    const SqlValue value = part(i);
    if (is<SqlFailure>(value)) return value;
    if (truth(value) == decisive) return decisive;
    is_known = is_known && truth(value).has_value();
  }
  return is_known ? SqlValue(!decisive) : SqlValue();
}

}  // namespace

bool SqlExpression::matches(std::string_view properties) const {
  return truth(value_of(static_cast<std::uint32_t>(nodes_.size() - 1), properties)).value_or(false);
}

SqlValue SqlExpression::value_of(std::uint32_t index, std::string_view properties) const {
  const Node& node = nodes_[index];
  const auto child = [&](std::size_t i) { return value_of(node.children[i], properties); };
  switch (node.kind) {
    case Kind::kLiteral:
      return std::visit(
          [](const auto& literal) -> SqlValue {
            if constexpr (std::is_same_v<std::decay_t<decltype(literal)>, std::string>) {
              return std::string_view(literal);
            } else {
              return literal;
            }
          },
          node.literal);
    case Kind::kProperty: {
      const auto value = protocol::find_property(properties, std::get<std::string>(node.literal));
      return value ? SqlValue(*value) : SqlValue();
    }
    case Kind::kNegative:  // the parser negates numbers, and other values cannot be negated
      return is<SqlFailure>(child(0)) ? SqlValue(SqlFailure()) : SqlValue();
    case Kind::kNot:
      return negation(child(0));
    case Kind::kAnd:
    case Kind::kOr:
      return joined_parts(node.kind == Kind::kOr, node.children.size(), child);
    case Kind::kBetween:
      return joined_parts(false, 2, [&, value = child(0)](std::size_t i) {
        return ordered(i == 0 ? Kind::kGreaterOrEqual : Kind::kLessOrEqual, value, child(i + 1));
      });
    case Kind::kIsNull:
      return equal(child(0), {});
    case Kind::kContains:
    case Kind::kStartsWith:
    case Kind::kEndsWith: {
      const std::string& part = std::get<std::string>(nodes_[node.children[1]].literal);
      if (part.empty()) return false;
      const SqlValue value = child(0);
      const auto* text = std::get_if<std::string_view>(&value);
      if (text == nullptr) return is<SqlFailure>(value) ? value : SqlValue(false);
      const bool has_part = node.kind == Kind::kContains     ? contains(*text, part)
                            : node.kind == Kind::kStartsWith ? text->starts_with(part)
                                                             : text->ends_with(part);
      return has_part != node.is_negated;
    }
    case Kind::kIn: {
      const SqlValue value = child(0);
      const auto* text = std::get_if<std::string_view>(&value);
      if (text == nullptr) return truth(value) ? SqlValue(false) : value;
      for (std::size_t i = 1; i < node.children.size(); ++i) {
        if (*text == std::get<std::string>(nodes_[node.children[i]].literal)) return true;
      }
      return false;
    }
    default:
      return comparison(node, properties);
  }
}

SqlValue SqlExpression::comparison(const Node& node, std::string_view properties) const {
  const Node& left = nodes_[node.children[0]];
  const Node& right = nodes_[node.children[1]];
  // The most common comparison, name = 'text', needs no conversion.
  if (node.kind == Kind::kEqual && left.kind == Kind::kProperty && right.kind == Kind::kLiteral) {
    if (const auto* text = std::get_if<std::string>(&right.literal)) {
      const auto value = protocol::find_property(properties, std::get<std::string>(left.literal));
      return value ? SqlValue(*value == *text) : SqlValue();
    }
  }
  const SqlValue a = value_of(node.children[0], properties);
  const SqlValue b = value_of(node.children[1], properties);
  if (node.kind != Kind::kEqual && node.kind != Kind::kNotEqual) return ordered(node.kind, a, b);
  // RocketMQ rejects a comparison with the literal NULL. It is unknown, as in SQL.
  if ((left.kind == Kind::kLiteral && is<std::monostate>(a)) ||
      (right.kind == Kind::kLiteral && is<std::monostate>(b))) {
    return {};
  }
  return node.kind == Kind::kEqual ? equal(a, b) : negation(equal(a, b));
}

std::size_t SqlExpression::memory() const {
  std::size_t bytes = nodes_.capacity() * sizeof(Node);
  for (const Node& node : nodes_) {
    bytes += node.children.capacity() * sizeof(std::uint32_t);
    if (const auto* text = std::get_if<std::string>(&node.literal)) bytes += text->capacity();
  }
  return bytes;
}

}  // namespace gantry::filter

// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <charconv>
#include <cstring>
#include <optional>

#include "filter/sql_expression.h"
#include "protocol/properties.h"

namespace gantry::filter {

using Kind = SqlExpression::Kind;

namespace {

// Three-valued: nullopt is unknown. What is neither TRUE nor NULL is false.
std::optional<bool> truth(const SqlValue& value) {
  if (std::holds_alternative<std::monostate>(value)) return std::nullopt;
  const bool* const boolean = std::get_if<bool>(&value);
  return boolean != nullptr && *boolean;
}
SqlValue to_value(std::optional<bool> truth) { return truth ? SqlValue(*truth) : SqlValue(); }

template <class T>
std::optional<T> number(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  T value{};
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || rest != text.data() + text.size()) return std::nullopt;
  return value;
}

// Properties are texts: one becomes what it is compared with, or NULL.
SqlValue converted(const SqlValue& value, const SqlValue& like) {
  const auto* text = std::get_if<std::string_view>(&value);
  if (text == nullptr) return value;
  if (std::holds_alternative<std::int64_t>(like)) {
    if (const auto integer = number<std::int64_t>(*text)) return *integer;
    return {};
  }
  if (std::holds_alternative<double>(like)) {
    if (const auto decimal = number<double>(*text)) return *decimal;
    return {};
  }
  if (std::holds_alternative<bool>(like)) {
    return std::ranges::equal(*text, std::string_view("true"),
                              [](char a, char b) { return (a | 0x20) == b; });
  }
  return value;
}

std::optional<double> as_decimal(const SqlValue& value) {
  if (const auto* integer = std::get_if<std::int64_t>(&value)) return static_cast<double>(*integer);
  if (const auto* decimal = std::get_if<double>(&value)) return *decimal;
  return std::nullopt;
}

// The worst case of string_view::find is the product of both sizes.
bool contains(std::string_view text, std::string_view part) {
  return ::memmem(text.data(), text.size(), part.data(), part.size()) != nullptr;
}

template <class T>
bool holds(Kind kind, const T& a, const T& b) {
  switch (kind) {
    case Kind::kEqual:
      return a == b;
    case Kind::kNotEqual:
      return a != b;
    case Kind::kLess:
      return a < b;
    case Kind::kLessOrEqual:
      return a <= b;
    case Kind::kGreater:
      return a > b;
    default:
      return a >= b;
  }
}

std::optional<bool> compared(Kind kind, const SqlValue& left, const SqlValue& right) {
  const SqlValue a = converted(left, right);
  const SqlValue b = converted(right, left);
  if (const auto* x = std::get_if<std::int64_t>(&a)) {
    if (const auto* y = std::get_if<std::int64_t>(&b)) return holds(kind, *x, *y);
  }
  const auto x = as_decimal(a);
  const auto y = as_decimal(b);
  if (x && y) return holds(kind, *x, *y);
  if (kind != Kind::kEqual && kind != Kind::kNotEqual) return std::nullopt;
  if (std::holds_alternative<std::monostate>(a) || std::holds_alternative<std::monostate>(b)) {
    return std::nullopt;
  }
  return (a == b) == (kind == Kind::kEqual);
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
    case Kind::kNegative: {
      const auto decimal = as_decimal(converted(child(0), 0.0));
      return decimal ? SqlValue(-*decimal) : SqlValue();
    }
    case Kind::kNot: {
      const auto value = truth(child(0));
      return value ? SqlValue(!*value) : SqlValue();
    }
    case Kind::kAnd:
    case Kind::kOr: {
      const bool decisive = node.kind == Kind::kOr;
      bool known = true;
      for (std::size_t i = 0; i < node.children.size(); ++i) {
        const auto part = truth(child(i));
        if (part == decisive) return decisive;
        known = known && part.has_value();
      }
      return known ? SqlValue(!decisive) : SqlValue();
    }
    case Kind::kBetween: {
      const SqlValue value = child(0);
      const auto above = compared(Kind::kGreaterOrEqual, value, child(1));
      const auto below = compared(Kind::kLessOrEqual, value, child(2));
      if (above == false || below == false) return false;
      return to_value(above ? below : above);
    }
    case Kind::kIsNull:
      return std::holds_alternative<std::monostate>(child(0));
    case Kind::kContains:
    case Kind::kStartsWith:
    case Kind::kEndsWith: {
      const SqlValue value = child(0);
      const auto* text = std::get_if<std::string_view>(&value);
      if (text == nullptr) return {};
      const std::string& part = std::get<std::string>(nodes_[node.children[1]].literal);
      return node.kind == Kind::kContains     ? contains(*text, part)
             : node.kind == Kind::kStartsWith ? text->starts_with(part)
                                              : text->ends_with(part);
    }
    case Kind::kIn: {
      const SqlValue value = child(0);
      if (std::holds_alternative<std::monostate>(value)) return {};
      for (std::size_t i = 1; i < node.children.size(); ++i) {
        if (value == child(i)) return true;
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
  // The most common one, name = 'text', needs no conversion.
  if (node.kind == Kind::kEqual && left.kind == Kind::kProperty && right.kind == Kind::kLiteral) {
    if (const auto* text = std::get_if<std::string>(&right.literal)) {
      const auto value = protocol::find_property(properties, std::get<std::string>(left.literal));
      return value ? SqlValue(*value == *text) : SqlValue();
    }
  }
  return to_value(compared(node.kind, value_of(node.children[0], properties),
                           value_of(node.children[1], properties)));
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

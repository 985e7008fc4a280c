// SPDX-License-Identifier: Apache-2.0
// An SQL92 expression over a message's properties, with which a consumer filters messages. The
// language and its results are RocketMQ's (docs/reference/protocol/sql92.md). Once parsed, it is a
// value that any thread may use.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/result.h"

namespace gantry::filter {

// A property could not be converted. The message does not match, whatever follows.
struct SqlFailure {};
// NULL is monostate. An integer has 32 bits if its literal fits them.
using SqlValue = std::variant<std::monostate, bool, std::int32_t, std::int64_t, double,
                              std::string_view, SqlFailure>;

class SqlExpression {
 public:
  static constexpr std::size_t kTextMax = 16 << 10;

  // Fails with kInvalidArgument, which says what was expected and at which column.
  static Result<SqlExpression> parse(std::string_view text);

  // `properties` are encoded as in the message's record.
  bool matches(std::string_view properties) const;
  // Estimates the time that matches() takes for these properties, in nanoseconds.
  std::size_t cost_ns(std::string_view properties) const {
    return 8 * nodes_.size() + lookups_ * properties.size() / 4;
  }
  std::size_t memory() const;

  enum class Kind : std::uint8_t {
    kLiteral,
    kProperty,
    kNegative,
    kNot,
    kAnd,
    kOr,
    kEqual,
    kNotEqual,
    kLess,
    kLessOrEqual,
    kGreater,
    kGreaterOrEqual,
    kBetween,  // its children are the value, the lowest and the highest
    kContains,
    kStartsWith,
    kEndsWith,
    kIsNull,
    kIn,  // its children are the value and the texts
  };
  struct Node {
    Kind kind = Kind::kLiteral;
    std::vector<std::uint32_t> children{};  // in nodes_
    std::variant<std::monostate, bool, std::int32_t, std::int64_t, double, std::string>
        literal{};            // or a property's name
    std::uint8_t height = 0;  // the levels below it, which bound the recursion depth
    bool is_negated = false;  // NOT CONTAINS and the like, which differ from NOT (… CONTAINS …)
  };

 private:
  friend class SqlParser;
  SqlValue value_of(std::uint32_t node, std::string_view properties) const;
  SqlValue comparison(const Node& node, std::string_view properties) const;

  std::vector<Node> nodes_;  // children before their parents; the last one is the root
  std::size_t lookups_ = 0;  // nodes that name a property
};

}  // namespace gantry::filter

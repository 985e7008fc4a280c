// SPDX-License-Identifier: Apache-2.0
// Users and their permissions, as in RocketMQ's access control (ACL 2.0). Plain values and pure
// functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gantry::access {

// A bit set. A request for several actions matches a rule that has any one of them.
using Actions = std::uint8_t;
inline constexpr Actions kPub = 1, kSub = 2, kCreate = 4, kUpdate = 8, kDelete = 16, kGet = 32,
                         kList = 64, kAll = 128;

enum class Kind : std::uint8_t { kAny, kCluster, kNamespace, kTopic, kGroup };
enum class Match : std::uint8_t { kAny, kPrefix, kName };

// The target of a rule: `*`, `Topic:*`, `Topic:orders-*`, `Group:billing`.
struct Resource {
  Kind kind = Kind::kAny;
  Match match = Match::kAny;
  std::string name;  // without the star

  std::string text() const;
  static std::optional<Resource> parse(std::string_view text);
  bool operator==(const Resource&) const = default;
};

struct Rule {
  Resource resource;
  Actions actions = 0;
  std::vector<std::string> sources;  // the address ranges to which it applies; empty means all
  bool allows = true;
  bool by_default = false;  // applies only if no other rule does

  bool operator==(const Rule&) const = default;
};

struct User {
  std::string name, password;
  bool is_super = false;  // may do everything
  bool enabled = true;
  std::vector<Rule> rules;

  bool operator==(const User&) const = default;
};

// The access that a request needs. An empty name means all resources of that kind.
struct Wanted {
  Kind kind;
  std::string_view name;
  Actions actions;
};

// The most specific rule decides: an exact name wins over a prefix, a longer prefix over a shorter
// one, and a rule for everything comes last. On a tie, the rule that denies wins.
enum class Decision : std::uint8_t { kAllowed, kDenied, kNoRule };
Decision decide(const std::vector<Rule>& rules, const Wanted& wanted, std::string_view address);

// Parses "Pub", "Sub", … case-insensitively. Returns 0 for an unknown action.
Actions action_of(std::string_view name);
std::vector<std::string> names_of(Actions actions);

}  // namespace gantry::access

// SPDX-License-Identifier: Apache-2.0
#include "state/user_table.h"

#include <algorithm>
#include <cassert>
#include <span>
#include <utility>

#include "state/footprint.h"

namespace gantry::state {
namespace {

// Rules are sorted, so that equal tables encode to equal bytes.
auto key_of(const access::Rule& rule) { return std::pair(rule.by_default, rule.resource.text()); }

void put_rule(std::vector<access::Rule>& rules, const access::Rule& rule) {
  const auto at = std::ranges::lower_bound(rules, key_of(rule), {}, key_of);
  if (at != rules.end() && key_of(*at) == key_of(rule)) {
    *at = rule;
  } else {
    rules.insert(at, rule);
  }
}

}  // namespace

void UserTable::change(const UserChange& change) {
  if (change.is_new == users_.contains(change.name)) return;
  access::User& user = users_[change.name];
  if (!change.is_new) bytes_ -= footprint(user);
  user.name = change.name;
  if (change.password) user.password = *change.password;
  if (change.is_super) user.is_super = *change.is_super;
  if (change.enabled) user.enabled = *change.enabled;
  bytes_ += footprint(user);
  ++version_;
}

void UserTable::change(const RulesChange& change) {
  const auto found = users_.find(change.user);
  if (found == users_.end()) return;
  std::vector<access::Rule>& rules = found->second.rules;
  bytes_ -= footprint(found->second);
  if (change.remove_all) rules.clear();
  if (change.remove) {
    std::erase_if(rules, [&](const access::Rule& rule) {
      return rule.by_default == change.remove->by_default &&
             rule.resource == change.remove->resource;
    });
  }
  for (const access::Rule& rule : change.put) put_rule(rules, rule);
  bytes_ += footprint(found->second);
  ++version_;
}

void UserTable::put(access::User user) {
  erase(user.name);
  bytes_ += footprint(user);
  std::string name = user.name;
  users_.emplace(std::move(name), std::move(user));
}

std::size_t UserTable::growth_by(const UserChange& change) const {
  const std::string password = change.password.value_or("");
  const access::User* const known = find(change.name);
  if (known != nullptr) return memory::growth(known->password.size(), password.size());
  return footprint(access::User{.name = change.name, .password = password, .rules = {}});
}

std::size_t UserTable::growth_by(const RulesChange& change) const {
  const access::User* const known = find(change.user);
  const std::span<const access::Rule> rules =
      known == nullptr ? std::span<const access::Rule>() : known->rules;
  std::size_t bytes = 0;
  for (const access::Rule& rule : change.put) {
    const auto at = std::ranges::lower_bound(rules, key_of(rule), {}, key_of);
    const bool replaces = at != rules.end() && key_of(*at) == key_of(rule);
    bytes += memory::growth(replaces ? footprint(*at) : 0, footprint(rule));
  }
  return bytes;
}

void UserTable::erase(std::string_view name) {
  const auto found = users_.find(name);
  if (found == users_.end()) return;
  assert(bytes_ >= footprint(found->second));
  bytes_ -= footprint(found->second);
  users_.erase(found);
  ++version_;
}

}  // namespace gantry::state

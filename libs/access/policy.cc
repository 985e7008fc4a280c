// SPDX-License-Identifier: Apache-2.0
#include "access/policy.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "access/address_range.h"
#include "base/ascii.h"

namespace gantry::access {
namespace {

// In the order in which they are printed.
constexpr std::array<std::pair<std::string_view, Actions>, 8> kActionNames = {{{"All", kAll},
                                                                               {"Pub", kPub},
                                                                               {"Sub", kSub},
                                                                               {"Create", kCreate},
                                                                               {"Update", kUpdate},
                                                                               {"Delete", kDelete},
                                                                               {"Get", kGet},
                                                                               {"List", kList}}};

constexpr std::array<std::pair<std::string_view, Kind>, 4> kKindNames = {
    {{"Cluster", Kind::kCluster},
     {"Namespace", Kind::kNamespace},
     {"Topic", Kind::kTopic},
     {"Group", Kind::kGroup}}};

template <class Table>
auto find(const Table& table, std::string_view name) {
  return std::ranges::find_if(
      table, [&](const auto& entry) { return equal_ignoring_case(entry.first, name); });
}

bool covers(const Resource& resource, const Wanted& wanted) {
  if (resource.kind == Kind::kAny) return true;
  if (resource.kind != wanted.kind) return false;
  switch (resource.match) {
    case Match::kAny:
      return true;
    case Match::kPrefix:
      return !wanted.name.empty() && wanted.name.starts_with(resource.name);
    case Match::kName:
      return !wanted.name.empty() && wanted.name == resource.name;
  }
  return false;
}

bool counts(const Rule& rule, const Wanted& wanted, std::string_view address) {
  if ((rule.actions & (wanted.actions | kAll)) == 0 || !covers(rule.resource, wanted)) return false;
  return rule.sources.empty() || std::ranges::any_of(rule.sources, [&](const std::string& range) {
           return is_in_range(address, range);
         });
}

// Ranks a rule. A larger value means a more specific match.
auto closeness(const Rule& rule) {
  return std::tuple(!rule.by_default, rule.resource.kind != Kind::kAny, rule.resource.match,
                    rule.resource.name.size(), !rule.allows);
}

}  // namespace

std::string Resource::text() const {
  if (kind == Kind::kAny) return "*";
  const auto named =
      std::ranges::find(kKindNames, kind, &std::pair<std::string_view, Kind>::second);
  std::string text(named->first);
  text.append(":").append(name);
  if (match != Match::kName) text += '*';
  return text;
}

std::optional<Resource> Resource::parse(std::string_view text) {
  if (text == "*") return Resource{};
  const std::size_t colon = text.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const auto* const kind = find(kKindNames, text.substr(0, colon));
  std::string_view name = text.substr(colon + 1);
  if (kind == kKindNames.end() || name.empty()) return std::nullopt;
  if (!name.contains('*')) return Resource{kind->second, Match::kName, std::string(name)};
  if (!name.ends_with('*')) return std::nullopt;
  name.remove_suffix(1);
  if (name.contains('*')) return std::nullopt;
  return Resource{kind->second, name.empty() ? Match::kAny : Match::kPrefix, std::string(name)};
}

Decision decide(const std::vector<Rule>& rules, const Wanted& wanted, std::string_view address) {
  const Rule* closest = nullptr;
  for (const Rule& rule : rules) {
    if (!counts(rule, wanted, address)) continue;
    if (closest == nullptr || closeness(rule) > closeness(*closest)) closest = &rule;
  }
  if (closest == nullptr) return Decision::kNoRule;
  return closest->allows ? Decision::kAllowed : Decision::kDenied;
}

Actions action_of(std::string_view name) {
  const auto* const found = find(kActionNames, name);
  return found == kActionNames.end() ? Actions{0} : found->second;
}

std::vector<std::string> names_of(Actions actions) {
  std::vector<std::string> names;
  for (const auto& [name, action] : kActionNames) {
    if ((actions & action) != 0) names.emplace_back(name);
  }
  return names;
}

}  // namespace gantry::access

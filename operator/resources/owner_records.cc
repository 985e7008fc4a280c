// SPDX-License-Identifier: Apache-2.0
#include "operator/resources/owner_records.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <sstream>
#include <utility>

#include "base/clock.h"
#include "protocol/owner_groups.h"

namespace gantry::ops {
namespace {

constexpr std::array<std::string_view, 6> kOwnerStates{"Pending",  "Delete",  "Retain",
                                                       "Released", "Deleted", "Disabled"};
constexpr std::size_t kOwnersPerGroup = 500, kUnusedNamesMax = 2000;
constexpr std::int64_t kOwnerVersionMax = std::int64_t{1} << 62;

protocol::SimpleSubscriptionData entry_of(const std::string& name, const Owner& owner) {
  return {name, std::string(kOwnerStates.at(std::to_underlying(owner.state))),
          fmt::format("{}/{}/{}{}{}", owner.name_space, owner.name, owner.uid,
                      owner.site.empty() ? "" : "/", owner.site),
          owner.version};
}

Owner owner_in(const protocol::SimpleSubscriptionData& entry) {
  Owner owner{.version = std::clamp(entry.version, -kOwnerVersionMax, kOwnerVersionMax)};
  std::istringstream parts(entry.expression);
  for (std::string* const part : {&owner.name_space, &owner.name, &owner.uid, &owner.site})
    std::getline(parts, *part, '/');
  const auto* const state = std::ranges::find(kOwnerStates, entry.expression_type);
  if (state != kOwnerStates.end())
    owner.state = static_cast<Owner::State>(state - kOwnerStates.begin());
  return owner;
}

}  // namespace

OwnerRecords::OwnerRecords(const std::string& kind)
    : prefix_(fmt::format("{}{}_", protocol::kOwnerGroupPrefix, kind)) {}

void OwnerRecords::clear(std::string site) {
  site_ = std::move(site);
  owners_.clear();
  stored_.clear();
}

Result<void> OwnerRecords::read(client::Broker& leader) {
  const auto groups = GANTRY_TRY(leader.groups());
  auto& stored = stored_[leader.address()];
  for (const auto& [name, group] : groups) {
    if (!name.starts_with(prefix_) || !group.subscription_data_set) continue;
    stored[name] = *group.subscription_data_set;
    for (const auto& entry : stored[name]) {
      const Owner owner = owner_in(entry);
      Owner& known = owners_.try_emplace(entry.topic, owner).first->second;
      if (owner.version > known.version) known = owner;
    }
  }
  return {};
}

// A record never moves to another group, so an interrupted write loses none.
Result<void> OwnerRecords::write(client::Broker& leader) {
  auto& stored = stored_.at(leader.address());
  std::map<std::string, Entries> wanted;
  auto left = owners_;
  for (const auto& [group, entries] : stored) {
    Entries& kept = wanted[group];
    for (const auto& entry : entries) {
      if (const auto owner = left.extract(entry.topic))
        kept.push_back(entry_of(entry.topic, owner.mapped()));
    }
  }
  int number = 0;
  for (const auto& [name, owner] : left) {
    while (wanted[prefix_ + std::to_string(number)].size() >= kOwnersPerGroup) ++number;
    wanted[prefix_ + std::to_string(number)].push_back(entry_of(name, owner));
  }
  for (const auto& [name, entries] : wanted) {
    if (stored[name] == entries) continue;
    protocol::SubscriptionGroupConfig group;
    group.group_name = name;
    group.consume_enable = false;
    group.subscription_data_set = entries;
    GANTRY_TRY(leader.update_group(group));
    stored[name] = entries;
  }
  return {};
}

const Owner* OwnerRecords::find(const std::string& name) const {
  const auto found = owners_.find(name);
  return found == owners_.end() ? nullptr : &found->second;
}

// Sets that were unreachable in turn may record different first owners. A first owner's version is
// the negated time, so the earlier wins. A transfer's version is the time, so the later wins.
void OwnerRecords::assign(const std::string& name, const CustomResource& resource,
                          Owner::State state) {
  const std::int64_t now_us = 1000 * system_clock().wall_ms();
  Owner next{resource.name_space, resource.name, resource.uid, state, -now_us, site_};
  Owner& owner = owners_.try_emplace(name, next).first->second;
  next.version = owner.version;
  if (next == owner) return;
  next.version =
      1 + (next.name_space == owner.name_space ? owner.version : std::max(owner.version, now_us));
  owner = std::move(next);
}

void OwnerRecords::release(const std::string& name, Owner::State state) {
  Owner& owner = owners_.at(name);
  owner.state = state;
  ++owner.version;
}

std::set<std::string> OwnerRecords::missed_by(const std::string& leader) const {
  std::set<std::string> missed;
  for (const auto& entry : stored_.at(leader) | std::views::values | std::views::join) {
    const Owner& owner = owners_.at(entry.topic);
    if (owner.state > Owner::State::kReleased && entry.version < owner.version)
      missed.insert(entry.topic);
  }
  return missed;
}

void OwnerRecords::limit_unused(const std::function<bool(const std::string&)>& is_in_use) {
  std::vector<std::pair<std::int64_t, std::string>> unused;
  for (const auto& [name, owner] : owners_) {
    if (!is_in_use(name)) unused.emplace_back(std::abs(owner.version), name);
  }
  std::ranges::sort(unused, std::greater());
  for (const auto& [since, name] : unused | std::views::drop(kUnusedNamesMax)) owners_.erase(name);
}

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/trace/subscription_conflict.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "broker/messaging/trace/message_copy.h"

namespace gantry::broker {

std::vector<Faction> factions_of(const ConsumerGroup& group, std::string_view topic,
                                 bool with_former) {
  std::map<std::uint64_t, Faction> by_filter;
  const auto faction_of = [&](const MemberSubscriptions::Variant& variant) -> Faction& {
    const auto found = variant.filters.find(topic);
    if (found == variant.filters.end()) return by_filter[0];
    const protocol::TopicFilter& filter = found->second;
    return by_filter.try_emplace(filter_key(filter.type, filter.expression), Faction{&filter})
        .first->second;
  };
  std::map<MemberSubscriptions::Key, Faction*> by_variant;
  for (const auto& [key, variant] : group.member_subscriptions.variants())
    by_variant[key] = &faction_of(variant);
  for (const auto& [id, channel] : group.channels) {
    if (channel.subscriptions_key != 0)
      by_variant.at(channel.subscriptions_key)->client_ids.insert(channel.client_id);
  }
  if (const auto& former = group.member_subscriptions.former(); former && with_former) {
    faction_of(former->variant).client_ids.insert(former->client_id);
  }
  std::vector<Faction> factions;
  for (auto& [key, faction] : by_filter) factions.push_back(std::move(faction));
  std::ranges::stable_sort(factions, {},
                           [](const Faction& one) { return *one.client_ids.begin(); });
  return factions;
}

std::string factions_text(std::span<const Faction> factions) {
  constexpr std::size_t kShownMax = 4;
  std::vector<std::string> parts;
  for (const Faction& faction : factions.first(std::min(factions.size(), kShownMax))) {
    std::string who = excerpt(*faction.client_ids.begin());
    if (faction.client_ids.size() > 1)
      who = fmt::format("{} and {} more", who, faction.client_ids.size() - 1);
    parts.push_back(faction.filter == nullptr ? fmt::format("{} does not subscribe", who)
                                              : fmt::format("{} subscribes to '{}'", who,
                                                            excerpt(faction.filter->expression)));
  }
  if (factions.size() > kShownMax)
    parts.push_back(fmt::format("{} more subscriptions", factions.size() - kShownMax));
  return fmt::format("{}", fmt::join(parts, "; "));
}

Loss loss_of(std::span<const Faction> factions, const Handling& handling, bool owns_queues) {
  const auto any = [&](auto test) { return std::ranges::any_of(factions, test); };
  const auto rejects = [](const Faction& one) { return one.filter != nullptr && !one.accepts; };
  if (!any([](const Faction& one) { return one.accepts; })) return Loss::kNone;
  switch (handling.step) {
    case Handling::Step::kPending: {
      const bool is_unread = owns_queues && any([](const Faction& one) { return !one.filter; });
      return is_unread || any(rejects) ? Loss::kThreatened : Loss::kNone;
    }
    case Handling::Step::kUnrecorded:
      return any(rejects) ? Loss::kPossible : Loss::kNone;
    case Handling::Step::kSkipped:
      return any(rejects) ? Loss::kCertain : Loss::kNone;
    case Handling::Step::kDelivered:
      break;
  }
  // A client checks the tags of what it gets, and commits the messages that it drops. It does not
  // evaluate SQL92.
  const auto drops = [&](const Faction& one) {
    return rejects(one) && one.filter->type != protocol::kExpressionTypeSql92;
  };
  const auto got_it = [&](const Faction& one) {
    return one.client_ids.contains(handling.client_id);
  };
  if (!any(got_it)) return any(drops) ? Loss::kPossible : Loss::kNone;
  if (!any([&](const Faction& one) { return got_it(one) && drops(one); })) return Loss::kNone;
  // A member that has changed its subscription is in two factions.
  return any([&](const Faction& one) { return got_it(one) && one.accepts; }) ? Loss::kPossible
                                                                             : Loss::kCertain;
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/features/load_audit.h"

#include <fmt/core.h>

#include "protocol/summaries.h"
#include "tests/sim/features/audit.h"

namespace gantry::featuresim {

LoadAudit::LoadAudit(Admin& admin, const Cluster& cluster, const Workload& workload,
                     const Ledger& ledger)
    : admin_(admin),
      cluster_(cluster),
      ledger_(ledger),
      first_(static_cast<int>(ledger.messages.size())) {
  for (const Group& group : workload.groups) {
    if (group.style != kBroadcast) before_.emplace_back(&group, figures_of(group));
  }
}

LoadAudit::Figures LoadAudit::figures_of(const Group& group) {
  Figures sum;
  for (const BrokerSet& set : cluster_.sets) {
    const Command response = admin_.insist(request(RequestCode::kGetSummaries)
                                               .with("forScaling", "true")
                                               .with("groups", group.name)
                                               .with("topics", group.source)
                                               .with("groupTopics", "0"),
                                           set.name);
    const protocol::Summaries all = protocol::Summaries::from_json(response.body).value();
    const protocol::GroupLoad& load = all.loads.value().at(0);
    sum.lag += load.lag;
    sum.ready += load.ready;
    sum.delivered += load.delivered;
    sum.redelivered += load.redelivered;
    sum.stored += load.stored;
    sum.terms += all.term.value();
  }
  for (const Message& message : ledger_.messages) {
    const auto delivery = message.deliveries.find(&group);
    if (delivery == message.deliveries.end()) continue;
    sum.from_leaders += delivery->second.from_leaders;
    sum.from_followers += delivery->second.from_followers;
    sum.places += std::ssize(delivery->second.places);
  }
  return sum;
}

void LoadAudit::await(const Group& group, const std::string& expected,
                      const std::function<bool(const Figures& growth)>& agrees) {
  const Figures& before =
      std::ranges::find(before_, &group, [](const auto& entry) { return entry.first; })->second;
  Figures growth;
  const auto is_true = [&] {
    growth = figures_of(group);
    for (const auto field : {&Figures::lag, &Figures::ready, &Figures::delivered,
                             &Figures::redelivered, &Figures::stored, &Figures::terms,
                             &Figures::from_leaders, &Figures::from_followers, &Figures::places})
      growth.*field -= before.*field;
    // The figures promise nothing across terms, and leave out what followers deliver.
    return growth.terms != 0 || growth.from_followers > 0 || agrees(growth);
  };
  if (wait_until(is_true, 5 * kMinute)) return;
  violate("true figures",
          fmt::format("{} ({}, {}) has grown by lag={} ready={} delivered={} redelivered={} "
                      "stored={}, and has received {} messages from {} places; expected: {}",
                      group.name, kFeatureNames[group.style], group.filter.expression, growth.lag,
                      growth.ready, growth.delivered, growth.redelivered, growth.stored,
                      growth.from_leaders, growth.places, expected));
}

void LoadAudit::check_backlog() {
  for (const auto& entry : before_) {
    const Group& group = *entry.first;
    const auto bounds = lag_bounds(ledger_, group, first_);
    // Pulled messages of a light message queue stay ready until the group has an offset there.
    const bool may_count_twice = group.topic == nullptr && group.style == kPull;
    await(group, fmt::format("{} to {} arrivals", bounds.first, bounds.second),
          [&](const Figures& growth) {
            const std::int64_t arrivals = growth.ready + growth.delivered - growth.redelivered;
            return growth.ready <= growth.stored && arrivals >= bounds.first &&
                   arrivals <= bounds.second + (may_count_twice ? growth.delivered : 0);
          });
  }
}

void LoadAudit::check_consumed() {
  for (const auto& entry : before_) {
    const Group& group = *entry.first;
    await(group, "an arrival for each message, and a finish for each place",
          [&](const Figures& growth) {
            // The broker estimates how many matches a pull from an earlier offset repeats.
            const std::int64_t slack =
                group.style == kPull ? growth.from_leaders - growth.places : 0;
            return growth.lag == 0 && growth.ready + growth.delivered == growth.from_leaders &&
                   std::abs(growth.delivered - growth.redelivered - growth.places) <= slack;
          });
  }
}

}  // namespace gantry::featuresim

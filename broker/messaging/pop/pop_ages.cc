// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/pop_ages.h"

namespace gantry::broker {

void PopAges::taken(const state::QueueKey& of, QueueOffset next, std::int64_t now_us) {
  marks_.try_emplace(of, Mark{next, now_us});
}

bool PopAges::follow(const state::PopTable& windows, std::int64_t now_us, state::QueueKey& next,
                     WorkBudget& budget) {
  constexpr WorkBudget::Cost kMarkCost{400};
  for (auto at = marks_.lower_bound(next); at != marks_.end();) {
    auto& [of, mark] = *at;
    if (budget.is_spent()) {
      next = of;
      return false;
    }
    budget.spend(kMarkCost);
    const state::PopWindow* const window = windows.find(of.group, of.topic, of.queue_id);
    if (window == nullptr) {
      at = marks_.erase(at);
      continue;
    }
    const bool was_moved_back = window->next() < mark.next;
    if (window->begin() >= mark.next || was_moved_back) mark = {window->next(), now_us};
    ++at;
  }
  return true;
}

QueueOffset PopAges::overdue_before(const state::QueueKey& of, std::int64_t now_us) const {
  const auto found = marks_.find(of);
  const bool is_old = found != marks_.end() && now_us - found->second.since_us >= kAgeMax.count();
  return is_old ? found->second.next : QueueOffset(0);
}

}  // namespace gantry::broker

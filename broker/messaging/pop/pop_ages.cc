// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/pop_ages.h"

namespace gantry::broker {

void PopAges::taken(const state::QueueKey& of, QueueOffset next, std::int64_t now_us) {
  marks_.try_emplace(of, Mark{next, now_us});
}

void PopAges::follow(const state::PopTable& windows, std::int64_t now_us) {
  for (auto at = marks_.begin(); at != marks_.end();) {
    auto& [of, mark] = *at;
    const state::PopWindow* const window = windows.find(of.group, of.topic, of.queue_id);
    if (window == nullptr) {
      at = marks_.erase(at);
      continue;
    }
    const bool was_moved_back = window->next() < mark.next;
    if (window->begin() >= mark.next || was_moved_back) mark = {window->next(), now_us};
    ++at;
  }
}

QueueOffset PopAges::overdue_before(const state::QueueKey& of, std::int64_t now_us) const {
  const auto found = marks_.find(of);
  const bool is_old = found != marks_.end() && now_us - found->second.since_us >= kAgeMax.count();
  return is_old ? found->second.next : QueueOffset(0);
}

}  // namespace gantry::broker

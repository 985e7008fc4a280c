// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pull/held_pulls.h"

#include <utility>

namespace gantry::broker {

void HeldPulls::hold(HeldPull pull, std::int64_t now_ms) {
  if (!pull->line) pull->line = join_line(pull->request.topic, pull->request.queue_id);
  const auto end = pull->line->end();
  add(std::move(pull), end, now_ms);
}

void HeldPulls::take_matching(std::string_view topic, std::int32_t queue_id, QueueOffset offset,
                              std::int64_t tags_code, std::string_view properties,
                              std::vector<HeldPull>& out) {
  Line* const line = find_line(topic, queue_id);
  if (line == nullptr) return;
  for (auto it = line->begin(); it != line->end();) {
    PullPlace& pull = *it++;
    budget().spend_on_look();
    if (budget().is_spent() || (offset >= pull.request.offset && pull.filter.matches(tags_code) &&
                                pull.filter.matches_properties(properties, budget()))) {
      out.push_back(remove(pull));
    }
  }
}

}  // namespace gantry::broker

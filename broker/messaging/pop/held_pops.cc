// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/pop/held_pops.h"

#include <algorithm>

#include "protocol/group_topics.h"

namespace gantry::broker {
namespace {

bool wants(const PopPlace& pop, std::int32_t queue_id) {
  return pop.request.queue_id < 0 || queue_id < 0 || pop.request.queue_id == queue_id;
}

}  // namespace

void HeldPops::hold(HeldPop pop, std::int64_t now_ms) {
  const PopRequest& request = pop->request;
  if (!pop->line) {
    pop->line = join_line(
        request.lite_consumer.empty() ? request.topic : lite_wakeup_key(request.lite_consumer),
        request.group);
  }
  Line& line = *pop->line;
  const auto is_later = [&](const PopPlace& other) {
    return !other.request.only_asks && other.first_arrived_us > pop->first_arrived_us;
  };
  auto before = line.end();
  if (request.only_asks) {
    before = line.begin();
  } else if (!line.empty() && is_later(line.back())) {
    // This request was woken but found no message. Reinsert it in arrival order. Limit the search
    // for its position, because one message can wake thousands of requests.
    constexpr int kStepsMax = 64;
    before = line.begin();
    for (int steps = 0; !is_later(*before) && steps < kStepsMax; ++before) {
      if (!before->request.only_asks) ++steps;
    }
  }
  add(std::move(pop), before, now_ms);
}

void HeldPops::take_one_of(Line& line, const auto& may_get, std::vector<HeldPop>& out) {
  for (auto it = line.begin(); it != line.end();) {
    PopPlace& pop = *it++;
    if (drop_if_cancelled(pop) || !may_get(pop)) continue;
    out.push_back(remove(pop));
    if (!pop.request.only_asks) return;
  }
}

void HeldPops::take_matching(std::string_view topic, std::int32_t queue_id, std::int64_t tags_code,
                             std::string_view properties, std::vector<HeldPop>& out) {
  Lines* const groups = lines_of(topic);
  if (groups == nullptr) return;
  const auto may_get = [&](const PopPlace& pop) {
    budget().spend_on_look();
    return budget().is_spent() || (wants(pop, queue_id) && pop.filter.matches(tags_code) &&
                                   pop.filter.matches_properties(properties, budget()));
  };
  for (auto& [group, line] : *groups) {
    budget().spend_on_look();
    take_one_of(line.waiting, may_get, out);
  }
  if (!budget().is_spent()) return;
  for (auto& [group, line] : *groups) {
    while (!line.waiting.empty()) take_one_of(line.waiting, may_get, out);
  }
}

void HeldPops::take_one(std::string_view group, std::string_view topic, std::int32_t queue_id,
                        std::vector<HeldPop>& out) {
  if (Line* const line = find_line(topic, group))
    take_one_of(*line, [&](const PopPlace& pop) { return wants(pop, queue_id); }, out);
}

void HeldPops::take_one_for_retry(std::string_view retry_topic, std::vector<HeldPop>& out) {
  const std::string_view names = retry_topic.substr(protocol::kRetryTopicPrefix.size());
  // `names` is "group_topic" or "group+topic". Group and topic names can contain '_' themselves, so
  // try every split.
  for (std::size_t at = 0; at < names.size(); ++at) {
    if (names[at] == '_' || names[at] == '+')
      take_one(names.substr(0, at), names.substr(at + 1), -1, out);
  }
}

std::size_t HeldPops::count(std::string_view group, std::string_view topic, std::int32_t queue_id) {
  const Line* const line = find_line(topic, group);
  if (line == nullptr) return 0;
  return static_cast<std::size_t>(std::count_if(
      line->begin(), line->end(),
      [&](const PopPlace& pop) { return wants(pop, queue_id) && !pop.is_cancelled(); }));
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "broker/control/registration/registration_parts.h"

#include <utility>

#include "broker/common/topic_slices.h"

namespace gantry::broker {

void RegistrationParts::want(const std::set<std::string>& changed) {
  if (!version_ || changed_.size() + changed.size() > kChangesMax) return want_round();
  changed_.insert(changed.begin(), changed.end());
}

RegistrationParts::Part RegistrationParts::take(const state::TopicTable& table) {
  const bool has_round = wants_round_ || next_;
  const bool changes = !has_round || (changes_are_next_ && !changed_.empty());
  changes_are_next_ = !changes;
  return changes ? take_changes(table) : take_of_round(table);
}

RegistrationParts::Part RegistrationParts::take_changes(const state::TopicTable& table) {
  Part part{.place = {.begins_round = false, .ends_round = false, .has_changes = true},
            .topics = {},
            .version = version_.value_or(table.data_version())};
  for (std::size_t bytes = 0; !changed_.empty() && bytes < kPartBytes;) {
    const protocol::TopicConfig* const topic = table.find(*changed_.begin());
    changed_.erase(changed_.begin());
    if (topic == nullptr) continue;
    part.topics.push_back(topic);
    bytes += json_bytes(*topic);
  }
  return part;
}

RegistrationParts::Part RegistrationParts::take_of_round(const state::TopicTable& table) {
  const bool begins = !next_;
  if (begins) {
    wants_round_ = false;
    version_ = table.data_version();
  }
  const auto& all = table.all();
  auto at = all.lower_bound(std::exchange(next_, std::nullopt).value_or(""));
  std::vector<const protocol::TopicConfig*> topics;
  for (std::size_t bytes = 0; at != all.end() && bytes < kPartBytes; ++at) {
    topics.push_back(*at);
    bytes += json_bytes(**at);
  }
  if (at != all.end()) next_ = (*at)->topic_name;
  return {.place = {.begins_round = begins, .ends_round = !next_, .has_changes = false},
          .topics = std::move(topics),
          .version = version_.value_or(table.data_version())};
}

}  // namespace gantry::broker

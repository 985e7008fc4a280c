// SPDX-License-Identifier: Apache-2.0
#include "errors/catalogue.h"

#include <algorithm>

#include "errors/entries/sections.h"

namespace gantry::errors {

std::vector<Section> catalogue() {
  return {requests_section(), sending_section(),    consuming_section(), cluster_section(),
          machine_section(),  kubernetes_section(), tool_section(),      general_section()};
}

const Entry* find_entry(Cause cause) {
  for (const Section& section : catalogue()) {
    const auto entry = std::ranges::find(section.entries, cause, &Entry::cause);
    if (entry != section.entries.end()) return &*entry;
  }
  return nullptr;
}

}  // namespace gantry::errors

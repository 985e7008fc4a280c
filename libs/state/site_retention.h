// SPDX-License-Identifier: Apache-2.0
// The settings by which a primary site deletes messages. A site that takes over inherits those that
// keep more than its own (docs/internals/adr/0056-lineage.md).
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace gantry::state {

struct SiteRetention {
  // by key; a higher value retains more
  using Values = std::map<std::string, std::int64_t, std::less<>>;

  std::string origin{};  // of the broker set; empty if nothing is recorded
  std::int64_t era = 0;  // the era in which it was recorded
  Values values{};
  // The keys whose values come from an earlier primary, with this site's own value at the takeover.
  Values inherited{};
  bool operator==(const SiteRetention&) const = default;
};

}  // namespace gantry::state

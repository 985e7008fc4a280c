// SPDX-License-Identifier: Apache-2.0
// Which broker set may delete the objects under a prefix. A restored or recovered set is a new
// lineage, and inherits the objects of the earlier ones. All calls block. Any thread.
#pragma once

#include "bucket/bucket.h"

namespace gantry::tier {

struct Claim {
  std::vector<std::string> lineages;  // of this set, the oldest first; the last is its own
  bool has_segments = false;
  std::vector<std::string> replaced{};  // earlier lineages, from which it takes the prefix over
};

// The lineage that owns the prefix. kNotFound: none does.
Result<std::string> read_owner(bucket::Bucket& bucket);

// True: this set is the owner. False: an earlier lineage is, so the set may delete only its own
// uploads. kConflict: the set must not write there.
Result<bool> claim_prefix(bucket::Bucket& bucket, const Claim& claim);

}  // namespace gantry::tier

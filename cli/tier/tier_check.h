// SPDX-License-Identifier: Apache-2.0
// Compares a broker set's catalog of segments with its bucket. Blocks.
#pragma once

#include <string>
#include <vector>

#include "bucket/bucket.h"
#include "client/broker.h"

namespace gantry::cli {

struct TierCheck {
  std::int64_t segments = 0;
  std::int64_t messages = 0;  // the number read
  struct Damage {
    std::string upload, why;
  };
  std::vector<Damage> damaged;
  std::vector<bucket::Object> orphans;  // in the set's lineage, but not in its catalog
  std::map<std::string, std::int64_t> other_lineages;  // bytes of segments that other sets may use
};

// With `reads`, also downloads and verifies every segment and the newest recovery point.
Result<TierCheck> check_tier(client::Broker& leader, bucket::Bucket& bucket, bool reads);

}  // namespace gantry::cli

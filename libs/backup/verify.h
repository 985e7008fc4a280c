// SPDX-License-Identifier: Apache-2.0
// Reads everything that a restore of a backup would read, and changes nothing. Blocks.
#pragma once

#include <map>

#include "backup/manifest.h"

namespace gantry::backup {

struct Verified {
  std::int64_t bytes = 0, segments = 0;
  std::vector<std::string> problems;
};

// Verifies the backups of one broker set in one destination. It reads a shared segment once.
class Verifier {
 public:
  explicit Verifier(std::unique_ptr<Archive> pool) : pool_(std::move(pool)) {}

  // `tier` has the segments of a backup that only refers to them. It is null if unknown.
  Result<Verified> verify(Archive& archive, const Manifest& manifest, Archive* tier,
                          const OnProgress& on_progress);

 private:
  const std::unique_ptr<Archive> pool_;
  std::map<std::pair<bool, std::string>, Result<std::int64_t>> segments_;  // by (pooled, upload)
};

}  // namespace gantry::backup

// SPDX-License-Identifier: Apache-2.0
// Where the backup of one broker set is stored.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "bucket/bucket.h"

namespace gantry::backup {

using Archive = bucket::Bucket;
using bucket::Pause;
using bucket::Variables;

// Receives the bytes done and the total. Returns false if the user has cancelled.
using OnProgress = std::function<bool(std::int64_t done, std::int64_t all)>;

inline std::string place_below(const std::string& place, const std::string& folder) {
  return place + (place.ends_with('/') ? "" : "/") + folder;
}

// `place` is a directory or s3://BUCKET/PREFIX. The archive is its folder `set`.
inline Result<std::unique_ptr<Archive>> open_archive(std::string place, const std::string& set,
                                                     const Variables& variables,
                                                     const Pause& pause) {
  return bucket::open_bucket(std::move(place), set, {.variables = variables, .pause = pause});
}

}  // namespace gantry::backup

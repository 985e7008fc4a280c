// SPDX-License-Identifier: Apache-2.0
// A restore can leave the segments of a backup in a folder of the store. The broker reads them
// there until it has uploaded them.
#pragma once

#include "bucket/bucket.h"

namespace gantry::tier {

inline constexpr const char* kStagedFolder = "restored-segments";

// Ranges are read from `staged` if it has the object. Everything else goes to `bucket`.
std::unique_ptr<bucket::Bucket> with_staged(bucket::Bucket& staged,
                                            std::unique_ptr<bucket::Bucket> bucket);

}  // namespace gantry::tier

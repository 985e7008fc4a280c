// SPDX-License-Identifier: Apache-2.0
// Copies the objects of a segment unchanged, and verifies every piece on the way. Blocks; any
// thread.
#pragma once

#include <functional>
#include <map>

#include "bucket/bucket.h"
#include "state/tier_table.h"

namespace gantry::tier {

using ReadRange = std::function<Result<std::string>(const std::string& object, std::int64_t at,
                                                    std::int64_t bytes)>;

// Copies into the folder `upload` of `to`. The index is written last.
Result<void> copy_segment(const ReadRange& read, const state::Segment& segment, bucket::Bucket& to,
                          const std::string& upload);

// The sum of the sizes in each folder.
using UploadSizes = std::map<std::string, std::int64_t>;
UploadSizes sizes_by_upload(const std::vector<bucket::Object>& objects);

}  // namespace gantry::tier

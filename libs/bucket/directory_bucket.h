// SPDX-License-Identifier: Apache-2.0
// Private to libs/bucket: objects as files below a directory.
#pragma once

#include "bucket/bucket.h"

namespace gantry::bucket {

std::unique_ptr<Bucket> open_directory_bucket(const std::string& path);

}  // namespace gantry::bucket

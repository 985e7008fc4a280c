// SPDX-License-Identifier: Apache-2.0
// Private to libs/bucket: objects in S3, or in a server with its API.
#pragma once

#include "bucket/bucket.h"

namespace gantry::bucket {

// `place` is BUCKET/PREFIX.
Result<std::unique_ptr<Bucket>> open_s3_bucket(const std::string& place, Options options);

}  // namespace gantry::bucket

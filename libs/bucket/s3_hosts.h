// SPDX-License-Identifier: Apache-2.0
// Private to libs/bucket: decides which hosts may receive requests. Pure functions.
#pragma once

#include <string>
#include <string_view>

namespace gantry::bucket {

// The default URL of "s3" or "sts".
std::string aws_endpoint(std::string_view service, std::string_view region);

// Whether credentials for `endpoint` may follow a redirect to `origin`. Both are
// SCHEME://HOST[:PORT], and only `origin` may have the bucket in its host.
bool may_redirect(std::string_view endpoint, std::string_view bucket, std::string_view origin);

}  // namespace gantry::bucket

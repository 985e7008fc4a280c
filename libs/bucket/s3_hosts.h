// SPDX-License-Identifier: Apache-2.0
// Private to libs/bucket: decides which hosts may receive requests. Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "url/url.h"

namespace gantry::bucket {

// The default URL of "s3" or "sts".
std::string aws_endpoint(std::string_view service, std::string_view region);

// Whether credentials for `endpoint` may follow a redirect. Only `target` may have the bucket in
// its host.
bool may_redirect(const url::Url& endpoint, std::string_view bucket, const url::Url& target);

}  // namespace gantry::bucket

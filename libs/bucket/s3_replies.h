// SPDX-License-Identifier: Apache-2.0
// Private to libs/bucket: interprets the responses of S3 and compatible servers. Pure functions.
// kUnavailable means that a response is incomplete or does not match the request, which is retried.
#pragma once

#include "bucket/http_transfer.h"

namespace gantry::bucket {

// Whether an error from S3 or STS is transient.
bool is_transient_reply(int status, std::string_view code);

// An error document or a gateway's web page, which may come with the status 200.
bool is_error_page(std::string_view body);

// Trims the body to the requested range, or to a non-empty prefix of it. Fails with kCorrupt if the
// response proves that the object is too short.
Result<void> cut_to_range(HttpResponse& response, std::int64_t at, std::int64_t bytes);

struct ListingPage {
  std::vector<Object> objects;  // named by their keys
  // The encoded query parameter that requests the next page. Empty on the last page.
  std::string next;
};
Result<ListingPage> parse_listing(std::string_view xml);

}  // namespace gantry::bucket

// SPDX-License-Identifier: Apache-2.0
// Private to libs/bucket: what the responses of S3 and of compatible servers mean. Pure functions.
// kUnavailable: the response is incomplete or answers another question, so the request is repeated.
#pragma once

#include "bucket/http_transfer.h"

namespace gantry::bucket {

// Whether an error of S3 or STS may pass by itself.
bool is_transient_reply(int status, std::string_view code);

// An error document or a gateway's web page, which may come with the status 200.
bool is_error_page(std::string_view body);

// Cuts the body down to the requested range, or to a first part of it that is not empty.
// kCorrupt: the response proves that the object is shorter.
Result<void> cut_to_range(HttpResponse& response, std::int64_t at, std::int64_t bytes);

struct ListingPage {
  std::vector<Object> objects;  // by their keys
  // The query parameter that asks for the next page, encoded. Empty: this is the last page.
  std::string next;
};
Result<ListingPage> parse_listing(std::string_view xml);

}  // namespace gantry::bucket

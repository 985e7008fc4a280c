// SPDX-License-Identifier: Apache-2.0
#include "bucket/s3_replies.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/case_conv.hpp>
#include <pugixml.hpp>

#include "base/ascii.h"
#include "bucket/s3_text.h"
#include "url/url.h"

namespace gantry::bucket {
namespace {

// For elements in which case and whitespace do not matter.
std::string xml_word(pugi::xml_node parent, const char* name) {
  return boost::to_lower_copy(std::string(trim(parent.child_value(name))));
}

}  // namespace

bool is_transient_reply(int status, std::string_view code) {
  static constexpr auto kCodes = std::to_array<std::string_view>(
      {"BadDigest", "BandwidthLimitExceeded", "ConditionalRequestConflict", "IncompleteBody",
       "InternalError", "OperationAborted", "PriorRequestNotComplete", "RequestLimitExceeded",
       "ServiceUnavailable", "SlowDown", "XAmzContentChecksumMismatch",
       "XAmzContentSHA256Mismatch"});
  return (status >= 500 && status != 501) || status == 408 || status == 429 ||
         code.contains("Throttl") || code.starts_with("RequestTimeout") ||
         code.starts_with("TooManyRequests") || std::ranges::count(kCodes, code) > 0;
}

bool is_error_page(std::string_view body) {
  constexpr std::size_t kStartBytes = 4096;
  if (!trim(body).starts_with('<')) return false;
  pugi::xml_document document;
  document.load_buffer(body.data(), std::min(body.size(), kStartBytes));  // it need not be complete
  const std::string_view root = document.document_element().name();
  return equal_ignoring_case(root, "error") || equal_ignoring_case(root, "html");
}

Result<void> cut_to_range(HttpResponse& response, std::int64_t at, std::int64_t bytes) {
  std::string& body = response.body;
  const std::int64_t size = std::ssize(body);
  std::int64_t first = -1, total = -1;  // the body's offset and the object's size; -1 if unknown
  const std::string_view range = response.header("content-range");
  if (!range.empty()) {  // "bytes FIRST-LAST/TOTAL", whatever the status is
    const std::string_view numbers = range.substr(range.find_first_of(" =") + 1);
    first = whole_number(numbers.substr(0, numbers.find('-'))).value_or(-1);
    total = whole_number(numbers.substr(numbers.find('/') + 1)).value_or(-1);
  } else if (size == bytes || (response.status == 206 && size < bytes)) {
    first = at;
    if (response.header("content-length") == "0") total = at;
  } else if (response.status == 200 && size > 0 && !is_error_page(body)) {  // the whole object
    first = 0;
    total = whole_number(response.header("content-length")).value_or(-1);
  }
  if (total >= 0 && total < at + bytes) {
    return make_error(ErrorCode::kCorrupt,
                      fmt::format("the object is shorter than {} bytes", at + bytes));
  }
  if (first < 0 || first > at || at - first >= size) {
    return make_error(
        ErrorCode::kUnavailable,
        fmt::format("the response has {} bytes and the range '{}', but not the byte {}", size,
                    range, at));
  }
  body.erase(0, static_cast<std::size_t>(at - first));
  body.resize(std::min(body.size(), static_cast<std::size_t>(bytes)));
  return {};
}

Result<ListingPage> parse_listing(std::string_view xml) {
  const auto incomplete = [] {
    return make_error(ErrorCode::kUnavailable, "the listing is incomplete");
  };
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size(),
                            pugi::parse_default | pugi::parse_ws_pcdata_single)) {
    return incomplete();
  }
  const pugi::xml_node root = document.document_element();
  const std::string_view kind = root.name();
  if ((!kind.starts_with("ListBucket") && !kind.starts_with("ListObjects")) ||
      xml.contains("<Error>")) {
    return incomplete();
  }
  ListingPage page;
  const bool is_encoded = xml_word(root, "EncodingType") == "url";
  for (const pugi::xml_node entry : root.children("Contents")) {
    const std::string key = entry.child_value("Key");
    if (key.empty()) return incomplete();
    page.objects.push_back({is_encoded ? url::form_decoded(key) : key,
                            whole_number(xml_word(entry, "Size")).value_or(0)});
  }
  if (whole_number(xml_word(root, "KeyCount")).value_or(0) > std::ssize(page.objects) &&
      root.child("CommonPrefixes").empty()) {
    return incomplete();
  }
  const std::string truncated = xml_word(root, "IsTruncated");
  if (truncated == "false") return page;
  if (const std::string token = root.child_value("NextContinuationToken"); !token.empty()) {
    page.next = "continuation-token=" + url::encoded(token);
  } else if (!truncated.empty() || !xml_word(root, "NextMarker").empty()) {
    if (page.objects.empty()) return incomplete();
    // A server with only the first version of the API ignores list-type.
    const bool has_markers = !root.child("Marker").empty() || !root.child("NextMarker").empty();
    page.next = (has_markers ? "marker=" : "start-after=") + url::encoded(page.objects.back().name);
  }
  return page;
}

}  // namespace gantry::bucket

// SPDX-License-Identifier: Apache-2.0
#include "bucket/s3_replies.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "bucket/s3_text.h"

namespace gantry::bucket {
namespace {

// The name of a document's first element.
std::string_view root_of(std::string_view xml) {
  for (auto at = xml.find('<'); at != xml.npos; at = xml.find('<')) {
    xml.remove_prefix(at + 1);
    if (!xml.starts_with('?') && !xml.starts_with('!'))
      return xml.substr(0, xml.find_first_of("> \t\r\n"));
  }
  return {};
}

// For elements in which case and whitespace do not matter.
std::string xml_word(std::string_view xml, std::string_view name) {
  std::string word = lower_case(xml_text(xml, name));
  std::erase_if(word, [](char c) { return c <= ' '; });
  return word;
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
  const std::size_t begin = body.find_first_not_of(" \t\r\n");
  if (begin == body.npos || body[begin] != '<') return false;
  const std::string root = lower_case(std::string(root_of(body)));
  return root == "error" || root == "html";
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
  const std::string_view root = root_of(xml);
  if ((!root.starts_with("ListBucket") && !root.starts_with("ListObjects")) ||
      !xml.contains(fmt::format("</{}>", root)) || xml.contains("<Error>")) {
    return incomplete();
  }
  ListingPage page;
  const bool is_encoded = xml_word(xml, "EncodingType") == "url";
  for (auto at = xml.find("<Contents"); at != xml.npos;) {
    const auto next = xml.find("<Contents", at + 1);
    const std::string_view entry = xml.substr(at, next - at);
    const std::string key = xml_text(entry, "Key");
    if (key.empty() || !entry.contains("</Contents>")) return incomplete();
    page.objects.push_back({is_encoded ? percent_decoded(key) : key,
                            whole_number(xml_word(entry, "Size")).value_or(0)});
    at = next;
  }
  if (whole_number(xml_word(xml, "KeyCount")).value_or(0) > std::ssize(page.objects) &&
      !xml.contains("<CommonPrefixes")) {
    return incomplete();
  }
  const std::string truncated = xml_word(xml, "IsTruncated");
  if (truncated == "false") return page;
  if (const std::string token = xml_text(xml, "NextContinuationToken"); !token.empty()) {
    page.next = "continuation-token=" + percent_encoded(token);
  } else if (!truncated.empty() || !xml_text(xml, "NextMarker").empty()) {
    if (page.objects.empty()) return incomplete();
    // A server with only the first version of the API ignores list-type.
    const bool has_markers = xml.contains("<Marker") || xml.contains("<NextMarker");
    page.next =
        (has_markers ? "marker=" : "start-after=") + percent_encoded(page.objects.back().name);
  }
  return page;
}

}  // namespace gantry::bucket

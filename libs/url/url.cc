// SPDX-License-Identifier: Apache-2.0
#include "url/url.h"

#include <curl/curl.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <memory>

namespace gantry::url {
namespace {

using CurlText = std::unique_ptr<char, decltype(&curl_free)>;

}  // namespace

std::optional<Url> parse(std::string_view text) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> handle(curl_url(), curl_url_cleanup);
  if (curl_url_set(handle.get(), CURLUPART_URL, std::string(text).c_str(),
                   CURLU_PATH_AS_IS | CURLU_DISALLOW_USER) != CURLUE_OK) {
    return std::nullopt;
  }
  const auto part = [&](CURLUPart which) -> std::string {
    char* found = nullptr;
    curl_url_get(handle.get(), which, &found, 0);
    const CurlText owned(found, curl_free);
    return owned ? owned.get() : "";
  };
  Url url{part(CURLUPART_SCHEME), boost::to_lower_copy(part(CURLUPART_HOST)), part(CURLUPART_PORT),
          part(CURLUPART_PATH), part(CURLUPART_QUERY)};
  return url.scheme == "http" || url.scheme == "https" ? std::optional(url) : std::nullopt;
}

// libcurl takes a length of 0 for a text that ends with a zero byte.
std::string encoded(std::string_view text) {
  if (text.empty()) return {};
  return CurlText(curl_easy_escape(nullptr, text.data(), static_cast<int>(text.size())), curl_free)
      .get();
}

std::string decoded(std::string_view text) {
  if (text.empty()) return {};
  int size = 0;
  const CurlText bytes(
      curl_easy_unescape(nullptr, text.data(), static_cast<int>(text.size()), &size), curl_free);
  return {bytes.get(), static_cast<std::size_t>(size)};
}

std::string form_decoded(std::string text) {
  std::ranges::replace(text, '+', ' ');
  return decoded(text);
}

}  // namespace gantry::url

// SPDX-License-Identifier: Apache-2.0
// HTTP URLs and percent-encoding, as libcurl understands them. Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gantry::url {

struct Url {
  std::string scheme;  // "http" or "https"
  std::string host;    // in lower case; an IPv6 address has brackets
  std::string port;    // empty if the URL names none
  std::string path;    // as written; at least "/"
  std::string query;

  std::string host_port() const { return port.empty() ? host : host + ':' + port; }
  std::string origin() const { return scheme + "://" + host_port(); }
  bool is_origin() const { return path == "/" && query.empty(); }
};

// Returns nullopt for another scheme, and for a URL with a user.
std::optional<Url> parse(std::string_view text);

// Keeps letters, digits and "-._~".
std::string encoded(std::string_view text);
// A '%' without two hexadecimal digits stands for itself: people type topics such as %RETRY%group.
std::string decoded(std::string_view text);
// Also decodes '+' as a space.
std::string form_decoded(std::string text);

}  // namespace gantry::url

// SPDX-License-Identifier: Apache-2.0
#include "http/browser_guard.h"

#include <arpa/inet.h>

#include <algorithm>

#include "base/ascii.h"

namespace gantry::http {
namespace {

bool is_of_a_page(const BrowserSigns& request) {
  return !request.origin.empty() || !request.fetch_site.empty();
}

// Sec-Fetch-Site comes first, because a reverse proxy may have replaced the Host header.
bool is_same_origin(const BrowserSigns& request) {
  if (!request.fetch_site.empty()) return request.fetch_site == "same-origin";
  return request.origin == "http://" + request.host || request.origin == "https://" + request.host;
}

}  // namespace

bool is_own_host(std::string_view host, const std::vector<std::string>& own_names) {
  if (host.starts_with('[')) return true;
  const std::string name(host.substr(0, host.find(':')));
  const auto is_it = [&](std::string_view own) { return equal_ignoring_case(own, name); };
  in_addr address{};
  return is_it("localhost") || ::inet_pton(AF_INET, name.c_str(), &address) == 1 ||
         std::ranges::any_of(own_names, is_it);
}

BrowserVerdict judge_browser(const BrowserSigns& request, const BrowserPolicy& policy) {
  if (request.changes && is_of_a_page(request) && !(policy.serves_pages && is_same_origin(request)))
    return BrowserVerdict::kForeignPage;
  // Prometheus and other members use names that the server cannot know, but never to reach a server
  // that listens only on loopback.
  const bool may_be_browser =
      is_of_a_page(request) || request.user_agent.starts_with("Mozilla/") || policy.is_on_loopback;
  // No site owns a name without a dot, or one that our certificate lists.
  const bool may_be_rebound = !request.encrypted && request.host.contains('.');
  // A server with pages checks the name itself, for every client.
  return !policy.serves_pages && may_be_browser && may_be_rebound &&
                 !is_own_host(request.host, policy.own_names)
             ? BrowserVerdict::kForeignName
             : BrowserVerdict::kAdmitted;
}

}  // namespace gantry::http

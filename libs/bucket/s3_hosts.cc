// SPDX-License-Identifier: Apache-2.0
#include "bucket/s3_hosts.h"

#include <fmt/format.h>

namespace gantry::bucket {
namespace {

constexpr std::string_view kAwsDomain = ".amazonaws.com", kChinaDomain = ".amazonaws.com.cn";

bool skip_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

// Returns the host, with its port unless that is the default.
std::string host_of(const url::Url& url) {
  return url.port == (url.scheme == "https" ? "443" : "80") ? url.host : url.host_port();
}

// Other hosts in AWS's domains belong to its customers.
bool is_s3_in(std::string_view domain, std::string_view host) {
  if (!host.ends_with(domain)) return false;
  host.remove_suffix(domain.size());
  if (host == "s3") return true;
  return (skip_prefix(host, "s3.dualstack.") || skip_prefix(host, "s3.") ||
          skip_prefix(host, "s3-")) &&
         host.contains('-') &&
         host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") == host.npos;
}

}  // namespace

std::string aws_endpoint(std::string_view service, std::string_view region) {
  return fmt::format("https://{}.{}{}", service, region,
                     region.starts_with("cn-") ? kChinaDomain : kAwsDomain);
}

bool may_redirect(const url::Url& endpoint, std::string_view bucket, const url::Url& target) {
  if (target.scheme != "https" && endpoint.scheme == "https") return false;
  const std::string from = host_of(endpoint), host = host_of(target);
  std::string_view to = host;
  skip_prefix(to, fmt::format("{}.", bucket));
  const auto are_both_in = [&](std::string_view domain) {
    return is_s3_in(domain, from) && is_s3_in(domain, to);
  };
  return host == from || to == from || are_both_in(kAwsDomain) || are_both_in(kChinaDomain);
}

}  // namespace gantry::bucket

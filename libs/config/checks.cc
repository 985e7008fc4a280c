// SPDX-License-Identifier: Apache-2.0
#include "config/checks.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cstddef>

#include "base/decimal.h"
#include "config/tls_server_mode.h"

namespace gantry::config {

bool is_host_port(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0) return false;
  std::string_view host = text.substr(0, colon);
  const bool bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
  if (!bracketed && host.find_first_of(":[]") != std::string_view::npos) return false;
  if (!is_plain_name(host)) return false;
  return parse_integer<std::uint16_t>(text.substr(colon + 1)) > 0;
}

bool is_ip_address(std::string_view text) {
  in6_addr parsed{};
  if (::inet_pton(AF_INET, std::string(text).c_str(), &parsed) == 1) return true;
  const std::string address(text.substr(0, text.find('%')));  // an interface may follow
  return ::inet_pton(AF_INET6, address.c_str(), &parsed) == 1;
}

bool is_plain_name(std::string_view text) {
  return !text.empty() && text.size() <= 255 && std::ranges::all_of(text, [](char c) {
    return c > ' ' && c < 0x7F && c != '/' && c != '@';
  });
}

void fill_path(std::string& path, std::string_view otherwise, std::string_view home) {
  constexpr std::string_view kHome = "${user.home}";
  if (path.empty()) path = otherwise;
  if (path.starts_with(kHome)) path.replace(0, kHome.size(), home);
}

void check_ports_differ(std::span<const NamedPort> ports, std::vector<std::string>& errors) {
  for (std::size_t i = 0; i < ports.size(); ++i) {
    for (std::size_t j = i + 1; j < ports.size(); ++j) {
      if (ports[i].port == 0 || ports[i].port != ports[j].port) continue;
      errors.push_back(std::string(ports[i].key) + " and " + std::string(ports[j].key) +
                       " are both " + std::to_string(ports[i].port));
    }
  }
}

void check_tls(TlsServerMode mode, const std::string& certificate, const std::string& key,
               std::vector<std::string>& errors) {
  if (certificate.empty() != key.empty()) {
    errors.emplace_back("tlsServerCertPath and tlsServerKeyPath belong together: one is missing");
  }
  if (mode == TlsServerMode::kEnforcing && certificate.empty()) {
    errors.emplace_back("tlsServerMode=enforcing needs tlsServerCertPath and tlsServerKeyPath");
  }
}

}  // namespace gantry::config

// SPDX-License-Identifier: Apache-2.0
// The ports on which a server listens, according to its configuration.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace gantry::config {

struct BrokerConfig;
struct NamesrvConfig;

struct NamedPort {
  std::string_view key;
  std::string address;
  int port = 0;  // 0: not in use or chosen by the system
};

std::vector<NamedPort> ports_of(const BrokerConfig& config);
std::vector<NamedPort> ports_of(const NamesrvConfig& config);

// Returns the ports of `next` that are nonzero and not in `now`.
std::vector<NamedPort> added_ports(const std::vector<NamedPort>& now, std::vector<NamedPort> next);

}  // namespace gantry::config

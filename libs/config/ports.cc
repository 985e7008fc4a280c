// SPDX-License-Identifier: Apache-2.0
#include "config/ports.h"

#include <algorithm>

namespace gantry::config {

std::vector<NamedPort> added_ports(const std::vector<NamedPort>& now, std::vector<NamedPort> next) {
  std::erase_if(next, [&now](const NamedPort& one) {
    return one.port == 0 || std::ranges::find(now, one.port, &NamedPort::port) != now.end();
  });
  return next;
}

}  // namespace gantry::config

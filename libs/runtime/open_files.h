// SPDX-License-Identifier: Apache-2.0
// Divides a process's file descriptors. Clients control the number of connections and queues, so
// both are bounded. The rest is reserved for the broker's essentials: the log, the key index, HTTP
// and the other members of the broker set.
#pragma once

#include <cstddef>

namespace gantry::runtime {

struct OpenFileShares {
  std::size_t limit = 0;   // the process's RLIMIT_NOFILE
  std::size_t queues = 0;  // consume queue files that are kept open
  // Client connections get only descriptors below this number. The kernel assigns the lowest free
  // one, so the higher ones stay available for other uses, whatever clients do.
  std::size_t connections_below = 0;
  bool operator==(const OpenFileShares&) const = default;
};

OpenFileShares share_open_files(std::size_t limit);
// Returns the shares for this process's current limit.
OpenFileShares open_file_shares();

}  // namespace gantry::runtime

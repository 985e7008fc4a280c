// SPDX-License-Identifier: Apache-2.0
// The broker sets of the cluster, and who leads each of them now.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "client/name_server.h"

namespace gantry::ops {

struct BrokerSet {
  std::string name{};
  std::string leader{};                // address; empty: nobody can be asked
  std::string problem{};               // why
  std::vector<std::string> members{};  // addresses of all, the leader included
  bool is_draining = false;
};

// All of `wanted`, in that order, then those of `leaving` that are still there. Errors: no
// NameServer answers.
Result<std::vector<BrokerSet>> find_sets(client::NameServer& names, const std::string& cluster,
                                         const std::vector<std::string>& wanted,
                                         const std::vector<std::string>& leaving = {});

}  // namespace gantry::ops

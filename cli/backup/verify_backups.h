// SPDX-License-Identifier: Apache-2.0
// gantry backup --verify. It needs no cluster.
#pragma once

#include "cli/common/context.h"

namespace gantry::cli {

struct BackupsToVerify {
  std::string place;
  std::string name;  // empty for all backups, including the unnamed one
  std::string tier_place;
  std::vector<std::string> sets;  // empty for all sets
};
Outcome verify_backups(Context& context, const BackupsToVerify& wanted);

}  // namespace gantry::cli

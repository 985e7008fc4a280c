// SPDX-License-Identifier: Apache-2.0
#include "cli/common/user_change.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <vector>

#include "protocol/access_bodies.h"

namespace gantry::cli {

UserChange change_user(Context& context, const std::string& user,
                       const std::function<Result<void>(const BrokerNode&)>& change) {
  const auto masters = context.masters();
  if (!masters) return {.outcome = std::unexpected(masters.error())};
  std::vector<std::string> changed, lacking, failed;
  std::optional<Error> error;
  for (const BrokerNode& node : *masters) {
    const Result<void> done = change(node);
    if (done) {
      changed.push_back(node.name);
      continue;
    }
    const auto users = context.broker(node.address).users();
    const bool lacks =
        users && std::ranges::count(*users, user, &protocol::UserInfo::username) == 0;
    if (failed.empty()) error = done.error();
    (lacks ? lacking : failed).push_back(node.name);
  }
  if (!error) return {.is_applied = true};
  if (changed.empty()) return {.outcome = fail(*error)};
  if (!lacking.empty()) {
    context.warn(fmt::format("user {} does not exist on {}, where nothing was changed", user,
                             fmt::join(lacking, ", ")));
  }
  if (failed.empty()) return {.is_applied = true};
  return {true, fail(*error, fmt::format("The change was made on {}, but not on {}: repeat it",
                                         fmt::join(changed, ", "), fmt::join(failed, ", ")))};
}

}  // namespace gantry::cli

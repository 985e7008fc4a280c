// SPDX-License-Identifier: Apache-2.0
#include "operator/broker_sets/administrator.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text_file.h"
#include "client/broker.h"
#include "errors/cause.h"
#include "kube/secrets.h"
#include "logging/log.h"
#include "protocol/access_bodies.h"

namespace gantry::ops {
namespace {

// Returns the first non-blank line, as the servers do for the mounted file, or an empty string.
std::string first_line_of(const std::string& value) {
  const auto lines = split_lines(decode_text(value).value_or(""));
  return lines.empty() ? "" : lines.front();
}

bool lacks_user(client::Broker& leader, const std::string& name) {
  const auto users = leader.users();
  return users && std::ranges::count(*users, name, &protocol::UserInfo::username) == 0;
}

}  // namespace

PasswordOutcome apply_password(kube::ApiClient& api, const AdministratorSecret& secret,
                               client::Connections& connections, const std::vector<BrokerSet>& sets,
                               bool acts) {
  auto read = kube::read_secret(api, secret.name_space, secret.name);
  if (!read && read.error().is_status(kube::kHttpNotFound))
    return {.problem = "Secret " + secret.name + " is missing, so no server can restart"};
  if (!read) {
    static RateLimit limit(600'000);
    Logger("operator")
        .warn(limit, "cannot check the administrator's password: {}", read.error().describe());
    return {};
  }
  const std::string name = first_line_of(read->values["username"]),
                    password = first_line_of(read->values["password"]);
  if (name.empty() || password.empty())
    return {.problem = "Secret " + secret.name + " needs the keys username and password"};
  PasswordOutcome outcome;
  for (const BrokerSet& set : sets) {
    if (set.leader.empty()) continue;
    client::Broker leader(connections, set.leader);
    // A set that lacks the user authenticates it from a file, but cannot list or disable it.
    const auto user = leader.user(name);
    const bool is_new = !user && lacks_user(leader, name);
    if (!is_new &&
        (!user || user->type != "Super" || user->password.value_or(password) == password))
      continue;  // the Ready condition reports a set that is down
    const Result<void> updated =
        !acts    ? make_error(ErrorCode::kBusy, "the cluster is paused or in a dry run")
        : is_new ? leader.create_user({name, password, "Super", std::nullopt})
                 : leader.update_user({name, password, std::nullopt, std::nullopt});
    if (updated) {
      outcome.changed.push_back(set.name);
    } else {
      outcome.problem = fmt::format("user {} on {} does not have the password in Secret {}: {}",
                                    name, set.name, secret.name, updated.error().message);
    }
  }
  return outcome;
}

void add_password_problem(std::vector<Condition>& conditions, const std::string& problem) {
  for (Condition& condition : conditions) {
    if (problem.empty() || condition.type != "Degraded") continue;
    if (condition.status == Truth::kYes) {
      condition.message += "; " + problem;
    } else {
      condition = {condition.type, Truth::kYes, "PasswordNotApplied",
                   numbered(Cause::kKubernetesRefuses, problem)};
    }
  }
}

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
// Sets the administrator's password to the one in the release's Secret. Brokers read that Secret
// only when they create the user. Blocking.
#pragma once

#include <string>
#include <vector>

#include "client/connections.h"
#include "kube/api_client.h"
#include "operator/common/broker_sets.h"
#include "operator/common/custom_resource.h"

namespace gantry::ops {

struct AdministratorSecret {
  std::string name_space{}, name{};
};

struct PasswordOutcome {
  std::vector<std::string> changed{};  // the sets on which the password was just changed
  std::string problem{};               // why the Secret's password may not work
};

// If `acts` is false, only compares. A user that is not a super user is left unchanged, and a
// disabled user stays disabled.
PasswordOutcome apply_password(kube::ApiClient& api, const AdministratorSecret& secret,
                               client::Connections& connections, const std::vector<BrokerSet>& sets,
                               bool acts);

// Reports `problem` in the Degraded condition.
void add_password_problem(std::vector<Condition>& conditions, const std::string& problem);

}  // namespace gantry::ops

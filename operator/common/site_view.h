// SPDX-License-Identifier: Apache-2.0
// The role of this cluster's site, as its brokers report it. A standby's NameServers route to the
// primary, so the operator must know the role before it uses a route.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/sites.h"
#include "config/operator_config.h"

namespace gantry::ops {

enum class SiteRole : std::uint8_t {
  kNone,  // the cluster has no other site
  kPrimary,
  kDrill,
  kStandby,
  kFenced,
  kSwitching,  // also while the broker sets have different primaries
  kUnknown,
};
const char* to_string(SiteRole role);

struct SiteView {
  std::string name{};
  SiteRole role = SiteRole::kNone;
  std::vector<client::SiteSet> sets{};
  std::string problem{};  // why the role is unknown

  // Whether the operator may change what the brokers store.
  bool is_active() const { return role <= SiteRole::kDrill; }
  bool has_other_primary() const { return role == SiteRole::kStandby || role == SiteRole::kFenced; }
  // The reason and the message for conditions while the site is not active.
  const char* idle_reason() const { return role == SiteRole::kUnknown ? "SiteUnknown" : "Standby"; }
  std::string why_idle() const;

  // Returns the best-informed member of the set, normally its front, or null if none reports.
  const protocol::SiteMember* speaker(const std::string& set) const;
  // When the roles last changed, or 0 if they never have.
  std::int64_t changed_ms() const;
};

bool has_copy(const protocol::SiteMember& member);

// `name` is the configured site, and may be empty.
SiteView judge_site(std::string name, std::vector<client::SiteSet> sets);
SiteView find_site(client::Connections& connections, const config::OperatorConfig& config);

}  // namespace gantry::ops

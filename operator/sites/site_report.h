// SPDX-License-Identifier: Apache-2.0
// The site's part of a GantryCluster's status. Pure. `sets` names the release's broker sets.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "operator/common/custom_resource.h"
#include "operator/common/site_view.h"

namespace gantry::ops {

// These two replace conditions_of() and summary_of() while the site is not active.
std::vector<Condition> standby_conditions(const SiteView& site,
                                          const std::vector<std::string>& sets);
nlohmann::json standby_summary(const SiteView& site, const std::vector<std::string>& sets);

// Returns the SiteLinkFailing condition.
Condition link_condition(const SiteView& site, const std::vector<std::string>& sets);
// Adds `site` to the status, and the state and era to each of its `brokerSets`.
void add_site_fields(const SiteView& site, const std::vector<std::string>& sets,
                     nlohmann::json& status);

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
// Tells a standby's operator which broker sets the primary has drained. A set that is merely down
// is missing from the primary's NameServers too, and then its copy is needed most. Each record is a
// system group on the first broker set, so it reaches the standby with the log. Not thread-safe.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "client/connections.h"
#include "operator/common/site_view.h"

namespace gantry::ops {

class DrainRecords {
 public:
  // `staying` names the release's broker sets. `connections` must outlive this.
  DrainRecords(client::Connections& connections, std::vector<std::string> staying)
      : connections_(connections), staying_(std::move(staying)) {}

  // Call at the primary, before the set is deleted. Does nothing in a cluster without sites.
  Result<void> record(const SiteView& site, const std::string& set);
  // At the primary, deletes the records of sets that were added again. Call it regularly.
  void forget_returned(const SiteView& site);
  // Returns the reason why a standby must keep the set, or an empty string.
  std::string why_kept(const SiteView& site, const std::string& set);

 private:
  client::Connections& connections_;
  const std::vector<std::string> staying_;
  bool has_forgotten_ = false;
};

}  // namespace gantry::ops

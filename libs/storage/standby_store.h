// SPDX-License-Identifier: Apache-2.0
// Prepares a store for its site's role, before it is recovered (ADR 0054).
#pragma once

#include "storage/parts.h"

namespace gantry::storage {

// Makes a new store a standby until its role is known. Also empties a standby that was interrupted
// while it installed a snapshot; `parts.log` is then opened anew with `options`.
Result<void> prepare_site_role(Parts& parts, const replog::LogOptions& options);

// Rejects a store that does not fit its site's configuration. `membership` comes from its log.
Result<void> check_site_role(const Parts& parts, const raft::Membership& membership);

// Whether this store has ever been a standby with siteRole=drill.
bool is_for_drill(io::FileSystem& files, const config::BrokerConfig& config);

// One bit for each check that clients must pass.
std::int64_t access_checks_of(const config::BrokerConfig& config);
// Records that this store, as a standby, must not open without these checks.
Result<void> require_access_checks(io::FileSystem& files, const config::BrokerConfig& config,
                                   std::int64_t checks);

}  // namespace gantry::storage

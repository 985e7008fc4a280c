// SPDX-License-Identifier: Apache-2.0
// A record of the broker sets in a migration, in the NameServers' key-value table. NameServers
// forget a broker that is down, and without this record it would look drained.
#pragma once

#include <string>

#include "cli/migrate/migration.h"

namespace gantry::cli {

Result<SetRecord> read_record(const Migration& migration, const std::string& cluster);
// Says what to do if a source may be down. Empty if all sources are known to be registered.
std::string missing_source_remedy(const Migration& migration);
Result<void> require_no_missing_source(const Migration& migration);

// These warn about a NameServer that does not accept the change.
void record_set(const Migration& migration, const MigrationSet& set);
void record_sets(const Migration& migration);
void forget_set(const Migration& migration, const MigrationSet& set);

}  // namespace gantry::cli

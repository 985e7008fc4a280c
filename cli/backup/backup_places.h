// SPDX-License-Identifier: Apache-2.0
// Helpers shared by gantry backup and gantry restore.
#pragma once

#include "backup/series.h"
#include "cli/common/context.h"
#include "cli/common/progress.h"

namespace gantry::cli {

std::string bytes_text(std::int64_t bytes);
backup::OnProgress shown_by(Progress& progress, const Context& context, const std::string& set);
backup::Series series_at(const Context& context, const std::string& place);
Outcome backup_failure(const Error& error, const std::string& prefix = {});

// Opens the set's folder in a tierPlace. Variables with the prefix TIER_ give it its own server and
// credentials.
Result<std::unique_ptr<backup::Archive>> open_tier_place(const Context& context,
                                                         const std::string& place,
                                                         const std::string& set);
// Opens the tierPlace that a backup without segments refers to: `given`, or else the manifest's if
// it is readable from here. Returns null if there is neither.
Result<std::unique_ptr<backup::Archive>> open_referred_tier(const Context& context,
                                                            const std::string& given,
                                                            const backup::Manifest& manifest,
                                                            const std::string& set);

}  // namespace gantry::cli

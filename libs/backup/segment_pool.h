// SPDX-License-Identifier: Apache-2.0
// The segments of one broker set in a destination, which all backups there share. All calls block.
#pragma once

#include "backup/archive.h"

namespace gantry::backup {

inline constexpr const char* kPoolFolder = "tier-segments";

inline Result<std::unique_ptr<Archive>> open_pool(const std::string& place, const std::string& set,
                                                  const Variables& variables, const Pause& pause) {
  return open_archive(place_below(place, kPoolFolder), set, variables, pause);
}

// Deletes the segments that no backup in `place` lists. It does nothing while a named backup of the
// set is incomplete, because that has no list yet.
Result<void> sweep_pool(const std::string& place, const std::string& set,
                        const Variables& variables, const Pause& pause);

}  // namespace gantry::backup

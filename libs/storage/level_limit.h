// SPDX-License-Identifier: Apache-2.0
// Limits how far a member raises the feature level automatically. An upgrade can be undone as long
// as the level stays at that of the previous release (docs/operations/upgrade.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "config/broker_config.h"
#include "io/file_system.h"

namespace gantry::storage {

inline constexpr std::int32_t kNoLevelLimit = INT32_MAX;

// A setting of 0 means no limit.
constexpr std::int32_t limit_of_setting(std::int32_t max_level) {
  return max_level > 0 ? max_level : kNoLevelLimit;
}

// Parses the limit from a file's `text`, for a set at `level`. Without a valid file, a set keeps
// its level.
std::int32_t limit_of_file(std::optional<std::string_view> text, std::int32_t level);

// Returns the lower of maxFeatureLevel and the file's limit. Reads the file, if one is configured.
std::int32_t level_limit(io::FileSystem& files, const config::BrokerConfig& config,
                         std::int32_t level);

}  // namespace gantry::storage

// SPDX-License-Identifier: Apache-2.0
#include "storage/level_limit.h"

#include <algorithm>
#include <string>

#include "base/decimal.h"

namespace gantry::storage {

std::int32_t limit_of_file(std::optional<std::string_view> text, std::int32_t level) {
  std::string_view digits = text.value_or("");
  if (digits.ends_with('\n')) digits.remove_suffix(1);
  if (std::int32_t setting = 0; read_decimal(digits, setting) && setting >= 0)
    return limit_of_setting(setting);
  return level;
}

std::int32_t level_limit(io::FileSystem& files, const config::BrokerConfig& config,
                         std::int32_t level) {
  constexpr std::size_t kLimitBytesMax = 16;
  const std::int32_t of_key = limit_of_setting(config.max_feature_level);
  if (config.max_feature_level_file.empty()) return of_key;
  const auto text = io::read_file(files, config.max_feature_level_file, kLimitBytesMax);
  return std::min(
      of_key, limit_of_file(text ? std::optional<std::string_view>(*text) : std::nullopt, level));
}

}  // namespace gantry::storage

// SPDX-License-Identifier: Apache-2.0
// The values of a migration step's --ignore. Each is a name, or a name with its kind, such as
// `group:orders`.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::cli {

enum class NameKind : std::uint8_t { kHolding, kTopic, kGroup, kUser, kSetting };

struct IgnoredNames {
  bool has(NameKind subject, std::string_view name) const;

  using Exists = std::function<bool(NameKind, const std::string& name)>;
  // Fails if a name without a kind matches several kinds.
  Result<void> check_unambiguous(const Exists& exists) const;
  std::vector<std::string> unknown(const Exists& exists) const;

  std::vector<std::string> values;
};

// "--ignore group:orders"
std::string ignore_option(NameKind subject, std::string_view name);

}  // namespace gantry::cli

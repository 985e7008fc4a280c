// SPDX-License-Identifier: Apache-2.0
// The explanation of each error number, as shown by `gantry explain` and docs/reference/errors.md.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "errors/cause.h"

namespace gantry::errors {

// Backticks enclose a command of `gantry` or a configuration key. A test checks that it exists.
struct Entry {
  Cause cause;
  std::string_view title;
  std::string_view why;
  std::string_view remedy;
  std::string_view page{};  // relative to docs/; empty if there is no further reading
};

struct Section {
  std::string_view title;
  std::span<const Entry> entries;
};

// In the order of the numbers.
std::vector<Section> catalogue();
// Null if this release does not know the number.
const Entry* find_entry(Cause cause);

}  // namespace gantry::errors

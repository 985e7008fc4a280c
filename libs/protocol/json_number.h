// SPDX-License-Identifier: Apache-2.0
// The number grammar of JSON.
#pragma once

#include <cstddef>
#include <string_view>

namespace gantry::protocol {

struct JsonNumber {
  std::size_t size = 0;  // in bytes; 0 if there is no number, and `what` says why
  bool whole = true;     // without fraction and exponent
  std::string_view what;
};

// Scans a number at `p`. Rejects a number that is too large for a double.
JsonNumber scan_json_number(const char* p, const char* end);

}  // namespace gantry::protocol

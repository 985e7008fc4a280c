// SPDX-License-Identifier: Apache-2.0
// Parses a watch response: one JSON object per line, arriving in arbitrary pieces. Plain values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kube/api_error.h"
#include "kube/objects.h"

namespace gantry::kube {

struct WatchEvent {
  enum class Type : std::uint8_t {
    kPut,      // the object was added or modified
    kDeleted,  // the object was deleted; this is its last version
    kMark,     // nothing has changed up to object.version
    kError,    // the watch is over; http_status and status say why
  };
  Type type = Type::kMark;
  Object object{};  // for kMark, only the version is set
  int http_status = 0;
  Status status{};
};

class WatchReader {
 public:
  explicit WatchReader(std::size_t line_max = 16UL << 20) : line_max_(line_max) {}

  // Returns the events that `piece` completes. Fails on malformed input or a line that is too long.
  Result<std::vector<WatchEvent>> take(std::string_view piece);

 private:
  const std::size_t line_max_;
  std::string line_;  // the incomplete last line
};

}  // namespace gantry::kube

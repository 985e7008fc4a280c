// SPDX-License-Identifier: Apache-2.0
// One entry of a consume queue, which locates a message in the log. File format:
// docs/internals/formats/consume-queue.md.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "base/bytes.h"
#include "base/types.h"

namespace gantry::index {

struct QueueEntry {
  LogPosition position;
  std::int32_t size = 0;
  std::int64_t tags_code = 0;

  // A blank has no message. Blanks fill the offsets before the first message, or of corrupt
  // records.
  bool blank() const { return size == kBlankSize; }
  static constexpr std::int32_t kBlankSize = 0x7FFFFFFF;

  bool operator==(const QueueEntry&) const = default;

  static constexpr std::size_t kBytes = 20;
  void encode(char* p) const {
    store_be<std::int64_t>(p, position.v);
    store_be<std::int32_t>(p + 8, size);
    store_be<std::int64_t>(p + 12, tags_code);
  }
  static QueueEntry decode(const char* p) {
    return {LogPosition(load_be<std::int64_t>(p)), load_be<std::int32_t>(p + 8),
            load_be<std::int64_t>(p + 12)};
  }
};

inline constexpr QueueEntry kBlankEntry{LogPosition(0), QueueEntry::kBlankSize, 0};

// The offsets [from, to).
struct OffsetRange {
  QueueOffset from, to;

  bool empty() const { return from >= to; }
  // Grows to cover `other`.
  void add(const OffsetRange& other) {
    *this = empty() ? other : OffsetRange{std::min(from, other.from), std::max(to, other.to)};
  }
};

}  // namespace gantry::index

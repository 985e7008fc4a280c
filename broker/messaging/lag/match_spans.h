// SPDX-License-Identifier: Apache-2.0
// Stores the offsets in one queue that match a filter, as a bounded number of ranges (spans). With
// many matches, neighbouring spans are merged, and a count that starts inside a merged span is
// interpolated. A count is 0 only if no match remains.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/types.h"

namespace gantry::broker {

class MatchSpans {
 public:
  struct Count {
    std::int64_t messages = 0;
    std::optional<QueueOffset> first{};  // a lower bound for the offset of the first match
    bool is_estimate = false;
  };

  void add(QueueOffset offset);  // offsets must be added in ascending order
  void drop_before(QueueOffset offset);
  Count count_from(QueueOffset offset) const;
  std::size_t memory() const { return spans_.capacity() * sizeof(Span); }

 private:
  static constexpr std::int64_t kSpansMax = 128;

  // The offsets [begin, end), of which `matches` match the filter. The first and the last always
  // do.
  struct Span {
    QueueOffset begin, end;
    std::int64_t matches = 0;
  };
  void merge_neighbours();

  std::vector<Span> spans_;
};

}  // namespace gantry::broker

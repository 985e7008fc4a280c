// SPDX-License-Identifier: Apache-2.0
// Splits the list of all topics or all groups into pages. An admin tool restarts at the first page
// if the list changes while it is paging. To make that rare, pages are far larger than RocketMQ's.
#pragma once

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <iterator>
#include <optional>
#include <ranges>

#include "broker/common/refusal.h"
#include "protocol/command.h"

namespace gantry::broker {

// Returns the page of `all` that begins at index `first`. Without `first`, returns the whole table,
// or a refusal if the table does not fit into a frame.
template <class Order>
std::expected<std::ranges::subrange<typename Order::const_iterator>, Refusal> table_page(
    const Order& all, std::optional<std::int64_t> first, auto bytes_of) {
  constexpr std::size_t kPageBytes = 4 << 20;
  const std::size_t bytes_max = first ? kPageBytes : protocol::kFrameBytesMax;
  const auto begin =
      std::next(all.begin(), std::clamp<std::int64_t>(first.value_or(0), 0, std::ssize(all)));
  auto end = begin;
  for (std::size_t bytes = 0; end != all.end() && bytes < bytes_max; ++end) {
    bytes += bytes_of(**end);
  }
  // If only one entry remains, add it to this page, because Apache's admin tools do not request a
  // last page that has just one entry.
  if (end != all.end() && std::next(end) == all.end()) ++end;
  if (first || end == all.end()) return std::ranges::subrange(begin, end);
  return refuse(protocol::ResponseCode::kSystemError, Cause::kRequestTooLarge,
                fmt::format("the {} entries of this table do not fit into a response of 16 MiB: "
                            "request pages, as the tools of RocketMQ 5.5 do",
                            all.size()));
}

}  // namespace gantry::broker

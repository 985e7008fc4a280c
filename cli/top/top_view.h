// SPDX-License-Identifier: Apache-2.0
// The page of `gantry top`. Pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "cli/top/top_data.h"

namespace gantry::cli {

struct TopPage {
  std::vector<SetRow> sets;
  std::vector<TopicRow> topics;
  std::vector<GroupRow> groups;
};

// The busiest topics and the groups with the most lag first, or all by name.
enum class TopOrder : std::uint8_t { kNumbers, kNames };
void sort_page(TopPage& page, TopOrder order);

// Returns at most `lines_max` newline-terminated lines. Rows that do not fit are only counted.
std::string page_text(const TopPage& page, std::size_t lines_max);

}  // namespace gantry::cli

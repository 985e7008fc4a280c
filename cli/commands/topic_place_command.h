// SPDX-License-Identifier: Apache-2.0
// gantry topic place, and the placement helpers for the other topic commands.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "cli/common/command_line.h"
#include "cli/common/context.h"
#include "cli/common/json_output.h"
#include "client/placement.h"

namespace gantry::cli {

void add_topic_place_command(Command topics, Context& context);

// Returns what each of the topic's sets is waiting for. Changes nothing.
std::expected<std::vector<client::PlacedPart>, Failure> read_placement(Context& context,
                                                                       const std::string& topic);
std::string placement_text(const std::vector<client::PlacedPart>& parts);
Json placement_json(const std::vector<client::PlacedPart>& parts);

// Copies the groups, rules and offsets of an existing topic from its other sets to a set on which
// it was just created.
Outcome catch_up_with_other_sets(Context& context, const std::string& topic,
                                 const std::string& set);

}  // namespace gantry::cli

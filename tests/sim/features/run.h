// SPDX-License-Identifier: Apache-2.0
// One seed. It runs in a child process, so a violation or a crash simply ends that, and nothing
// needs to be cleaned up.
#pragma once

#include <functional>
#include <set>

#include "tests/sim/features/dice.h"
#include "tests/sim/features/features.h"

namespace gantry::featuresim {

struct RunOptions {
  std::uint64_t seed = 0;
  Features features;
  bool logs = false;
};

struct RunReport {
  std::string promise;  // that was broken; empty: none
  std::string details;
  Features used;
  std::set<std::string> branches;  // see base/rare_branch.h
  std::uint64_t trace = 0;         // equal for equal options
  std::int64_t virtual_ms = 0;
};

RunReport run_in_child(const RunOptions& options);

// The rest is for the child.
void run_scenario();

// Its brokerName. Without the feature `sets`, it is the only one.
inline constexpr const char* kFirstSet = "set";

bool has(Feature feature);
// As has(), and counts the feature as active in this seed. Call it where the feature takes effect.
bool use(Feature feature);
bool is_calm();  // see features.h
Dice dice_for(std::string_view name);
// A fault or an administrator's step, for the report of a failure.
void note_event(const std::string& text);
// A line for --logs.
void trace(const std::function<std::string()>& text);
std::string timestamp();
// `promise` is a check of docs/start/guarantees.md. `history` has lines with a timestamp().
[[noreturn]] void violate(std::string_view promise, const std::string& what,
                          std::vector<std::string> history = {});

}  // namespace gantry::featuresim

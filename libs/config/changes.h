// SPDX-License-Identifier: Apache-2.0
// Changes the configuration of a running program, on a request for several keys (codes 25 and 318)
// or when the file is reloaded (SIGHUP).
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "config/load.h"
#include "config/ports.h"
#include "config/source.h"

namespace gantry::config {

struct BrokerConfig;
struct NamesrvConfig;

// Like update() for one key, but validates the changes together, so dependent values can change at
// once. Returns one result per entry; an error changes nothing. The caller discards the updated
// configuration if any result is kRefused.
Result<std::vector<Updated>> update(BrokerConfig& config, std::span<const Entry> changes);
Result<std::vector<Updated>> update(NamesrvConfig& config, std::span<const Entry> changes);

// Keys whose values differ from those of the running program.
struct Reread {
  std::vector<std::string> live;        // already in effect
  std::vector<std::string> at_restart;  // stored and reported; used from the next start
};

// Applies the freshly loaded `read` to `running`, and returns the keys that differ.
Reread take_over(BrokerConfig& running, const BrokerConfig& read);
Reread take_over(NamesrvConfig& running, const NamesrvConfig& read);

// Returns `config` with the changes that wait for the next start applied.
NamesrvConfig at_next_start(const NamesrvConfig& config);

// Returns the ports that a start would open if the file of `inputs` held `text`, or its error.
Result<std::vector<NamedPort>> check_broker_file(const Inputs& inputs, std::string_view text);

// Whether `key` is set explicitly, in the file or on the command line.
bool is_given(const Inputs& inputs, std::string_view key);

}  // namespace gantry::config

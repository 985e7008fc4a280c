// SPDX-License-Identifier: Apache-2.0
// Changes of the configuration of a running program: several keys that somebody asks for (codes 25
// and 318), and a file that is read again (SIGHUP).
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

// As update() of one key, for all of them together: values that only fit each other may change at
// once. One for each entry; after an error nothing has changed. The caller drops the result if one
// of them is kRefused.
Result<std::vector<Updated>> update(BrokerConfig& config, std::span<const Entry> changes);
Result<std::vector<Updated>> update(NamesrvConfig& config, std::span<const Entry> changes);

// Keys whose values differ from those of the running program.
struct Reread {
  std::vector<std::string> live;        // in force now
  std::vector<std::string> at_restart;  // kept and shown, used from the next start
};

// What `read`, which was loaded just now, changes in the running program.
Reread take_over(BrokerConfig& running, const BrokerConfig& read);
Reread take_over(NamesrvConfig& running, const NamesrvConfig& read);

// With the values that wait for the next start.
NamesrvConfig at_next_start(const NamesrvConfig& config);

// The ports that a start would open if the file of `inputs` held `text`, or why it would fail.
Result<std::vector<NamedPort>> check_broker_file(const Inputs& inputs, std::string_view text);

// Whether somebody has chosen a value for `key`, in the file or on the command line.
bool is_given(const Inputs& inputs, std::string_view key);

}  // namespace gantry::config

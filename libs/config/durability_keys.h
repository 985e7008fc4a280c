// SPDX-License-Identifier: Apache-2.0
// Keys about durability, replicas and retention. A broker follows each of them or refuses to start.
// Private to libs/config.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/load.h"
#include "config/option.h"
#include "config/source.h"

namespace gantry::config {

struct BrokerConfig;

bool is_durability_key(std::string_view key);

// Whether an entry with an unknown key looks like an attempt to set a durability key.
bool resembles_durability_setting(const Entry& entry);

// Removes a trailing comment from a value in a properties file, and corrects the case of a choice.
std::string intended_value(const OptionSpec& spec, std::string_view text);

// Reports the settings of `config` that ask for more than the broker would do.
void check_durability(const BrokerConfig& config, std::vector<std::string>& errors);

// Whether `entry` is about durability, and asks for more than `config` gives.
bool asks_for_more(const BrokerConfig& config, const Entry& entry);

// Reports a setting that the broker does not read, if `config` is less safe than it asks.
void check_unread_setting(const BrokerConfig& config, const UnreadSetting& setting,
                          std::vector<std::string>& errors);

}  // namespace gantry::config

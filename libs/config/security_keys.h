// SPDX-License-Identifier: Apache-2.0
// Keys that concern security. A server follows each of them or refuses to start.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "config/source.h"

namespace gantry::config {

// Whether `key` is one of the servers' own security keys.
bool is_security_key(std::string_view key);

// Whether a key of any origin has a word such as "tls", "acl" or "auth".
bool mentions_security(std::string_view key);

// Whether `entry` is an unknown security setting that must not be ignored with its value.
bool is_unknown_security_setting(const Entry& entry);

// Whether a line that repeats a security key with another value only switches a protection on.
bool switches_protection_on(const Entry& later);

// Returns the setting that has the same effect as a RocketMQ key which the server lacks.
std::optional<Entry> equivalent_setting(const Entry& entry);

// Returns why Gantry cannot honour a RocketMQ key which the server lacks.
std::optional<std::string> security_refusal(const Entry& entry);

}  // namespace gantry::config

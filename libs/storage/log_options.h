// SPDX-License-Identifier: Apache-2.0
// The options of the log, from the configuration of the broker.
#pragma once

#include <cstddef>
#include <cstdint>

#include "config/broker_config.h"
#include "replog/log.h"

namespace gantry::storage {

// Returns tailCacheBytes or, if that is 0, the default for a process that may use `memory_bytes`.
std::size_t tail_cache_bytes(const config::BrokerConfig& config, std::int64_t memory_bytes);

replog::LogOptions log_options(const config::BrokerConfig& config);

}  // namespace gantry::storage

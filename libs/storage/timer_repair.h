// SPDX-License-Identifier: Apache-2.0
// Rebuilds a damaged timer index from the queue of the timer topic, which is in turn repaired from
// the log. Timers are delivered in one order, so an entry that the leader misses is lost on all
// members. Both calls read the whole queue, and block. Log shard only.
#pragma once

#include "storage/store_writer.h"

namespace gantry::storage {

// After an error, the index is unchanged.
Result<void> rebuild_timer_index(StoreWriter& storage, io::FileSystem& files,
                                 const config::BrokerConfig& config);
// Call at start-up, because a corrupt file can load as a shorter index. It checks only with a
// tierPlace, after a rebuild, which may have been interrupted, and below the feature level of
// timers, because a release without timers has not indexed those of Apache RocketMQ.
Result<void> check_timer_index(StoreWriter& storage, io::FileSystem& files,
                               const config::BrokerConfig& config);

}  // namespace gantry::storage

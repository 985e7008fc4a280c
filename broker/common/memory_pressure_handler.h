// SPDX-License-Identifier: Apache-2.0
// Shrinks the cache of recent CommitLog records and the connection buffers when the broker nears
// its memory limit, and lets them grow again afterwards. Log shard only.
#pragma once

#include <cstddef>
#include <memory>

#include "base/clock.h"
#include "config/broker_config.h"
#include "memory/memory_monitor.h"
#include "net/buffer_budget.h"
#include "runtime/loop.h"
#include "storage/store_view.h"

namespace gantry::broker {

class MemoryPressureHandler {
 public:
  MemoryPressureHandler(const config::BrokerConfig& config, runtime::Loop& loop, Clock& clock,
                        replog::Log& log, net::BufferBudget& buffers, std::int64_t memory_bytes);

 private:
  void look();

  replog::Log& log_;
  net::BufferBudget& buffers_;
  const std::size_t cache_budget_, buffer_budget_;
  memory::MemoryMonitor monitor_;
  const std::unique_ptr<runtime::Timer> timer_;
};

}  // namespace gantry::broker

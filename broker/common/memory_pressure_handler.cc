// SPDX-License-Identifier: Apache-2.0
#include "broker/common/memory_pressure_handler.h"

#include "storage/log_options.h"

namespace gantry::broker {

MemoryPressureHandler::MemoryPressureHandler(const config::BrokerConfig& config,
                                             runtime::Loop& loop, Clock& clock, replog::Log& log,
                                             net::BufferBudget& buffers, std::int64_t memory_bytes)
    : log_(log),
      buffers_(buffers),
      cache_budget_(storage::tail_cache_bytes(config, memory_bytes)),
      buffer_budget_(buffers.bytes_max()),
      monitor_(static_cast<std::size_t>(memory_bytes), clock),
      timer_(loop.every(memory::MemoryMonitor::kPeriod, [this] { look(); })) {}

void MemoryPressureHandler::look() {
  monitor_.look();
  log_.limit_tail_cache(monitor_.for_cache(log_.tail_cache().bytes(), cache_budget_));
  if (const auto bytes =
          monitor_.for_buffers(buffers_.bytes(), net::kClientBufferBytesMin, buffer_budget_))
    buffers_.set_bytes_max(*bytes);
}

}  // namespace gantry::broker

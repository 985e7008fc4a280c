// SPDX-License-Identifier: Apache-2.0
// Rebuilds the damaged ranges of consume queues from the log, in the background
// (docs/internals/adr/0047-repairing-corruption.md). Log shard only.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/lifetime.h"
#include "replog/replica.h"
#include "storage/parts.h"

namespace gantry::storage {

class Applier;

class QueueRepair {
 public:
  QueueRepair(Parts& parts, const Applier& applier) : parts_(parts), applier_(applier) {}

  // Call after the replay, before any append. `replica` must start in the same loop iteration.
  void start(replog::Replica& replica);
  void stop() { lifetime_.end(); }

  bool is_running() const { return is_running_ && error_.empty(); }
  const std::string& error() const { return error_; }  // of the last attempt
  std::int64_t repairs() const { return repairs_; }

 private:
  struct Target;
  struct Job;

  void begin_job();
  void read_next(const std::shared_ptr<Job>& job);
  void apply(const std::shared_ptr<Job>& job);
  Result<void> write(Target& target, index::ConsumeQueue& queue);
  void begin_later();

  Parts& parts_;
  const Applier& applier_;
  replog::Replica* replica_ = nullptr;
  bool is_running_ = false;
  std::string error_;
  std::int64_t repairs_ = 0;
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::storage

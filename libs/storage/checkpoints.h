// SPDX-License-Identifier: Apache-2.0
// Makes the store durable and records its positions: every few seconds, before log files are
// deleted, and at a clean stop. The next start replays the log from there. The shard gathers a
// checkpoint incrementally, and the upkeep thread writes it, one at a time. Log shard only.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/lifetime.h"
#include "base/result.h"
#include "replog/replica_listener.h"
#include "runtime/loop.h"
#include "runtime/slices.h"
#include "state/state_machine.h"
#include "storage/parts.h"

namespace gantry::storage {

class Checkpoints final : private state::StateMachine::Listener {
 public:
  explicit Checkpoints(Parts& parts);
  ~Checkpoints() override;
  Checkpoints(const Checkpoints&) = delete;
  Checkpoints& operator=(const Checkpoints&) = delete;

  void start();
  // Persists queue entries, snapshot and checkpoint, then deletes the log files that are trimmed.
  void take();
  // Completes the deletion of files, if it has begun. Call it before the log stops.
  void finish_trim();
  // Takes the final checkpoint, which marks the stop as clean. Blocks. No append may follow.
  Result<void> take_last();
  // Waits for a running checkpoint and ignores its result, as its files are about to be replaced.
  void abandon();

  // See replog::ReplicaListener.
  void provide_snapshot(LogPosition at_least, replog::ReplicaListener::SnapshotDone done);

 private:
  struct Work;
  struct Draft;
  void fix_position(Draft& draft);
  Result<void> gather_rest(Work& work, bool clean);
  bool gather(Draft& draft, WorkBudget& budget);
  bool encode_state(Draft& draft, WorkBudget& budget);
  void hand_over(Draft& draft);
  Result<void> run(Work& work);
  void trim_files(LogPosition wanted);
  bool trim_log(LogPosition begin);
  void end();
  void on_trim(LogPosition position) override;

  Parts& parts_;
  const std::string store_directory_ = parts_.config.store_path_root_dir;  // for the upkeep thread
  Lifetime lifetime_;
  std::unique_ptr<runtime::Timer> timer_;
  std::unique_ptr<runtime::TaskRunner> upkeep_;  // null unless running
  runtime::Slices gathering_{parts_.loop, parts_.clock}, trimming_{parts_.loop, parts_.clock};
  bool running_ = false, again_ = false;
  std::int64_t next_timed_us_ = 0;
  std::uint64_t abandoned_ = 0;
  LogPosition trim_wanted_;
};

}  // namespace gantry::storage

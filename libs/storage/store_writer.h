// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "storage/store_view.h"

namespace gantry::storage {

// The store for the few services that change it without a command in the log: retention, tiered
// storage, backups, timers and deduplication. Log shard only.
class StoreWriter : public StoreView {
 public:
  void set_disk_full(bool full, std::string remedy = {}) {
    parts_.log->set_disk_full(full, std::move(remedy));
  }
  Result<void> prepend_log_file() { return parts_.log->prepend_file(); }
  // Proposes to delete the log files before `position`, which is the start of a file.
  void propose_trim(LogPosition position, state::Proposals::Done done);
  // Advances the state's applied position past committed records that change no state, so that the
  // next snapshot covers them.
  void advance_state() { parts_.state.advance(log().committed()); }
  TimerIndex& timers() { return parts_.timers; }
  DedupIndex& dedup() { return parts_.dedup; }
  void count_index_repair() { ++parts_.index_repairs; }

 private:
  friend class Storage;
  StoreWriter(Parts& parts, Recovered& recovered, QueueRepair& repairer)
      : StoreView(parts, recovered, repairer) {}
};

}  // namespace gantry::storage

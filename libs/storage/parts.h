// SPDX-License-Identifier: Apache-2.0
// The components of a broker's store: log, indexes and state. Storage owns them, and the other
// classes of this library work on them. Log shard only.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "config/broker_config.h"
#include "index/queue_store.h"
#include "io/file_system.h"
#include "io/spool.h"
#include "replog/log.h"
#include "runtime/loop.h"
#include "state/snapshot_store.h"
#include "state/state_machine.h"
#include "state/system_topics.h"
#include "storage/apache_store.h"
#include "storage/dedup_index.h"
#include "storage/delay_levels.h"
#include "storage/index_feeder.h"
#include "storage/observers.h"
#include "storage/timer_index.h"

namespace gantry::storage {

struct Parts {
  Parts(runtime::Loop& l, io::FileSystem& f, const config::BrokerConfig& c, Clock& k,
        std::int32_t supported_level);
  std::string path(const char* name) const { return config.store_path_root_dir + "/" + name; }
  // Creates temporary storage for a snapshot that is being sent or received.
  io::Spool make_spool() const { return io::Spool::temporary(files, path("raft/spool.tmp")); }
  // Writes a snapshot of the current state to temporary storage.
  Result<io::Spool> spool_state() const;

  runtime::Loop& loop;
  io::FileSystem& files;
  const config::BrokerConfig& config;
  Clock& clock;

  const DelayLevels delay_levels;
  const state::SystemTopics system_topics;
  ApacheStore apache;
  state::StateMachine state;
  state::SnapshotStore snapshots;
  index::QueueStore queues;
  TimerIndex timers;
  DedupIndex dedup;
  IndexFeeder index;
  std::unique_ptr<replog::Log> log;  // null until the store is opened
  std::int64_t index_repairs = 0;    // how often `timers` or `dedup` has been repaired

  std::vector<CommitObserver*> commit_observers;
  std::vector<RoleObserver*> role_observers;
};

}  // namespace gantry::storage

// SPDX-License-Identifier: Apache-2.0
// The deduplication window and its file: one queue in the format of consume queues, with the code
// of a DedupEntry as the tags code. Every member derives it from the log. Log shard only.
#pragma once

#include <string>

#include "base/clock.h"
#include "config/broker_config.h"
#include "index/queue_store.h"
#include "protocol/record.h"
#include "state/clock_steps.h"
#include "storage/dedup_window.h"

namespace gantry::storage {

class DedupIndex {
 public:
  DedupIndex(io::FileSystem& files, std::string directory, const config::BrokerConfig& config,
             const Clock& clock, const state::ClockSteps& steps);

  // As QueueStore::reload(). Fills the window from the end of the file.
  Result<void> load(LogPosition log_begin, LogPosition log_applied, bool writes_lost = true);
  index::QueueStore& files() { return queues_; }
  // The leader also adds the messages that are not committed yet.
  DedupWindow& window() { return window_; }
  const DedupWindow& window() const { return window_; }

  // Adds a committed record that has the property __GANTRY_DEDUP. Ignores the broker's copies.
  void add(const protocol::RecordView& record, std::string_view digest_text);
  // The same for a record of kind InternalRecord::kOriginal.
  Result<void> add_original(const protocol::RecordView& record);
  // Whether the file has the entries of the last sync. Call it once, after the replay.
  bool is_intact();
  // `now_ms` is a store time.
  std::int64_t age_ms(const DedupEntry& entry, std::int64_t now_ms) const;
  void expire(std::int64_t now_ms);

 private:
  Result<void> fill_window(index::ConsumeQueue& queue);

  const config::BrokerConfig& config_;
  const Clock& clock_;
  const state::ClockSteps& steps_;
  index::QueueStore queues_;
  DedupWindow window_;
};

// Whether a client sent the record. The broker's copies, such as delivered timers, keep the digest.
bool is_first_copy(const protocol::RecordView& record);

}  // namespace gantry::storage

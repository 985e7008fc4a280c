// SPDX-License-Identifier: Apache-2.0
#include "storage/timer_repair.h"

#include <array>

#include "logging/log.h"
#include "state/commands.h"
#include "storage/record_facts.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("repair");

std::string rebuild_mark(const config::BrokerConfig& config) {
  return config.store_path_root_dir + "/timers.rebuilt";
}

// A release without timers may have written this store. Missing entries are then no corruption.
bool is_before_timers(StoreView& storage) {
  return storage.state().feature_level() < state::kTimersLevel;
}

bool is_pending(const TimerEntry& timer, const state::TimerTable& progress) {
  if (!timer.recall) return progress.waits(timer.key);
  return timer.key.position >= progress.moved_below() &&
         timer.key.out_ms >= progress.delivered().out_ms;
}

// Apache RocketMQ's entries have no time, so their records are read.
std::optional<TimerEntry> timer_of(StoreView& storage, index::QueueEntry entry) {
  if (entry.blank() || entry.position < storage.state().timers().moved_below()) return std::nullopt;
  if (auto timer = timer_entry(entry)) return timer;
  const std::string bytes = storage.log().read_record_blocking(entry.position).value_or("");
  const auto record = protocol::decode_record(bytes);
  if (!record) return std::nullopt;
  const RecordFacts facts = RecordFacts::of(record->properties);
  entry.tags_code = timer_code(facts.timer_out_ms, !facts.recalled_key.empty());
  return timer_entry(entry);
}

Result<void> for_each_queued_timer(StoreView& storage,
                                   const std::function<void(const TimerEntry&)>& take) {
  const index::ConsumeQueue* const queue = storage.queues().find(state::kTimerTopic, 0);
  if (queue == nullptr) return {};
  std::vector<index::QueueEntry> entries(4096);
  for (QueueOffset at = queue->min(); at < queue->max();) {
    const auto count = GANTRY_TRY(queue->read(at, entries));
    for (const index::QueueEntry& entry : std::span(entries).first(count)) {
      const auto timer = timer_of(storage, entry);
      if (timer && is_pending(*timer, storage.state().timers())) take(*timer);
    }
    at += static_cast<std::int64_t>(count);
  }
  return {};
}

// Returns 0 if the index cannot be read.
std::int64_t count_indexed_timers(StoreWriter& storage) {
  TimerIndex& index = storage.timers();
  std::array<TimerEntry, 256> entries;
  std::int64_t pending = 0;
  for (auto slot = index.slot_from(0); slot; slot = index.slot_from(*slot + TimerIndex::kSlotMs)) {
    for (QueueOffset at(0);;) {
      const auto count = index.read(*slot, at, entries);
      if (!count) return 0;
      if (*count == 0) break;
      for (const TimerEntry& timer : std::span(entries).first(*count)) {
        if (is_pending(timer, storage.state().timers())) ++pending;
      }
    }
  }
  return pending;
}

}  // namespace

Result<void> rebuild_timer_index(StoreWriter& storage, io::FileSystem& files,
                                 const config::BrokerConfig& config) {
  GANTRY_TRY(for_each_queued_timer(storage, [](const TimerEntry&) {}));
  GANTRY_TRY(io::write_file_atomically(files, rebuild_mark(config), ""));
  auto rebuilt = storage.timers().clear();
  if (rebuilt) {
    rebuilt = for_each_queued_timer(storage, [&](const TimerEntry& timer) {
      storage.timers().add(timer, timer.key.position + timer.size);
    });
  }
  if (!rebuilt) storage.log().die("rebuilding the timer index failed", rebuilt.error());
  if (is_before_timers(storage)) {
    kLog.info("the timers of Apache RocketMQ are indexed");
    return {};
  }
  storage.count_index_repair();
  kLog.warn("the timer index was corrupt, and is rebuilt");
  return {};
}

Result<void> check_timer_index(StoreWriter& storage, io::FileSystem& files,
                               const config::BrokerConfig& config) {
  const bool was_rebuilt = files.exists(rebuild_mark(config)).value_or(false);
  const bool needs_check = !config.tier_place.empty() || was_rebuilt || is_before_timers(storage);
  if (storage.is_importing() || !needs_check) return {};
  std::int64_t queued = 0;
  // A corrupt queue is repaired in the background, and cannot be used to check the index.
  if (!for_each_queued_timer(storage, [&](const TimerEntry&) { ++queued; })) return {};
  if (count_indexed_timers(storage) < queued) return rebuild_timer_index(storage, files, config);
  return was_rebuilt ? files.remove(rebuild_mark(config)) : Result<void>();
}

}  // namespace gantry::storage

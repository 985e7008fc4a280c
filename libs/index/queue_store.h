// SPDX-License-Identifier: Apache-2.0
// All consume queues of a broker, by topic and queue id: `consumequeue/<topic>/<queueId>/`. Log
// shard only; write-back and sync run from its timers.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/string_hash.h"
#include "base/types.h"
#include "base/work_budget.h"
#include "index/consume_queue.h"

namespace gantry::index {

class QueueStore {
 public:
  // The memory budget, for all queues together, for entries that are already in their files.
  static constexpr std::size_t kKeptBytesMax = 16U << 20U;

  // The estimated WorkBudget cost of reading or writing a queue's file, which is seldom open.
  static constexpr std::chrono::microseconds kFileAccessCost{20};

  // If `open_files_max` is 0, the queues get a share of the process's limit on open files.
  QueueStore(io::FileSystem& fs, std::string directory, std::int64_t file_bytes,
             std::size_t open_files_max = 0);

  // Loads every queue on disk; see ConsumeQueue::load. Uses and removes the save_bounds() file.
  Result<void> load(LogPosition log_begin, LogPosition log_applied, bool writes_lost = true);
  // Call save_bounds() at a clean stop, after the last sync. It skips stores with fewer queues than
  // this, which load quickly anyway.
  static constexpr std::size_t kSavedQueuesMin = 256;
  Result<void> save_bounds(LogPosition log_begin, LogPosition log_applied);
  void forget();  // drops all queues from memory
  // Calls forget(), then load().
  Result<void> reload(LogPosition log_begin, LogPosition log_applied, bool writes_lost = true);
  // Deletes everything on disk and in memory, to be rebuilt from the log.
  Result<void> clear();

  ConsumeQueue* find(std::string_view topic, std::int32_t queue_id);
  const ConsumeQueue* find(std::string_view topic, std::int32_t queue_id) const {
    return const_cast<QueueStore*>(this)->find(topic, queue_id);
  }
  // Grows whenever a queue is created or destroyed. Until then, the results of find() stay valid.
  std::uint64_t version() const { return version_; }
  ConsumeQueue& get(std::string_view topic, std::int32_t queue_id);  // creates it if needed
  // Queue ids of a topic that have a queue, ascending.
  std::vector<std::int32_t> queue_ids(std::string_view topic) const;
  // One more than the highest of these ids.
  std::size_t width(std::string_view topic) const;
  std::vector<std::string> topics() const;
  void for_each(
      const std::function<void(std::string_view topic, std::int32_t queue_id, ConsumeQueue&)>& fn);
  void for_each(
      const std::function<void(std::string_view, std::int32_t, const ConsumeQueue&)>& fn) const {
    const_cast<QueueStore*>(this)->for_each(std::cref(fn));
  }
  // An incremental for_each(), by topic name and id. Queues may be created or removed between the
  // calls, but not in `fn`. Returns true after the last queue.
  struct Walk {
    std::string topic;
    std::size_t next_id = 0;
  };
  bool walk(Walk& at, WorkBudget& budget,
            const std::function<void(std::string_view, std::int32_t, ConsumeQueue&)>& fn);

  // Copies the end of every queue as it is at begin_ends(). Call gather_ends() until it returns
  // true; the queues may change in between. A queue that was empty or missing may have the end 0.
  using Ends = std::map<std::string, std::map<std::int32_t, std::int64_t>>;
  void begin_ends() const { ends_.emplace(EndsWalk{{}, {}, false}); }
  bool gather_ends(WorkBudget& budget) const;
  Ends take_ends() const { return std::exchange(ends_, std::nullopt).value_or(EndsWalk{}).ends; }

  // Appends a committed record's entry; all earlier records must have been appended. A later record
  // with offset 0 restarts the queue. Either its topic was recreated without a call to
  // remove_before(), or all its messages were trimmed and its end offset was lost.
  void append(std::string_view topic, std::int32_t queue_id, QueueOffset offset,
              const QueueEntry& entry, LogPosition record_end);
  void advance(LogPosition record_end) { appended_ = std::max(appended_, record_end); }
  // Releases the offsets of the messages in flight, which will not be committed.
  void reset_next();
  // If the queue is empty, its next message gets at least the offset `end`. Requires that no
  // message is in flight.
  void continue_at(std::string_view topic, std::int32_t queue_id, QueueOffset end);

  // Writes new entries to the files. All queues are tried, and the first error is returned.
  Result<void> write_back();
  // An incremental write_back() of the `left` queues that have waited longest. Decrements `left`.
  Result<void> write_back_some(std::size_t& left, WorkBudget& budget);
  // Enforces kKeptBytesMax incrementally, after a write-back. Returns true when it has finished.
  bool limit_memory(WorkBudget& budget);
  // queues that may have unwritten entries
  std::size_t dirty_count() const { return dirty_.size(); }
  // The files to sync to make all appended entries durable. Any thread may call run(). Files are
  // listed by path and opened one at a time (docs/internals/adr/0008-several-syncs.md).
  struct SyncWork {
    LogPosition up_to;
    std::vector<std::string> files;
    std::vector<std::string> directories;
    std::vector<std::string> trash;  // directories of large topics that were removed
    std::string bounds_path;         // see check_bounds(); empty if the bounds are unchanged
    StoreStamp bounds_stamp;
    SavedTopics bounds;
    Result<void> run(io::FileSystem& fs) const;
  };
  // Writes back and returns the work. Call complete_sync() after work.run() has succeeded.
  Result<SyncWork> begin_sync();
  // An incremental begin_sync(). Call each of the first two until it returns true. The work covers
  // all appends up to when prepare_sync() returned true. After an error, it is safe to start over.
  bool prepare_sync(WorkBudget& budget);
  Result<bool> gather_sync(WorkBudget& budget);
  SyncWork take_sync();
  void complete_sync(const SyncWork& work) { durable_ = std::max(durable_, work.up_to); }
  LogPosition durable_up_to() const { return durable_; }
  Result<void> trim(LogPosition log_begin);
  // An incremental trim(). Call prepare_trim() before deleting the log files, so that no entry
  // points readers to them, and finish_trim() afterwards. Call each until it returns true.
  struct Trim {
    LogPosition log_begin;
    Walk walk{};
    Result<void> first_error{};
  };
  bool prepare_trim(Trim& trim, WorkBudget& budget);
  bool finish_trim(Trim& trim, WorkBudget& budget);
  // Messages in flight keep their offsets. The files of a topic with many queues are only moved
  // away, and the next SyncWork deletes them.
  Result<void> remove_topic(std::string_view topic);
  // Removes the queues that belong to an earlier topic of the same name, which are those whose
  // first record ends at or before `begin`.
  Result<void> remove_before(std::string_view topic, LogPosition begin);

  // Makes the queues validate the entries they read. `on_damage` must not use the queues.
  void watch(std::function<void()> on_damage) { watch_.on_damage = std::move(on_damage); }
  // Call after the replay at start-up. Compares the queues with their bounds at the last sync, and
  // makes later syncs save the bounds. `existed` tells whether a topic existed at a log position
  // and has not been recreated since.
  void check_bounds(const std::function<bool(std::string_view, LogPosition)>& existed);
  // Returns the stamp of those saved bounds, or nullopt if they are missing or corrupt.
  std::optional<StoreStamp> synced_stamp() const;
  // The queue was changed directly, so the next sync must include it.
  void mark_changed(ConsumeQueue& queue) {
    dirty_.push_back(&queue);
    is_changed_since_trim_began_ = true;
  }
  // Records that got no entry because they repeat a step, such as a timer's delivery. Those from
  // before this start are not known.
  void note_repeated(LogPosition position) { repeated_.insert(position); }
  const std::set<LogPosition>& repeated() const { return repeated_; }

  std::size_t queue_count() const { return queue_count_; }
  // Like queue_count(), but includes the unused queue ids below each topic's highest.
  std::size_t place_count() const { return place_count_; }
  std::size_t open_files() const { return open_files_.size(); }
  std::size_t memory_bytes() const;

 private:
  struct TopicQueues {
    std::vector<std::unique_ptr<ConsumeQueue>> by_id;
  };
  std::string bounds_path() const;
  std::string synced_bounds_path() const { return directory_ + ".bounds"; }
  bool gather_bounds(WorkBudget& budget);
  void keep_end(std::string_view topic, std::int32_t queue_id, const ConsumeQueue& queue) const;
  Result<SavedTopics> take_saved_bounds(const StoreStamp& stamp);
  Result<void> load_topic(const std::string& topic, const StoreStamp& stamp, bool writes_lost);
  std::string trash_directory() const { return directory_ + ".removed"; }
  Result<void> move_to_trash(const std::string& directory);
  std::string queue_directory(std::string_view topic, std::int32_t queue_id) const;
  ConsumeQueue& make(TopicQueues& topic_queues, std::string_view topic, std::int32_t queue_id);
  Result<void> remove_queue(TopicQueues& topic_queues, std::string_view topic,
                            std::int32_t queue_id);
  void begin_anew(std::string_view topic, std::int32_t queue_id, ConsumeQueue& queue,
                  const QueueEntry& entry);

  io::FileSystem& fs_;
  const std::string directory_;
  const std::int64_t file_bytes_;
  OpenFiles open_files_;
  StringMap<TopicQueues> topics_;
  std::map<std::string_view, TopicQueues*> by_name_;  // a sorted index of topics_
  std::vector<ConsumeQueue*> dirty_;                  // may hold queues that are clean again
  std::vector<ConsumeQueue*> unsynced_;
  // Queues that prepare_sync() has taken from the two lists, and gather_sync() has yet to process.
  std::vector<ConsumeQueue*> to_write_, to_sync_;
  SyncWork sync_;
  struct BoundsWalk {
    Walk walk;
    SavedTopics topics;
    bool is_void = false;  // a queue was removed meanwhile
  };
  std::optional<BoundsWalk> bounds_walk_;
  struct EndsWalk {
    Walk walk;
    Ends ends;
    bool is_complete;
  };
  mutable std::optional<EndsWalk> ends_;
  struct Weighing {
    Walk walk;
    std::size_t bytes = 0;
    bool frees = false;
  };
  std::optional<Weighing> weighing_;
  bool is_changed_since_trim_began_ = false;
  std::vector<std::string> trash_;  // for the next SyncWork
  std::uint64_t trashed_ = 0;       // a counter for unique names in the trash
  std::uint64_t version_ = 0;
  std::size_t queue_count_ = 0, place_count_ = 0;
  std::size_t appends_unweighed_ = 0;  // since limit_memory() last visited all queues
  LastFound<TopicQueues> last_found_;
  LogPosition log_begin_, appended_, durable_;
  DamageWatch watch_{&appended_};
  std::set<LogPosition> repeated_;
  bool syncs_bounds_ = false;
  std::pair<LogPosition, LogPosition> bounds_synced_at_;  // log_begin_ and appended_
};

}  // namespace gantry::index

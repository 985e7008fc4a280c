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
  // What all queues together keep in memory of entries that are in their files as well.
  static constexpr std::size_t kKeptBytesMax = 16U << 20U;

  // Estimates for a WorkBudget: reading or writing a queue's file, which is seldom open.
  static constexpr std::chrono::microseconds kFileAccessCost{20};

  // `open_files_max`: 0 takes the queues' share of what the process may have open.
  QueueStore(io::FileSystem& fs, std::string directory, std::int64_t file_bytes,
             std::size_t open_files_max = 0);

  // Loads every queue on disk; see ConsumeQueue::load. Uses and removes what save_bounds() wrote.
  Result<void> load(LogPosition log_begin, LogPosition log_applied, bool writes_lost = true);
  // At a clean stop, after the last sync. Fewer queues than kSavedQueuesMin load quickly anyway.
  static constexpr std::size_t kSavedQueuesMin = 256;
  Result<void> save_bounds(LogPosition log_begin, LogPosition log_applied);
  void forget();  // what is in memory
  // Forgets what is in memory and loads again.
  Result<void> reload(LogPosition log_begin, LogPosition log_applied, bool writes_lost = true);
  // Deletes everything on disk and in memory, to be rebuilt from the log.
  Result<void> clear();

  ConsumeQueue* find(std::string_view topic, std::int32_t queue_id);
  const ConsumeQueue* find(std::string_view topic, std::int32_t queue_id) const {
    return const_cast<QueueStore*>(this)->find(topic, queue_id);
  }
  // Grows whenever a queue is made or destroyed. Until then, the results of find() stay valid.
  std::uint64_t version() const { return version_; }
  ConsumeQueue& get(std::string_view topic, std::int32_t queue_id);  // makes it if needed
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
  // The same in slices, by topic name and id. Queues may come and go between the calls, but not in
  // `fn`. Returns true after the last queue.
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

  // The committed record's entry. Everything that ends at or below `record_end` has been appended.
  // A later record with offset 0 begins the queue anew: its topic was deleted and made again, and
  // nobody has told (see remove_before), or its messages were all gone and its count with them.
  void append(std::string_view topic, std::int32_t queue_id, QueueOffset offset,
              const QueueEntry& entry, LogPosition record_end);
  void advance(LogPosition record_end) { appended_ = std::max(appended_, record_end); }
  // The offsets that were given to messages under way are free again: these will not come.
  void reset_next();
  // If the queue has no message, its next one gets at least the offset `end`. None may be under
  // way.
  void continue_at(std::string_view topic, std::int32_t queue_id, QueueOffset end);

  // Writes new entries to the files. All queues are tried, and the first error is returned.
  Result<void> write_back();
  // The same in slices, for the `left` queues that have waited longest. Counts `left` down.
  Result<void> write_back_some(std::size_t& left, WorkBudget& budget);
  // Follows a write-back. Returns true when it has finished.
  bool limit_memory(WorkBudget& budget);
  std::size_t dirty_count() const { return dirty_.size(); }  // queues that may have such entries
  // What has to be synced so that everything appended so far is on disk; any thread may do it.
  // Files are named and opened one at a time (docs/internals/adr/0008-several-syncs.md).
  struct SyncWork {
    LogPosition up_to;
    std::vector<std::string> files;
    std::vector<std::string> directories;
    std::vector<std::string> trash;  // directories of large topics that were removed
    std::string bounds_path;         // see check_bounds(); empty: they have not changed
    StoreStamp bounds_stamp;
    SavedTopics bounds;
    Result<void> run(io::FileSystem& fs) const;
  };
  // Writes back and hands over the work. After work.run() has succeeded: complete_sync().
  Result<SyncWork> begin_sync();
  // The same in slices. Call each of the first two until it returns true. The work covers what was
  // appended when prepare_sync() did. After an error, begin again: nothing is forgotten.
  bool prepare_sync(WorkBudget& budget);
  Result<bool> gather_sync(WorkBudget& budget);
  SyncWork take_sync();
  void complete_sync(const SyncWork& work) { durable_ = std::max(durable_, work.up_to); }
  LogPosition durable_up_to() const { return durable_; }
  Result<void> trim(LogPosition log_begin);
  // The same in slices. prepare_trim() comes before the log files are deleted, so that no reader is
  // led to them, and finish_trim() after. Call each until it returns true.
  struct Trim {
    LogPosition log_begin;
    Walk walk{};
    Result<void> first_error{};
  };
  bool prepare_trim(Trim& trim, WorkBudget& budget);
  bool finish_trim(Trim& trim, WorkBudget& budget);
  // Offsets that have been given to messages under way stay theirs. The files of a topic with many
  // queues are only moved away, and the next SyncWork deletes them.
  Result<void> remove_topic(std::string_view topic);
  // Removes the topic's queues whose entries are of an earlier topic of that name: the first one's
  // record ends at or before `begin`.
  Result<void> remove_before(std::string_view topic, LogPosition begin);

  // From now on, queues check what they read. `on_damage` must not use them.
  void watch(std::function<void()> on_damage) { watch_.on_damage = std::move(on_damage); }
  // After the replay at start-up: compares the queues with their bounds at the last sync, and has
  // each further sync save them. `existed(topic, position)`: the topic is the same as it was there.
  void check_bounds(const std::function<bool(std::string_view, LogPosition)>& existed);
  // Of these saved bounds; nullopt: there are none, or they are corrupt.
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
  // The same with the gaps between the queues of each topic.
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
  std::map<std::string_view, TopicQueues*> by_name_;  // of topics_
  std::vector<ConsumeQueue*> dirty_;                  // may hold queues that are clean again
  std::vector<ConsumeQueue*> unsynced_;
  // What prepare_sync() has taken from the two lists, and gather_sync() has not added to sync_ yet.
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
  std::uint64_t trashed_ = 0;       // gives them their names
  std::uint64_t version_ = 0;
  std::size_t queue_count_ = 0, place_count_ = 0;
  std::size_t appends_unweighed_ = 0;  // since limit_memory() has last looked at all queues
  LastFound<TopicQueues> last_found_;
  LogPosition log_begin_, appended_, durable_;
  DamageWatch watch_{&appended_};
  std::set<LogPosition> repeated_;
  bool syncs_bounds_ = false;
  std::pair<LogPosition, LogPosition> bounds_synced_at_;  // log_begin_ and appended_
};

}  // namespace gantry::index

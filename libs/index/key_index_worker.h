// SPDX-License-Identifier: Apache-2.0
// The part of the key index that is shared between threads: sealed buffers that wait for the disk,
// the list of runs, and the thread that writes and merges them. The log shard calls it; the thread
// works with the mutex released and publishes each result under it.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/result.h"
#include "index/key_index.h"
#include "index/key_index_buffer.h"
#include "index/key_index_runs.h"

namespace gantry::index {

// The data that a query searches, besides the active buffer. Return it with release(): a buffer is
// reused only after a check under the mutex shows that it has no readers.
struct KeyIndexView {
  std::vector<SealedBuffer> buffers;
  std::shared_ptr<const RunList> runs;
};

class KeyIndexWorker {
 public:
  using Millis = std::chrono::milliseconds;

  KeyIndexWorker(std::string directory, const KeyIndexOptions& options, LoadedRuns loaded);
  // Abandons a merge in progress, finishes a write in progress, and drops the waiting buffers.
  ~KeyIndexWorker();
  KeyIndexWorker(const KeyIndexWorker&) = delete;
  KeyIndexWorker& operator=(const KeyIndexWorker&) = delete;

  // Log shard.
  std::shared_ptr<KeyBuffer> take_buffer(std::size_t capacity);
  void give_back(std::shared_ptr<KeyBuffer> buffer);
  bool enqueue(SealedBuffer sealed);  // false if the queue is full; on_room follows later
  bool may_enqueue();
  bool has_capacity();  // whether feeding may resume; if not, on_room follows later
  Result<void> truncate(LogPosition end);
  void trim(LogPosition begin);
  Result<void> wait_written(Millis timeout);
  Result<void> wait_idle(Millis timeout);

  // Any thread.
  KeyIndexView view();
  void release(KeyIndexView&& view);
  // Removes an unreadable run from the list, and sets its file aside.
  void set_aside(const RunPtr& run, const Error& why);
  // The first range at or after `from` that is covered neither here nor by RocketMQ's index.
  LogRange gap_from(LogPosition from);
  LogPosition durable_up_to() const { return LogPosition(durable_up_to_.load()); }
  // Whether a run was lost since this was set to false.
  bool lost_runs() const { return lost_runs_.load(std::memory_order_relaxed); }
  void set_lost_runs(bool lost) { lost_runs_ = lost; }
  void add_stats(KeyIndexStats& stats);
  KeyIndexLast last_entry();  // the newest in runs and sealed buffers

 private:
  using Lock = std::unique_lock<std::mutex>;
  using Time = std::chrono::steady_clock::time_point;

  // When to retry a failed write or merge.
  struct Retry {
    Time at{};
    Millis wait{0};
  };

  void run();
  bool work_once(Lock& lock);
  void wait_for_work(Lock& lock);
  bool may_write() const;
  void write_front(Lock& lock);
  void merge(Lock& lock, const MergePlan& plan);
  void install_merged(const RunPtr& merged, const RunList& inputs);
  bool go_on_merging();
  void remove_garbage(Lock& lock);
  void call_on_room(Lock& lock);
  Result<void> cut_runs(LogPosition end);
  Result<void> cut_run(const RunPtr& run, LogPosition end, RunList& kept);
  void put_off(Retry& retry, const Error& error, const char* what);
  void change_runs(RunList runs);
  std::vector<LogRange> covered_on_disk() const;
  void update_durable();
  void account_cpu();

  const std::string directory_;
  const KeyIndexOptions options_;
  io::FileSystem& fs_;

  std::mutex mutex_;
  std::condition_variable work_;     // wakes the worker thread
  std::condition_variable changed_;  // wakes callers that wait for the worker thread
  // Guarded by mutex_:
  std::deque<SealedBuffer> sealed_;
  std::shared_ptr<const RunList> runs_;
  std::vector<std::shared_ptr<KeyBuffer>> spare_;
  std::vector<std::string> garbage_;  // files to delete
  LogPosition log_begin_;
  LogPosition apache_end_;  // RocketMQ's index covers the log below this
  Retry write_retry_;
  Retry merge_retry_;
  std::optional<Error> write_error_;  // of the last attempt
  std::uint64_t write_attempts_ = 0;
  std::uint64_t failed_attempt_ = 0;  // the number of the latest failed attempt
  bool room_wanted_ = false;
  bool stopping_ = false;
  bool paused_ = false;
  bool busy_ = false;
  std::uint64_t written_entries_ = 0;
  std::uint64_t written_bytes_ = 0;
  std::uint64_t merges_ = 0;
  std::uint64_t damaged_ = 0;

  std::atomic<std::int64_t> durable_up_to_{0};
  std::atomic<bool> lost_runs_{false};
  std::atomic<std::uint64_t> cpu_ns_{0};

  // Scratch memory for sorting, kept between buffers. Worker thread only.
  std::vector<std::uint64_t> order_;
  std::vector<std::uint64_t> scratch_;
  std::thread thread_;
};

}  // namespace gantry::index

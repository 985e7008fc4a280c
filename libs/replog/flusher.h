// SPDX-License-Identifier: Apache-2.0
// Syncs the log's files off the shard. Syncs may overlap: they start at intervals shorter than one
// sync takes, so an append waits only for its own sync, and not for an earlier one to finish. The
// next sync covers everything that was written in between (group commit).
//
// Owned by Log and used on its shard; the syncs run on the flusher's threads. A failed sync ends
// the process: the kernel may have dropped the dirty pages, so no acknowledged write may depend on
// a retry.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "base/lifetime.h"
#include "base/result.h"
#include "io/file_system.h"
#include "runtime/loop.h"

namespace gantry::replog {

// One thread's private handles to files that other threads write. The kernel reports a write-back
// error once per handle, so a thread that shared its handle could miss an error.
class SyncHandles {
 public:
  // Calls fdatasync on each file.
  Result<void> sync(const std::vector<std::shared_ptr<io::File>>& files);
  // Closes the handles of `deleted`, and those of files that nobody else has open.
  void close(const std::vector<std::shared_ptr<io::File>>& deleted);

 private:
  struct Handle {
    std::weak_ptr<io::File> of;
    std::unique_ptr<io::File> own;
  };
  std::vector<Handle> handles_;
};

class Flusher {
 public:
  static constexpr int kSyncsMax = 3;
  using Files = std::vector<std::shared_ptr<io::File>>;
  using Fatal = std::function<void(const Error&)>;  // any thread; does not return
  // on the shard; `us` is the duration
  using Done = std::move_only_function<void(std::int64_t us)>;

  Flusher(runtime::Loop& loop, Clock& clock, Fatal fatal);
  // Waits for the syncs in flight, without calling their Done.
  ~Flusher();

  // Whether another sync may start now. If not, check again when a sync in flight has finished.
  bool ready() const;
  // Requires ready(). `done` runs once all earlier writes to `files` are durable.
  void start(Files files, Done done);
  // Makes every thread close its handles of deleted files, which would keep their disk space. Each
  // thread then passes `deleted` to `closed` on the shard, so the slow last close delays no sync.
  void release(const Files& deleted, const std::function<void(Files)>& closed);
  // How long the oldest sync in flight has been running; 0 if there is none.
  std::int64_t running_us() const;

 private:
  struct Lane {
    std::shared_ptr<SyncHandles> handles = std::make_shared<SyncHandles>();  // its thread only
    // The running sync. Keeping it here saves its tasks an allocation.
    Files files;
    Done done;
    std::int64_t took_us = 0;
    Flusher* flusher = nullptr;
    std::optional<Lifetime::Watch> owner;
    bool busy = false;
    std::int64_t since_us = 0;
    std::unique_ptr<runtime::TaskRunner> worker;
  };

  void sync(Lane& lane);
  void finished(Lane& lane);

  runtime::Loop& loop_;
  Clock& clock_;
  const Fatal fatal_;
  std::array<Lane, kSyncsMax> lanes_;
  std::int64_t last_start_us_ = 0;
  std::int64_t mean_us_ = 0;  // mean duration of recent syncs
  Lifetime lifetime_;
};

}  // namespace gantry::replog

// SPDX-License-Identifier: Apache-2.0
// Syncs the log's files off the shard. Several syncs may run at the same time, started at intervals
// shorter than one sync takes: an append waits for its own sync only, not also for the rest of an
// earlier one. Everything written in between is covered by the next sync (group commit).
//
// Owned by Log; used on its shard, the syncs run on threads of the flusher. A failed sync ends the
// process: the kernel may have dropped the dirty pages, and nothing that was acknowledged may
// depend on a second try.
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

// Handles of its own for files that others write. A failed write-back is reported once to each
// handle: two threads that sync the same one could each take the other's failure for its own.
class SyncHandles {
 public:
  // fdatasync of all of them.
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
  using Fatal = std::function<void(const Error&)>;              // any thread; does not return
  using Done = std::move_only_function<void(std::int64_t us)>;  // on the shard: how long it took

  Flusher(runtime::Loop& loop, Clock& clock, Fatal fatal);
  // Waits for the syncs under way; their Done is not called any more.
  ~Flusher();

  // Another sync may begin now. False: one of those under way will end and make it true.
  bool ready() const;
  // Only when ready(). `done`: what had been written to `files` before this call is on disk.
  void start(Files files, Done done);
  // Makes every thread close its handles of deleted files, which would keep their disk space. Each
  // thread then passes `deleted` to `closed` on the shard, so the slow last close delays no sync.
  void release(const Files& deleted, const std::function<void(Files)>& closed);
  // How long the oldest sync has been under way; 0: none is.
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
  std::int64_t mean_us_ = 0;  // of the syncs of late
  Lifetime lifetime_;
};

}  // namespace gantry::replog

// SPDX-License-Identifier: Apache-2.0
// Tracks the pulls whose records another thread copies. A copy can fail, because a record is
// corrupt or has left the page cache. The shard therefore keeps each pull until it knows the
// outcome.
#pragma once

#include <atomic>
#include <functional>
#include <list>
#include <memory>
#include <set>

#include "base/lifetime.h"
#include "broker/messaging/pull/pull_place.h"
#include "replog/record_ranges.h"
#include "runtime/work_pool.h"

namespace gantry::broker {

// The records of one response. Any thread can use and destroy it.
class UncopiedRecords {
 public:
  enum class Outcome : std::uint8_t { kPending, kCopied, kFailed, kDropped };
  struct Shared {
    replog::RecordRanges ranges;  // only this object uses them while the outcome is pending
    std::atomic<Outcome> outcome = Outcome::kPending;
  };

  explicit UncopiedRecords(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}
  UncopiedRecords(UncopiedRecords&&) = default;
  ~UncopiedRecords() {
    if (shared_) shared_->outcome = Outcome::kDropped;
  }

  std::size_t size() const { return shared_->ranges.bytes(); }
  // Appends the records. If that fails, the caller must send nothing, because the pull will get
  // another response. Call it at most once, and last.
  bool append_to(std::string& out);

 private:
  std::shared_ptr<Shared> shared_;
};

// Log shard only.
class DeferredCopies {
 public:
  struct Pull {
    HeldPull held;
    PullResult result;
    std::shared_ptr<UncopiedRecords::Shared> records;
  };
  using Finished = std::function<void(Pull&, bool is_copied)>;

  // `written` gets the outcomes of the pulls that were passed to write_later().
  DeferredCopies(runtime::Loop& loop, Finished written)
      : loop_(loop), written_(std::move(written)) {}

  // Ranges pin buffers of the log's caches, and no memory budget counts them. This keeps them few.
  bool has_capacity() const { return bytes_ < (2U << 20); }
  // Keeps a pull whose connection copies the records while it writes the response. The caller must
  // create exactly one UncopiedRecords for it.
  Pull& write_later(Pull pull);
  // Copies the records into `pull.result.block` on the pool, and then runs `copied`.
  void copy_in(runtime::WorkPool& pool, Pull pull, Finished copied);
  bool has_job_of(SessionId session) const { return in_pool_.contains(session); }
  // Reports the known outcomes to `written`. Socket threads do not wake the shard for them, so this
  // also runs every millisecond while any is pending.
  void collect();

 private:
  runtime::Loop& loop_;
  const Finished written_;
  std::list<Pull> pending_;
  std::multiset<SessionId> in_pool_;
  std::size_t bytes_ = 0;
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

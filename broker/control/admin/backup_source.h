// SPDX-License-Identifier: Apache-2.0
// Provides the contents of a backup: the committed log, and a snapshot at the end of that log.
// Works on the leader and on followers, while they keep serving clients. Log shard only.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/lifetime.h"
#include "broker/control/context.h"
#include "broker/messaging/tier/buckets.h"
#include "io/spool.h"
#include "storage/store_writer.h"

namespace gantry::broker {

class BackupSource {
 public:
  BackupSource(BrokerContext& context, storage::StoreWriter& writer, Buckets& buckets)
      : context_(context), writer_(writer), buckets_(buckets) {}
  ~BackupSource() { lifetime_.end(); }

  // The start of the log. Earlier files may still exist, but the state no longer refers to them.
  LogPosition begin() const;
  // Returns the position from which all records were written by Gantry, not by Apache RocketMQ.
  LogPosition own_from() const;
  using Done = std::move_only_function<void(Result<std::string>)>;
  // Reads from one log file on a worker thread, without evicting anything from the broker's caches.
  void read_log(LogPosition position, std::int64_t bytes, Done done);

  // Reads from an object in the bucket. Cause::kNotFound means that the broker set has deleted it.
  void read_segment(const std::string& object, std::int64_t at, std::int64_t bytes, Done done);

  struct Snapshot {
    LogPosition begin, end;
    Term term;
    std::string membership, terms;
    io::Spool body;
    std::int64_t segments = 0;
  };
  // Only one snapshot is kept at a time, and it expires when clients stop reading it. The returned
  // pointer is valid until the end of this event loop iteration.
  Result<const Snapshot*> take_snapshot();
  Result<const Snapshot*> find_snapshot(LogPosition end);

 private:
  void read(std::move_only_function<Result<std::string>()> work, Done done);
  Result<void> check_range(LogPosition position, std::int64_t bytes) const;

  BrokerContext& context_;
  storage::StoreWriter& writer_;
  Buckets& buckets_;
  std::optional<Snapshot> snapshot_;
  std::unique_ptr<runtime::Timer> forget_timer_;
  std::int64_t next_snapshot_us_ = 0;
  int reads_ = 0;
  Lifetime lifetime_;
  std::unique_ptr<runtime::TaskRunner> reader_;  // created by the first read
};

}  // namespace gantry::broker

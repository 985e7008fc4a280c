// SPDX-License-Identifier: Apache-2.0
// Private to libs/backup: appends records to a restored log. Its broker applies them at its first
// start, and replicates them like any others. Blocks.
#pragma once

#include "backup/manifest.h"
#include "replog/internal_topic.h"
#include "replog/recovery_scan.h"
#include "state/state_machine.h"

namespace gantry::backup {

class LogExtension {
 public:
  // `state` is that of the manifest. All arguments outlive this object.
  LogExtension(replog::LogFiles& files, const Manifest& manifest, const state::StateMachine& state)
      : files_(files), manifest_(manifest), state_(state), end_(manifest.state.position) {}

  // Call before appending. Finds the store time at the end of the log, and begins a term of
  // `member`. That marks where the restored log branches off.
  Result<void> open(const raft::MemberId& member);
  // Visits the backup's records, starting at `from`.
  Result<void> scan(LogPosition from,
                    const std::function<Result<void>(const protocol::RecordView&)>& take) const;

  std::int64_t store_ms() const { return store_ms_; }
  state::CommandStamp stamp() const { return {manifest_.made_ms, Term(manifest_.term)}; }
  protocol::RecordFields internal(replog::InternalRecord kind, std::string_view body) const;
  bool fits(const protocol::RecordFields& fields) const;
  Result<void> append(protocol::RecordFields fields);
  Result<void> append(const state::EncodedCommand& command);
  // Returns the new end of the log.
  Result<LogPosition> sync();

 private:
  Result<void> write(std::string_view bytes);

  replog::LogFiles& files_;
  const Manifest& manifest_;
  const state::StateMachine& state_;
  LogPosition end_;
  std::int64_t store_ms_ = 0;
};

}  // namespace gantry::backup

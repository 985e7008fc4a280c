// SPDX-License-Identifier: Apache-2.0
#include "storage/lost_files.h"

#include <fmt/core.h>

#include <algorithm>

#include "storage/known_group.h"
#include "storage/log_options.h"
#include "storage/pending_begin.h"

namespace gantry::storage {
namespace {

// Returns where the log should begin, or where it does begin if that is uncertain.
LogPosition expected_begin(const Parts& parts) {
  const replog::Log& log = *parts.log;
  const LogPosition trim = parts.state.trim_position();
  if (trim >= log.begin()) return log.begin();
  if (parts.state.tier().is_enabled()) {
    const auto synced = parts.queues.synced_stamp();
    if (!synced && alone(parts, false)) return std::max(parts.state.tier().offloaded_end(), trim);
    // A snapshot may have replaced the log since.
    return synced && synced->log_applied > log.begin() ? std::max(synced->log_begin, trim)
                                                       : log.begin();
  }
  // Apache RocketMQ deletes files without a trim, and a single broker has no source for a repair.
  const auto& epochs = parts.state.epochs().all();
  const auto is_apache = [](const state::Epoch& epoch) {
    return (epoch.flags & state::kEpochApache) != 0;
  };
  if (epochs.empty() || std::ranges::any_of(epochs, is_apache) || alone(parts, false))
    return log.begin();
  return std::max(trim, log.files().file_start(epochs.front().start));
}

}  // namespace

Result<void> recreate_oldest_files(Parts& parts, LogPosition queues_end, bool writes_lost) {
  replog::Log& log = *parts.log;
  const state::StateMachine& state = parts.state;
  if (state.applied() < log.begin() && !alone(parts, false)) {
    return make_error(
        ErrorCode::kCorrupt,
        fmt::format(
            "the log in {} begins at {}, but the state snapshot is of {}, so log files are "
            "missing: put them back, or give this member an empty directory and let it join again",
            parts.config.store_path_commit_log, log.begin().v, state.applied().v));
  }
  if (state.applied() < log.begin() && log_options(parts.config).accepted_loss_end < log.begin()) {
    return make_error(
        ErrorCode::kCorrupt,
        fmt::format("the log before {0} is missing, and no other member has a copy: put back the "
                    "file {1} and any other missing one, promote a standby, restore a backup or "
                    "recovery point, or "
                    "accept the loss with tierAcceptLossBefore={0}",
                    log.begin().v, replog::position_file_name(log.begin().v - log.file_bytes())));
  }
  const LogPosition lost = expected_begin(parts);
  if (lost >= log.begin()) return {};

  LogPosition needed = state.tier().is_enabled() ? state.tier().offloaded_end() : lost;
  // Segments omit pending records, so those need a repair or consent to their loss.
  if (lost < needed) {
    GANTRY_TRY(parts.queues.load(lost, queues_end, writes_lost));
    needed = std::min(needed, PendingBegin().find(parts.queues, state, queues_end));
    parts.queues.forget();
  }
  while (std::max(lost, needed) < log.begin()) GANTRY_TRY(log.prepend_file());
  return {};
}

}  // namespace gantry::storage

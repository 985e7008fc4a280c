// SPDX-License-Identifier: Apache-2.0
// The functions of StoreView and StoreWriter that need the store's internal classes.
#include "storage/store_view.h"

#include <cassert>

#include "replog/log_repair.h"
#include "storage/known_group.h"
#include "storage/member.h"
#include "storage/recovery.h"
#include "storage/store_writer.h"

namespace gantry::storage {

const replog::ScanResult& StoreView::recovery() const { return found_.log.scan; }

bool StoreView::is_recording_fork() const {
  return running_.member != nullptr && running_.member->is_recording_fork();
}

bool StoreView::is_importing() const {
  return (running_.member != nullptr && running_.member->is_importing()) ||
         parts_.state.import_open();
}

std::int64_t StoreView::repairs() {
  const std::uint64_t key_runs = !has_key_index() ? 0 : parts_.index.index()->stats().damaged_runs;
  return log_repair().repairs() + repairer_.repairs() + parts_.index_repairs +
         static_cast<std::int64_t>(key_runs);
}

bool StoreView::alone() const { return storage::alone(parts_, found_.from_apache); }

void StoreWriter::propose_trim(LogPosition position, state::Proposals::Done done) {
  // The state forgets terms that end before it; members that join need those of every file.
  assert(position.v % log().file_bytes() == 0);
  running_.member->queue_ends().note(
      position, [this, position, done = std::move(done)](Result<void> noted) mutable {
        if (noted) return proposals().trim_log(position, std::move(done));
        if (done) done(std::move(noted));
      });
}

}  // namespace gantry::storage

// SPDX-License-Identifier: Apache-2.0
#include "backup/restore.h"

#include <algorithm>
#include <filesystem>

#include "backup/carry_over.h"
#include "backup/restore_segments.h"
#include "io/file_system.h"
#include "raft/membership.h"
#include "replog/checkpoint.h"
#include "replog/hard_state.h"
#include "replog/log_files.h"
#include "state/snapshot_store.h"
#include "state/state_machine.h"

namespace gantry::backup {
namespace {

// NameServers ignore a term below one that they know, and the old group may have kept running.
constexpr std::int64_t kTermsAhead = 1000;

Result<void> write_log(io::FileSystem& files, const std::string& directory, Archive& archive,
                       const Manifest& manifest, const OnProgress& on_progress) {
  GANTRY_TRY(io::create_directories_durably(files, directory));
  std::unique_ptr<io::File> file;
  for (const Piece& piece : manifest.log) {
    if (!on_progress(piece.position - manifest.log.front().position, manifest.log_bytes()))
      return make_error(ErrorCode::kUnavailable, "the restore was interrupted");
    const std::int64_t offset = piece.position % manifest.file_bytes;
    if (offset == 0) {
      file = GANTRY_TRY(files.open(directory + '/' + replog::position_file_name(piece.position),
                                   io::OpenMode::kCreate));
      GANTRY_TRY(file->allocate(manifest.file_bytes));
    }
    const auto bytes = GANTRY_TRY(piece.read(archive));
    GANTRY_TRY(file->write_at(offset, bytes));
    if (piece.end() % manifest.file_bytes == 0 || piece == manifest.log.back())
      GANTRY_TRY(file->sync());
  }
  return files.sync_directory(directory);
}

// As after the loss of a majority (docs/internals/adr/0009), except that no member is excluded: the
// old group may still be serving, and must continue if the two ever meet.
Result<void> write_identity(io::FileSystem& files, const std::string& path,
                            const Manifest& manifest, const raft::Member& self,
                            std::vector<raft::Recovery> recoveries) {
  bool created = false;
  const auto file =
      GANTRY_TRY(replog::HardStateFile::open(files, path, manifest.file_bytes, self.id, &created));
  replog::HardState state = file->state();
  state.term = Term(manifest.term + kTermsAhead);
  state.recovered.put(self);
  state.recovered.recoveries = std::move(recoveries);
  return file->save(std::move(state));
}

Result<void> write_checkpoint(io::FileSystem& files, const std::string& path,
                              const Manifest& manifest, LogPosition end) {
  const auto file = GANTRY_TRY(replog::CheckpointFile::open(files, path));
  replog::Checkpoint checkpoint;
  checkpoint.durable = checkpoint.committed = end;
  checkpoint.queues_applied = checkpoint.index_applied = checkpoint.index_from =
      LogPosition(manifest.log.front().position);
  checkpoint.clean = true;
  return file->save(std::move(checkpoint));
}

// The owner directly precedes the new lineage, because tierTakeOver refers to the predecessor.
Lineages add_lineage(const std::string& first, const std::vector<std::string>& owners,
                     std::vector<raft::Recovery>& recoveries) {
  Lineages lineages{{}, {first}};
  for (const raft::Recovery& recovery : recoveries) lineages.all.push_back(recovery.id);
  lineages.original = lineages.all.back();
  const auto add = [&](const std::string& id) {
    lineages.all.push_back(id);
    recoveries.push_back({id, {}});
  };
  if (!owners.empty() && owners.front() == first) {
    for (const std::string& owner : owners) {
      if (std::ranges::count(lineages.all, owner) == 0) add(owner);
    }
    if (lineages.all.back() != owners.back()) add(owners.back());
  }
  add(replog::make_member_uuid());
  return lineages;
}

Result<void> write_state(io::FileSystem& files, const std::string& raft, Archive& archive,
                         const Manifest& manifest, state::StateMachine& state) {
  auto snapshot = GANTRY_TRY(manifest.state.read(archive));
  const io::Spool body(std::move(snapshot));
  GANTRY_TRY(state.load_snapshot_in_place(body));
  GANTRY_TRY(io::create_directories_durably(files, raft));
  return state::SnapshotStore(files, raft).save(LogPosition(manifest.state.position), body);
}

Result<Restored> write_store(io::FileSystem& files, const std::string& store, Archive& archive,
                             const Manifest& manifest, const RestoreOptions& options) {
  const std::string raft = store + "/raft";
  state::StateMachine state;
  GANTRY_TRY(write_state(files, raft, archive, manifest, state));
  auto group = GANTRY_TRY(raft::Membership::decode(manifest.membership));
  const Lineages lineages = add_lineage(state.tier().id(), options.owners, group.recoveries);
  const raft::Member self{replog::make_member_uuid(), options.raft_address, 1, true};
  GANTRY_TRY(write_identity(files, raft + "/hardstate", manifest, self, group.recoveries));
  GANTRY_TRY(write_log(files, store + "/commitlog", archive, manifest, options.on_progress));

  const auto log_files =
      GANTRY_TRY(replog::LogFiles::open(files, {store + "/commitlog", manifest.file_bytes}));
  LogExtension log(*log_files, manifest, state);
  Restored restored;
  restored.groups_to_reset = state::groups_with_own_offsets(state);
  if (state.tier().is_enabled()) {
    restored.tier_settings = state.tier().settings();
    GANTRY_TRY(log.open(self.id));
    if (manifest.earlier)
      GANTRY_TRY(carry_over(archive, *manifest.earlier, log_files->begin(), state, log));
    GANTRY_TRY(restore_segments({store, manifest, state, lineages, options}, log, restored));
  }
  const auto end = GANTRY_TRY(log.sync());
  GANTRY_TRY(write_checkpoint(files, raft + "/checkpoint", manifest, end));
  GANTRY_TRY(files.sync_directory(raft));
  return restored;
}

}  // namespace

Result<Restored> restore(Archive& archive, const Manifest& manifest,
                         const RestoreOptions& options) {
  io::FileSystem& files = io::posix_file_system();
  const std::string store =
      (std::filesystem::current_path() / options.store / "").lexically_normal().parent_path();
  if (const auto entries = files.list(store); entries && !entries->empty()) {
    return make_error(ErrorCode::kConflict, store + " is not empty");
  }
  const std::string unfinished = store + ".gantry-restore";
  GANTRY_TRY(files.remove_recursively(unfinished));
  auto restored = write_store(files, unfinished, archive, manifest, options);
  if (!restored) return restored;
  GANTRY_TRY(files.rename(unfinished, store));
  GANTRY_TRY(files.sync_directory(io::parent_directory(store)));
  return restored;
}

}  // namespace gantry::backup

// SPDX-License-Identifier: Apache-2.0
#include "backup/verify.h"

#include <fmt/format.h>

#include "state/state_machine.h"
#include "tier/segment_reader.h"

namespace gantry::backup {

Result<Verified> Verifier::verify(Archive& archive, const Manifest& manifest, Archive* tier,
                                  const OnProgress& on_progress) {
  Verified verified;
  std::int64_t all_bytes = manifest.log_bytes() + manifest.state.bytes;
  const auto note = [&](const auto& read, std::int64_t bytes) -> Result<void> {
    if (!read && read.error().code != ErrorCode::kCorrupt &&
        read.error().code != ErrorCode::kNotFound) {
      return std::unexpected(read.error());
    }
    if (!read) verified.problems.push_back(read.error().message);
    if (on_progress(verified.bytes += bytes, all_bytes)) return {};
    return make_error(ErrorCode::kUnavailable, "the verification was interrupted");
  };
  if (manifest.is_damaged)
    verified.problems.emplace_back("its log had corrupt records when it was made");
  state::StateMachine state;
  auto snapshot = manifest.state.read(archive);
  GANTRY_TRY(note(snapshot, manifest.state.bytes));
  if (snapshot) GANTRY_TRY(note(state.load_snapshot(io::Spool(*std::move(snapshot))), 0));
  const auto& segments = state.tier().segments();
  for (const state::Segment& segment : segments) all_bytes += segment.stored_bytes;
  for (const Piece& piece : manifest.log) GANTRY_TRY(note(piece.read(archive), piece.bytes));

  verified.segments = std::ssize(segments);
  const bool is_pooled = !manifest.segments.empty();
  for (const state::Segment& segment : segments) {
    if (!is_pooled && tier == nullptr) {
      verified.problems.push_back(fmt::format(
          "it refers to {} segments in tiered storage, which only --tier-place can verify",
          segments.size()));
      break;
    }
    const auto [known, is_new] = segments_.try_emplace({is_pooled, segment.upload});
    if (is_new) known->second = tier::verify_segment(is_pooled ? *pool_ : *tier, segment);
    GANTRY_TRY(note(known->second, segment.stored_bytes));
  }
  return verified;
}

}  // namespace gantry::backup

// SPDX-License-Identifier: Apache-2.0
#include "cli/tier/tier_check.h"

#include <fmt/format.h>

#include <map>
#include <set>

#include "backup/recovery_points.h"
#include "errors/cause.h"
#include "tier/segment_copy.h"
#include "tier/segment_reader.h"

namespace gantry::cli {
namespace {

Result<protocol::TierStatus> read_catalog(client::Broker& leader) {
  std::vector<protocol::ListedSegment> segments;
  while (true) {
    auto page = leader.tier_status({segments.empty() ? 0 : segments.back().to});
    if (!page) return page;
    const bool is_last = page->segments.size() < protocol::TierStatusHeader::kSegmentsMax;
    std::ranges::move(page->segments, std::back_inserter(segments));
    if (!is_last) continue;
    page->segments = std::move(segments);
    return page;
  }
}

std::string upload_of(const bucket::Object& object) {
  return object.name.substr(0, object.name.rfind('/'));
}

// The leader may replace the point meanwhile, and notices missing objects by itself.
Result<void> verify_newest_point(bucket::Bucket& bucket, const std::string& lineage,
                                 TierCheck& check) {
  const std::string folder = fmt::format("{}/{}/", lineage, backup::kRecoveryFolder);
  const auto note = [&](const std::string& name, const Error& error) -> Result<void> {
    if (error.code == ErrorCode::kUnavailable) return std::unexpected(error);
    if (error.code != ErrorCode::kNotFound) check.damaged.push_back({name, error.message});
    return {};
  };
  const auto points = GANTRY_TRY(backup::list_recovery_points(bucket, folder));
  const auto newest = backup::newest_point(bucket, folder, points);
  if (!newest) return {};
  const auto manifest = backup::Manifest::read(bucket, folder + newest->manifest);
  if (!manifest) return note(folder + newest->manifest, manifest.error());
  const Error corrupt{
      ErrorCode::kCorrupt,
      "this part of the recovery point is corrupt; the leader writes it again if you remove it"};
  for (const backup::Piece& piece : manifest->pieces()) {
    const auto bytes = bucket.get(folder + piece.name());
    if (bytes && backup::Piece::of(piece.position, *bytes) == piece) continue;
    GANTRY_TRY(note(folder + piece.name(), bytes ? corrupt : bytes.error()));
  }
  return {};
}

}  // namespace

// The set keeps running meanwhile, so the catalog is read before and after the listing.
Result<TierCheck> check_tier(client::Broker& leader, bucket::Bucket& bucket, bool reads) {
  const auto before = GANTRY_TRY(read_catalog(leader));
  if (before.staged_count > 0) {
    return make_error(
        ErrorCode::kBusy,
        fmt::format("{} restored segments are not in the bucket yet", before.staged_count));
  }
  const auto objects = GANTRY_TRY(bucket.list(""));
  if (!before.segments.empty() &&
      std::ranges::count(objects, "owner", &bucket::Object::name) == 0) {
    return make_error(ErrorCode::kNotFound, Cause::kForeignBucket,
                      "this place has no object `owner`: it is the wrong one, or was emptied");
  }
  tier::UploadSizes found_bytes = tier::sizes_by_upload(objects);

  TierCheck check;
  check.segments = std::ssize(before.segments);
  for (const protocol::ListedSegment& s : before.segments) {
    if (found_bytes[s.upload] != s.stored_bytes) {
      check.damaged.push_back({s.upload, fmt::format("its objects have {} bytes instead of {}",
                                                     found_bytes[s.upload], s.stored_bytes)});
    } else if (reads) {
      const auto messages = tier::verify_segment(
          bucket, {s.upload, LogPosition(s.from), LogPosition(s.to), 0, 0, s.parts, s.stored_bytes,
                   s.root_at, s.root_bytes, s.root_crc});
      if (!messages && messages.error().code != ErrorCode::kCorrupt)
        return std::unexpected(messages.error());
      if (!messages) check.damaged.push_back({s.upload, messages.error().message});
      check.messages += messages.value_or(0);
    }
  }

  const auto after = GANTRY_TRY(read_catalog(leader));
  std::set<std::string> known(after.unused_uploads.begin(), after.unused_uploads.end()), live;
  for (const protocol::ListedSegment& segment : after.segments) live.insert(segment.upload);
  std::erase_if(check.damaged, [&](const auto& damage) { return !live.contains(damage.upload); });
  known.merge(live);
  known.insert(before.unused_uploads.begin(), before.unused_uploads.end());
  for (const protocol::ListedSegment& segment : before.segments) known.insert(segment.upload);
  for (const bucket::Object& object : objects) {
    if (!object.name.contains("/segments/") || known.contains(upload_of(object))) continue;
    const std::string lineage = object.name.substr(0, object.name.find('/'));
    if (lineage == after.lineage) {
      check.orphans.push_back(object);
    } else {
      check.other_lineages[lineage] += object.bytes;
    }
  }
  if (reads) GANTRY_TRY(verify_newest_point(bucket, after.lineage, check));
  return check;
}

}  // namespace gantry::cli

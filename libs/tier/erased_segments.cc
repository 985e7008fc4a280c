// SPDX-License-Identifier: Apache-2.0
#include "tier/erased_segments.h"

#include <fmt/format.h>

#include <array>
#include <set>

#include "base/decimal.h"
#include "tier/segment_copy.h"

namespace gantry::tier {
namespace {

constexpr std::string_view kRewriteMarker = "/rewrite", kErasedFolder = "erased/";

std::string id_of(const std::string& upload) { return upload.substr(upload.rfind('/') + 1); }

auto marked_numbers(auto& s) {
  return std::array{&s.from.v,       &s.to.v,    &s.first_ms,   &s.last_ms, &s.parts,
                    &s.stored_bytes, &s.root_at, &s.root_bytes, &s.root_crc};
}

std::optional<state::Segment> marked_rewrite(const std::string& name) {
  const std::size_t at = name.rfind(kRewriteMarker);
  if (at == std::string::npos) return std::nullopt;
  state::Segment segment;
  segment.upload = name.substr(0, at);
  std::string_view rest = std::string_view(name).substr(at + kRewriteMarker.size());
  for (std::int64_t* const number : marked_numbers(segment)) {
    if (rest.empty()) return std::nullopt;
    rest.remove_prefix(1);
    const auto parsed = take_leading_number<std::int64_t>(rest);
    if (!parsed) return std::nullopt;
    *number = *parsed;
  }
  return segment;
}

}  // namespace

Result<void> mark_rewrite(bucket::Bucket& bucket, const state::Segment& segment) {
  std::string name = segment.upload + std::string(kRewriteMarker);
  for (const std::int64_t* const number : marked_numbers(segment))
    name += fmt::format("_{}", *number);
  return bucket.put(name, "");
}

Result<void> mark_erased(bucket::Bucket& bucket, const std::string& lineage,
                         const state::TierGarbage& garbage) {
  return bucket.put(fmt::format("{}/recovery/{}{}_{}", lineage, kErasedFolder, garbage.freed_at.v,
                                id_of(garbage.upload)),
                    "");
}

std::optional<LogPosition> erased_at(std::string_view name) {
  if (!name.starts_with(kErasedFolder)) return std::nullopt;
  return LogPosition(leading_number<std::int64_t>(name.substr(kErasedFolder.size())));
}

Result<std::vector<AbsentSegment>> find_absent(bucket::Bucket& bucket, const std::string& lineage,
                                               std::span<const state::Segment> segments) {
  const auto objects = GANTRY_TRY(bucket.list(""));
  UploadSizes sizes = sizes_by_upload(objects);
  std::map<std::pair<LogPosition, LogPosition>, state::Segment> rewrites;
  std::set<std::string> erased;
  const std::string erased_folder = fmt::format("{}/recovery/{}", lineage, kErasedFolder);
  for (const auto& [name, bytes] : objects) {
    if (name.starts_with(erased_folder)) erased.insert(name.substr(name.rfind('_') + 1));
    const auto rewrite = name.starts_with(lineage + '/') ? marked_rewrite(name) : std::nullopt;
    if (!rewrite || sizes[rewrite->upload] != rewrite->stored_bytes) continue;
    // If a range has several rewrites, the smallest is the latest.
    state::Segment& known =
        rewrites.try_emplace({rewrite->from, rewrite->to}, *rewrite).first->second;
    if (rewrite->stored_bytes < known.stored_bytes) known = *rewrite;
  }
  std::vector<AbsentSegment> absent;
  for (const state::Segment& segment : segments) {
    if (sizes[segment.upload] >= segment.stored_bytes) continue;
    absent.push_back(
        {.upload = segment.upload, .was_erased = erased.contains(id_of(segment.upload))});
    const auto rewrite = rewrites.find({segment.from, segment.to});
    if (rewrite != rewrites.end()) absent.back().rewrite = rewrite->second;
  }
  return absent;
}

}  // namespace gantry::tier

// SPDX-License-Identifier: Apache-2.0
#include "backup/recovery_points.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "base/decimal.h"
#include "lineage/deletion.h"
#include "tier/erased_segments.h"

namespace gantry::backup {
namespace {

constexpr std::string_view kPointsFolder = "points/";
constexpr std::int64_t kHourMs = 3'600'000;
constexpr std::int64_t kRecentMs = 600'000;
constexpr std::size_t kRecentPointsMax = 10;

// Parses the number at the start of `text`, and removes it and the following character.
std::optional<std::int64_t> take_name_part(std::string_view& text) {
  std::int64_t number = 0;
  return take_separated(text, number) ? std::optional(number) : std::nullopt;
}

}  // namespace

RecoveryPoint RecoveryPoint::of(const Manifest& manifest) {
  return {fmt::format("{}{:020}-{}.json", kPointsFolder, manifest.state.position, manifest.made_ms),
          LogPosition(manifest.state.position), manifest.made_ms};
}

std::optional<RecoveryPoint> RecoveryPoint::named(std::string_view name) {
  if (!name.starts_with(kPointsFolder)) return std::nullopt;
  std::string_view rest = name.substr(kPointsFolder.size());
  const auto end = take_name_part(rest), made_ms = take_name_part(rest);
  if (!end || !made_ms || rest != "json") return std::nullopt;
  return RecoveryPoint{std::string(name), LogPosition(*end), *made_ms};
}

Result<std::vector<RecoveryPoint>> list_recovery_points(Archive& archive,
                                                        const std::string& folder) {
  const auto objects = GANTRY_TRY(archive.list(folder + std::string(kPointsFolder)));
  std::vector<RecoveryPoint> points;
  for (const bucket::Object& object : objects) {
    if (auto point = RecoveryPoint::named(object.name.substr(folder.size())))
      points.push_back(*std::move(point));
  }
  return points;
}

std::optional<RecoveryPoint> newest_point(Archive& archive, const std::string& folder,
                                          std::span<const RecoveryPoint> points,
                                          std::int64_t until_ms) {
  std::optional<RecoveryPoint> last;
  for (const RecoveryPoint& point : points) {
    if (point.made_ms <= until_ms && (!last || point.made_ms >= last->made_ms)) last = point;
  }
  // A later point has an earlier time if a clock was set back.
  for (const RecoveryPoint& point : points | std::views::reverse) {
    if (!last || point.end <= last->end) break;
    if (point.made_ms > until_ms) continue;
    const auto longer = Manifest::read(archive, folder + point.manifest),
               written_last = Manifest::read(archive, folder + last->manifest);
    if (longer && written_last && longer->terms && written_last->terms &&
        lineage::relate(longer->lineage(), written_last->lineage()).continues())
      return point;
  }
  return last;
}

// A point describes the set until the next one is made. The last few are kept for restores in
// progress, and so is a point that precedes a long gap.
bool PointRetention::keeps(std::span<const RecoveryPoint> points, std::size_t index) const {
  const std::int64_t made_ms = points[index].made_ms;
  if (index + 1 == points.size()) return keeps_newest || made_ms >= since_ms;
  const bool begins_hour = index == 0 || points[index - 1].made_ms / kHourMs != made_ms / kHourMs;
  if (begins_hour && made_ms >= since_ms) return true;
  const std::int64_t next_ms = points[index + 1].made_ms;
  const bool is_recent = points.size() - index <= kRecentPointsMax && now_ms - next_ms < kRecentMs;
  return next_ms > since_ms && (is_recent || next_ms - made_ms >= 2 * kHourMs);
}

Result<void> PointPruner::read(Archive& archive, const RecoveryPoint& point,
                               const lineage::Lineage& live) {
  if (known_.contains(point.manifest)) return {};
  const auto manifest = Manifest::read(archive, point.manifest);
  if (!manifest && (manifest.error().code == ErrorCode::kUnavailable ||
                    manifest.error().code == ErrorCode::kUnsupported))
    return std::unexpected(manifest.error());
  // A corrupt point cannot be restored, and must not keep the others from being pruned.
  Known& known = known_[point.manifest];
  if (manifest) known = {manifest->pieces(), manifest->lineage()};
  if (manifest) known.lineage.names = live.names;  // the folder proves that it is of this set
  return {};
}

// A piece is deleted when two calls have found it unused. A deposed leader makes at most one more
// call, so it cannot delete what its successor has just uploaded.
Result<KeptPoints> PointPruner::prune(Archive& archive, const std::set<std::string>& objects,
                                      const lineage::Lineage& live, const PointRetention& retention,
                                      std::set<std::string> in_use) {
  const std::set<std::string> unused_before = std::exchange(unused_, {});
  std::erase_if(known_, [&](const auto& entry) { return !objects.contains(entry.first); });
  const auto replaces = [this](const lineage::Lineage& successor, const RecoveryPoint& point) {
    const Known& known = known_.at(point.manifest);
    return lineage::may_delete({lineage::Successor{lineage::relate(successor, known.lineage)}})
        .has_value();
  };
  std::vector<RecoveryPoint> own;
  KeptPoints kept;
  LogPosition oldest_end(INT64_MAX);
  const auto keep = [&](const RecoveryPoint& point) {
    for (const Piece& piece : known_.at(point.manifest).pieces) in_use.insert(piece.name());
    oldest_end = std::min(oldest_end, point.end);
  };
  for (const std::string& name : objects | std::views::reverse) {
    const auto point = RecoveryPoint::named(name);
    if (!point) continue;
    GANTRY_TRY(read(archive, *point, live));
    if (known_.at(name).pieces.empty()) {
      if (point->end < live.end) GANTRY_TRY(archive.remove(name));
    } else if (replaces(live, *point)) {
      own.insert(own.begin(), *point);
    } else if (std::ranges::any_of(kept.stranded, [&](const RecoveryPoint& later) {
                 return replaces(known_.at(later.manifest).lineage, *point);
               })) {
      // Wait for a second call here too: to a deposed leader, its successor's points look stranded.
      if (unused_.insert(name); unused_before.contains(name)) {
        GANTRY_TRY(archive.remove(name));
      } else {
        keep(*point);
      }
    } else {
      keep(kept.stranded.emplace_back(*point));
    }
  }
  for (std::size_t i = 0; i < own.size(); ++i) {
    if (retention.keeps(own, i)) {
      keep(kept.own.emplace_back(own[i]));
    } else {
      GANTRY_TRY(archive.remove(own[i].manifest));
    }
  }
  for (const std::string& name : objects) {
    const auto erased_at = tier::erased_at(name);
    std::string_view rest = name;
    const bool is_unused =
        erased_at ? *erased_at <= oldest_end : take_name_part(rest) && !in_use.contains(name);
    if (!is_unused) continue;
    if (unused_before.contains(name)) GANTRY_TRY(archive.remove(name));
    unused_.insert(name);
  }
  return kept;
}

Result<std::vector<RecoveryPoint>> erase_former_points(Archive& archive, lineage::Lineage live) {
  // After a takeover, every branch supersedes the log that it came from, even that of a restore.
  for (lineage::Branch& branch : live.branches) branch.supersedes = true;
  PointPruner pruner;
  // One call finds the points, the next their pieces, and the third deletes those.
  for (int call = 1;; ++call) {
    const auto listed = GANTRY_TRY(archive.list(""));
    std::set<std::string> objects;
    for (const bucket::Object& object : listed) objects.insert(object.name);
    const auto kept = GANTRY_TRY(pruner.prune(archive, objects, live, {0, INT64_MAX, false}, {}));
    if (kept.stranded.empty() && !objects.empty()) GANTRY_TRY(archive.remove_folder(""));
    if (kept.stranded.empty() || call == 3) return kept.stranded;
  }
}

}  // namespace gantry::backup

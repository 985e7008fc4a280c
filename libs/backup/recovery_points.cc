// SPDX-License-Identifier: Apache-2.0
#include "backup/recovery_points.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "tier/erased_segments.h"

namespace gantry::backup {
namespace {

constexpr std::string_view kPointsFolder = "points/";
constexpr std::int64_t kHourMs = 3'600'000;
constexpr std::int64_t kRecentMs = 600'000;
constexpr std::size_t kRecentPointsMax = 10;

// The number at the start of `text`, which loses it and the character behind it.
std::optional<std::int64_t> take_number(std::string_view& text) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end == text.data() + text.size()) return std::nullopt;
  text = {end + 1, text.data() + text.size()};
  return number;
}

}  // namespace

RecoveryPoint RecoveryPoint::of(const Manifest& manifest) {
  return {fmt::format("{}{:020}-{}.json", kPointsFolder, manifest.state.position, manifest.made_ms),
          LogPosition(manifest.state.position), manifest.made_ms};
}

std::optional<RecoveryPoint> RecoveryPoint::named(std::string_view name) {
  if (!name.starts_with(kPointsFolder)) return std::nullopt;
  std::string_view rest = name.substr(kPointsFolder.size());
  const auto end = take_number(rest), made_ms = take_number(rest);
  if (!end || !made_ms || rest != "json") return std::nullopt;
  return RecoveryPoint{std::string(name), LogPosition(*end), *made_ms};
}

Result<std::vector<RecoveryPoint>> list_recovery_points(Archive& archive) {
  const auto objects = archive.list(std::string(kPointsFolder));
  if (!objects) return std::unexpected(objects.error());
  std::vector<RecoveryPoint> points;
  for (const bucket::Object& object : *objects) {
    if (auto point = RecoveryPoint::named(object.name)) points.push_back(*std::move(point));
  }
  return points;
}

// A point describes the set until the next one is made. The last few stay for restores in progress,
// and so does the one before a long quiet time.
bool PointRetention::keeps(std::span<const RecoveryPoint> points, std::size_t index) const {
  const std::int64_t made_ms = points[index].made_ms;
  if (index + 1 == points.size()) return keeps_newest || made_ms >= since_ms;
  const bool begins_hour = index == 0 || points[index - 1].made_ms / kHourMs != made_ms / kHourMs;
  if (begins_hour && made_ms >= since_ms) return true;
  const std::int64_t next_ms = points[index + 1].made_ms;
  const bool is_recent = points.size() - index <= kRecentPointsMax && now_ms - next_ms < kRecentMs;
  return next_ms > since_ms && (is_recent || next_ms - made_ms >= 2 * kHourMs);
}

Result<void> PointPruner::add_pieces_of(Archive& archive, const RecoveryPoint& point,
                                        std::set<std::string>& in_use) {
  if (!pieces_.contains(point.manifest)) {
    const auto manifest = Manifest::read(archive, point.manifest);
    if (!manifest) return std::unexpected(manifest.error());
    pieces_[point.manifest] = manifest->pieces();
  }
  for (const Piece& piece : pieces_[point.manifest]) in_use.insert(piece.name());
  return {};
}

// A piece goes when two calls have found it unused. A deposed leader makes at most one more call,
// so it cannot delete what its successor has just uploaded.
Result<std::vector<RecoveryPoint>> PointPruner::prune(Archive& archive,
                                                      const std::set<std::string>& objects,
                                                      const PointRetention& retention,
                                                      std::set<std::string> in_use) {
  const std::set<std::string> unused_before = std::exchange(unused_, {});
  std::vector<RecoveryPoint> points, kept;
  for (const std::string& name : objects) {
    if (auto point = RecoveryPoint::named(name)) points.push_back(*std::move(point));
  }
  for (std::size_t i = 0; i < points.size(); ++i) {
    if (retention.keeps(points, i)) {
      kept.push_back(points[i]);
      continue;
    }
    pieces_.erase(points[i].manifest);
    GANTRY_TRY(archive.remove(points[i].manifest));
  }
  for (const RecoveryPoint& point : kept) GANTRY_TRY(add_pieces_of(archive, point, in_use));
  for (const std::string& name : objects) {
    const auto erased_at = tier::erased_at(name);
    std::string_view rest = name;
    const bool is_unused = erased_at ? kept.empty() || *erased_at <= kept.front().end
                                     : take_number(rest) && !in_use.contains(name);
    if (!is_unused) continue;
    if (unused_before.contains(name)) GANTRY_TRY(archive.remove(name));
    unused_.insert(name);
  }
  return kept;
}

}  // namespace gantry::backup

// SPDX-License-Identifier: Apache-2.0
#include "cli/backup/find_point.h"

#include <fmt/format.h>

#include <ranges>

#include "cli/common/text.h"
#include "tier/ownership.h"

namespace gantry::cli {
namespace {

using PointsByLineage = std::map<std::string, std::vector<backup::RecoveryPoint>>;

Result<PointsByLineage> list_all_points(backup::Archive& of_set) {
  const auto objects = GANTRY_TRY(of_set.list(""));
  PointsByLineage points;
  for (const auto& [name, bytes] : objects) {
    const std::string lineage = name.substr(0, name.find('/'));
    const std::string folder = fmt::format("{}/{}/", lineage, backup::kRecoveryFolder);
    if (!name.starts_with(folder)) continue;
    if (auto point = backup::RecoveryPoint::named(name.substr(folder.size())))
      points[lineage].push_back(*std::move(point));
  }
  return points;
}

void warn_of_other_points(Context& context, const PointsByLineage& all,
                          const std::vector<std::string>& searched, std::int64_t after_ms,
                          std::int64_t until_ms) {
  for (const auto& [lineage, points] : all) {
    if (std::ranges::count(searched, lineage) > 0 || points.back().made_ms <= after_ms ||
        points.front().made_ms > until_ms)
      continue;
    context.warn(printable(fmt::format(
        "another set under this prefix, such as a drill or a successor that has not taken over, "
        "has a recovery point of {}; --lineage {} restores that",
        format_time(points.back().made_ms), lineage)));
  }
}

}  // namespace

Result<ChosenPoint> find_recovery_point(Context& context, backup::Archive& of_set,
                                        const std::string& set, const std::string& lineage,
                                        std::int64_t until_ms) {
  const auto owner = tier::read_owner(of_set);
  if (!owner) {
    return make_error(owner.error().code, fmt::format("no tiered storage of {} was found: {}", set,
                                                      owner.error().message));
  }
  const auto takeover = tier::Takeover::read(of_set, *owner);
  const auto all =
      GANTRY_TRY(takeover ? list_all_points(of_set) : std::unexpected(takeover.error()));
  std::vector<std::string> owners = takeover->former;
  owners.push_back(*owner);
  const std::vector<std::string> searched = lineage.empty() ? owners : std::vector{lineage};
  std::int64_t oldest_ms = INT64_MAX;
  for (const std::string& each : searched | std::views::reverse) {
    if (!all.contains(each)) continue;
    const std::string folder = fmt::format("{}/{}/", each, backup::kRecoveryFolder);
    if (const auto point = backup::newest_point(of_set, folder, all.at(each), until_ms)) {
      warn_of_other_points(context, all, searched, point->made_ms, until_ms);
      return ChosenPoint{each, *point, owners};
    }
    for (const backup::RecoveryPoint& point : all.at(each))
      oldest_ms = std::min(oldest_ms, point.made_ms);
  }
  warn_of_other_points(context, all, searched, 0, until_ms);
  if (oldest_ms != INT64_MAX) {
    return make_error(ErrorCode::kNotFound,
                      "the oldest recovery point is from " + format_time(oldest_ms));
  }
  return make_error(
      ErrorCode::kNotFound,
      set + " has no recovery point" + (lineage.empty() ? "" : " of the lineage " + lineage));
}

}  // namespace gantry::cli

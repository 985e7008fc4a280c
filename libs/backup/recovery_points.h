// SPDX-License-Identifier: Apache-2.0
// Recovery points: with tiered storage, the leader's backups of everything that its segments lack.
// They share their pieces. Format: docs/internals/formats/segment.md#recovery-points. All calls
// block; one thread at a time.
#pragma once

#include <map>
#include <set>
#include <span>

#include "backup/manifest.h"
#include "base/types.h"

namespace gantry::backup {

// The folder of a lineage's recovery points, below the folder of its broker set.
inline constexpr const char* kRecoveryFolder = "recovery";

struct RecoveryPoint {
  std::string manifest;  // the name of the object
  LogPosition end;
  std::int64_t made_ms = 0;

  static RecoveryPoint of(const Manifest& manifest);
  static std::optional<RecoveryPoint> named(std::string_view name);
};
// Returns the points sorted by their ends. `folder` holds their pieces; it is empty or ends in '/'.
Result<std::vector<RecoveryPoint>> list_recovery_points(Archive& archive,
                                                        const std::string& folder = {});
// Returns the latest state of the branch that was written last, or nullopt if no point was made by
// `until_ms`. After a start from an older copy of a store, that is not the longest log.
std::optional<RecoveryPoint> newest_point(Archive& archive, const std::string& folder,
                                          std::span<const RecoveryPoint> points,
                                          std::int64_t until_ms = INT64_MAX);

struct PointRetention {
  std::int64_t now_ms = 0;
  std::int64_t since_ms = 0;  // the first point of each hour is kept from here on
  bool keeps_newest = true;

  bool keeps(std::span<const RecoveryPoint> points, std::size_t index) const;
};

struct KeptPoints {
  std::vector<RecoveryPoint> own;  // the points that the running set's log continues
  // The last point of each branch that the running set has left. Only the user deletes these.
  std::vector<RecoveryPoint> stranded;
};

class PointPruner {
 public:
  // `objects` is the archive's listing, `live` is the running set's lineage, and `in_use` has the
  // pieces for the next point.
  Result<KeptPoints> prune(Archive& archive, const std::set<std::string>& objects,
                           const lineage::Lineage& live, const PointRetention& retention,
                           std::set<std::string> in_use);

 private:
  struct Known {
    std::vector<Piece> pieces;
    lineage::Lineage lineage;
  };
  Result<void> read(Archive& archive, const RecoveryPoint& point, const lineage::Lineage& live);

  std::map<std::string, Known> known_;  // by manifest
  std::set<std::string> unused_;        // as of the last call
};

// Deletes the points of a set that `live` has replaced in the bucket. Returns the stranded ones.
Result<std::vector<RecoveryPoint>> erase_former_points(Archive& archive, lineage::Lineage live);

}  // namespace gantry::backup

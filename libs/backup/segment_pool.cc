// SPDX-License-Identifier: Apache-2.0
#include "backup/segment_pool.h"

#include <algorithm>

#include "backup/series.h"
#include "tier/segment_copy.h"

namespace gantry::backup {

Result<void> sweep_pool(const std::string& place, const std::string& set,
                        const Variables& variables, const Pause& pause) {
  const auto pool = open_pool(place, set, variables, pause);
  const auto objects = pool ? (*pool)->list("") : std::unexpected(pool.error());
  if (!objects) return std::unexpected(objects.error());
  tier::UploadSizes unused = tier::sizes_by_upload(*objects);
  std::erase_if(unused, [](const auto& upload) { return !upload.first.contains("/segments/"); });
  if (unused.empty()) return {};
  const Series series(place, variables, pause);
  const auto entries = series.list();
  if (!entries) return std::unexpected(entries.error());
  std::vector<std::string> backups = {place};
  for (const SeriesEntry& entry : *entries) {
    if (entry.is_deleting || std::ranges::count(entry.sets, set) == 0) continue;
    if (entry.completed_ms == 0) return {};
    backups.push_back(series.place_of(entry.name));
  }
  for (const std::string& backup : backups) {
    const auto archive = open_archive(backup, set, variables, pause);
    const auto manifest = archive ? Manifest::read(**archive) : std::unexpected(archive.error());
    if (!manifest && manifest.error().code == ErrorCode::kNotFound) continue;
    if (!manifest) return std::unexpected(manifest.error());
    for (const std::string& upload : manifest->segments) unused.erase(upload);
  }
  for (const auto& [upload, bytes] : unused) GANTRY_TRY((*pool)->remove_folder(upload + '/'));
  return {};
}

}  // namespace gantry::backup

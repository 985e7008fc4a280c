// SPDX-License-Identifier: Apache-2.0
#include "backup/series.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <ranges>
#include <tuple>
#include <utility>

#include "backup/segment_pool.h"
#include "protocol/body_codec.h"
#include "raft/membership.h"

namespace gantry::backup {
namespace {

constexpr const char* kCatalog = "catalog";
constexpr std::string_view kEntrySuffix = ".json";
constexpr std::int64_t kAbandonedMs = 86'400'000;
constexpr std::size_t kBackupNameMax = 100;

bool is_backup_name(std::string_view name) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || c == '.';
  };
  return !name.empty() && name.size() <= kBackupNameMax && !name.starts_with('.') &&
         name != kCatalog && name != Series::kLatest && std::ranges::all_of(name, is_plain);
}

std::string entry_object(const std::string& name) { return name + std::string(kEntrySuffix); }

}  // namespace

template <class F, protocol::Is<SeriesEntry> T>
void describe(F& f, T& t) {
  f("name", t.name);
  f("startedMs", t.started_ms);
  f("completedMs", t.completed_ms);
  f("deleting", t.is_deleting);
  f("bytes", t.bytes);
  f("sets", t.sets);
  f("members", t.members);
  f("lineage", t.lineage);
}

Series::Series(std::string place, Variables variables, Pause pause)
    : place_(std::move(place)), variables_(std::move(variables)), pause_(std::move(pause)) {}

std::string Series::place_of(const std::string& name) const { return place_below(place_, name); }

Result<std::unique_ptr<Archive>> Series::catalog() const {
  return open_archive(place_, kCatalog, variables_, pause_);
}

Result<void> Series::write(const SeriesEntry& entry) const {
  const auto entries = catalog();
  if (!entries) return std::unexpected(entries.error());
  return (*entries)->put(entry_object(entry.name), protocol::encode_body(entry));
}

Result<std::vector<SeriesEntry>> Series::list() const {
  const auto entries = catalog();
  if (!entries) return std::unexpected(entries.error());
  const auto objects = (*entries)->list("");
  if (!objects) return std::unexpected(objects.error());
  std::vector<SeriesEntry> all;
  for (const auto& [object, bytes] : *objects) {
    if (!object.ends_with(kEntrySuffix)) continue;
    const auto text = (*entries)->get(object);
    if (!text && text.error().code == ErrorCode::kNotFound) continue;  // pruned meanwhile
    if (!text) return std::unexpected(text.error());
    const std::string path = fmt::format("{}/{}", kCatalog, object);
    auto entry = protocol::decode_body<SeriesEntry>(path, *text);
    if (!entry) return std::unexpected(entry.error());
    if (!is_backup_name(entry->name) || entry_object(entry->name) != object)
      return make_error(ErrorCode::kCorrupt, path + " is corrupt: it names another backup");
    all.push_back(*std::move(entry));
  }
  std::ranges::sort(all, {}, [](const SeriesEntry& e) { return std::tie(e.completed_ms, e.name); });
  return all;
}

Result<SeriesEntry> Series::find(const std::string& name) const {
  const auto all = list();
  if (!all) return std::unexpected(all.error());
  std::string others;
  for (const SeriesEntry& entry : *all | std::views::reverse) {
    if (entry.completed_ms == 0) continue;
    if (name == kLatest || name == entry.name) return entry;
    others += (others.empty() ? "; it has " : ", ") + entry.name;
  }
  return make_error(ErrorCode::kNotFound,
                    fmt::format("{} has no complete backup{}{}", place_,
                                name == kLatest ? "" : " named " + name, others));
}

Result<void> Series::begin(const std::string& name, const std::vector<std::string>& sets,
                           std::int64_t now_ms) const {
  if (!is_backup_name(name) || name == kPoolFolder) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("'{}' cannot name a backup: expected at most {} letters, digits, "
                                  "'-', '_' and '.', and none of {}, {} and {}",
                                  name, kBackupNameMax, kLatest, kCatalog, kPoolFolder));
  }
  const auto all = list();
  if (!all) return std::unexpected(all.error());
  SeriesEntry own;
  for (const SeriesEntry& entry : *all) {
    const bool is_abandoned = entry.completed_ms == 0 && now_ms - entry.started_ms > kAbandonedMs;
    if (entry.is_deleting || is_abandoned) {
      GANTRY_TRY(remove(entry));
    } else if (entry.name == name) {
      own = entry;
    }
  }
  if (!own.sets.empty() && own.sets != sets) {
    return make_error(ErrorCode::kConflict,
                      fmt::format("the backup {} exists, and has other broker sets", name));
  }
  own.name = name;
  own.started_ms = now_ms;
  own.sets = sets;
  return write(own);
}

Result<SeriesEntry> Series::complete(const std::string& name,
                                     const std::vector<Manifest>& manifests,
                                     std::int64_t now_ms) const {
  auto all = list();
  if (!all) return std::unexpected(all.error());
  const auto own = std::ranges::find(*all, name, &SeriesEntry::name);
  if (own == all->end() || own->is_deleting) {
    return make_error(ErrorCode::kConflict,
                      fmt::format("the backup {} was deleted while it was made", name));
  }
  own->bytes = 0;
  own->members.clear();
  for (const Manifest& manifest : manifests) {
    own->bytes += manifest.log_bytes();
    const auto membership = raft::Membership::decode(manifest.membership);
    if (!membership) continue;
    for (const raft::Member& member : membership->members) own->members.push_back(member.id);
  }
  own->lineage = name;
  for (const SeriesEntry& entry : *all) {
    if (std::ranges::find_first_of(entry.members, own->members) == entry.members.end()) continue;
    if (&entry != &*own) own->lineage = entry.lineage;
  }
  own->completed_ms = now_ms;
  GANTRY_TRY(write(*own));
  return *own;
}

Result<std::vector<std::string>> Series::prune(const SeriesEntry& own, std::size_t keep) const {
  const auto all = list();
  if (!all) return std::unexpected(all.error());
  std::vector<std::string> removed;
  std::size_t kept = 1;
  for (const SeriesEntry& entry : *all | std::views::reverse) {
    if (entry.completed_ms == 0 || entry.lineage != own.lineage || entry.name == own.name) continue;
    // Overlapping runs must not delete each other's backups.
    if (std::tie(entry.completed_ms, entry.name) > std::tie(own.completed_ms, own.name)) continue;
    if (kept++ < keep) continue;
    GANTRY_TRY(remove(entry));
    removed.push_back(entry.name);
  }
  return removed;
}

// The entry changes first, so that nobody restores a backup that is partly deleted.
Result<void> Series::remove(SeriesEntry entry) const {
  entry.completed_ms = 0;
  entry.is_deleting = true;
  GANTRY_TRY(write(entry));
  for (const std::string& set : entry.sets) {
    const auto archive = open_archive(place_of(entry.name), set, variables_, pause_);
    if (!archive) return std::unexpected(archive.error());
    GANTRY_TRY((*archive)->remove_folder(""));
  }
  const auto entries = catalog();
  if (!entries) return std::unexpected(entries.error());
  return (*entries)->remove(entry_object(entry.name));
}

}  // namespace gantry::backup

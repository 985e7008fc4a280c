// SPDX-License-Identifier: Apache-2.0
#include "cli/backup/verify_backups.h"

#include <fmt/format.h>

#include <set>

#include "backup/verify.h"
#include "cli/backup/backup_places.h"
#include "cli/common/bucket_pause.h"
#include "cli/common/json_output.h"
#include "cli/common/text.h"

namespace gantry::cli {
namespace {

// By broker set. The unnamed backup has the empty name.
using BackupNames = std::map<std::string, std::set<std::string>>;

Result<BackupNames> find_backups(Context& context, const BackupsToVerify& wanted, int& damaged) {
  const backup::Series series = series_at(context, wanted.place);
  BackupNames found;
  if (!wanted.name.empty()) {
    const auto entry = GANTRY_TRY(series.find(wanted.name, wanted.sets));
    for (const std::string& set : entry.sets) found[set].insert(entry.name);
    return found;
  }
  const auto entries = GANTRY_TRY(series.list());
  for (const backup::SeriesEntry& entry : entries) {
    if (!entry.damage.empty()) {
      context.warn(printable(entry.damage));
      ++damaged;
    }
    if (entry.completed_ms == 0) continue;
    for (const std::string& set : entry.sets) found[set].insert(entry.name);
  }
  const auto root = bucket::open_place(
      wanted.place, {.variables = context.env.variable, .pause = pause_of(context)});
  const auto objects = GANTRY_TRY(root ? (*root)->list("") : std::unexpected(root.error()));
  // Pieces without a manifest also count as a damaged backup.
  for (const auto& [name, bytes] : objects) {
    const std::string set = name.substr(0, name.find('/')), rest = name.substr(set.size());
    if (set != "catalog" && std::ranges::count(name, '/') == 1 &&
        (rest == "/manifest.json" || rest.starts_with("/0000"))) {
      found[set].insert("");
    }
  }
  return found;
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): it misses the destructor of std::expected

Result<backup::Verified> verify_one(Context& context, const BackupsToVerify& wanted,
                                    backup::Verifier& verifier, const std::string& set,
                                    const std::string& name) {
  const auto archive = GANTRY_TRY(backup::open_archive(backup::place_below(wanted.place, name), set,
                                                       context.env.variable, pause_of(context)));
  const auto manifest = backup::Manifest::read(*archive);
  if (!manifest) return backup::Verified{.problems = {manifest.error().message}};
  const auto tier = GANTRY_TRY(open_referred_tier(context, wanted.tier_place, *manifest, set));
  Progress progress(context.env);
  auto verified =
      verifier.verify(*archive, *manifest, tier.get(), shown_by(progress, context, set));
  progress.clear();
  return verified;
}

void print_verified(Context& context, const std::string& set, const std::string& name,
                    const backup::Verified& verified) {
  if (context.options.json) {
    context.env.out << to_line({{"broker", set},
                                {"name", name},
                                {"bytes", verified.bytes},
                                {"segments", verified.segments},
                                {"problems", verified.problems}})
                    << '\n';
    return;
  }
  context.env.out << printable(fmt::format(
                         "{}{}: {} with {} segments, {}", name.empty() ? "" : name + '/', set,
                         bytes_text(verified.bytes), verified.segments,
                         verified.problems.empty() ? "complete." : "NOT complete:"))
                  << '\n';
  for (const std::string& problem : verified.problems)
    context.env.out << "  " << printable(problem) << '\n';
}

}  // namespace

Outcome verify_backups(Context& context, const BackupsToVerify& wanted) {
  int damaged = 0;
  const auto found = find_backups(context, wanted, damaged);
  if (!found) return backup_failure(found.error());
  if (found->empty() && damaged == 0)
    return backup_failure({ErrorCode::kNotFound, wanted.place + " has no complete backup"});
  for (const std::string& set : wanted.sets) {
    if (!found->contains(set))
      return backup_failure({ErrorCode::kNotFound, "there is no such backup of " + set});
  }
  for (const auto& [set, names] : *found) {
    if (!wanted.sets.empty() && std::ranges::count(wanted.sets, set) == 0) continue;
    auto pool = series_at(context, wanted.place).pool(set);
    if (!pool) return backup_failure(pool.error());
    backup::Verifier verifier(*std::move(pool));
    for (const std::string& name : names) {
      const auto verified = verify_one(context, wanted, verifier, set, name);
      if (!verified) return backup_failure(verified.error(), set + ": ");
      print_verified(context, set, name, *verified);
      if (!verified->problems.empty()) ++damaged;
    }
  }
  if (damaged == 0) return {};
  return backup_failure(
      {ErrorCode::kCorrupt, fmt::format("backups that are not complete: {}", damaged)});
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
// gantry backup.
#include <fmt/chrono.h>
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <ranges>
#include <span>

#include "backup/back_up.h"
#include "backup/series.h"
#include "cli/backup/backup_places.h"
#include "cli/backup/verify_backups.h"
#include "cli/commands/commands.h"
#include "cli/common/bucket_pause.h"
#include "cli/common/command_line.h"
#include "cli/common/context.h"
#include "cli/common/json_output.h"
#include "cli/common/progress.h"
#include "cli/common/site.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "cli/common/wait.h"
#include "errors/cause.h"

namespace gantry::cli {
namespace {

constexpr std::chrono::milliseconds kLookPause{100};
constexpr int kLooks = 20;

struct BackupOptions {
  std::string place, member;
  BrokerFilter sets;
  bool accepts_damage = false;
  std::string name;  // the backup's name in a series
  int keep = 0;      // 0: nothing is deleted
  std::vector<std::string> required;
  bool lists = false, verifies = false, is_local_only = false;
  std::string tier_place;
};

// Returns a follower that has everything the leader has committed so far, or else the leader.
Result<std::string> choose_member(Context& context, const std::vector<BrokerNode>& members) {
  const auto extent_of = [&](const BrokerNode& member) {
    return backup::Source(context.connections(), member.address, pause_of(context)).extent();
  };
  const BrokerNode& leader = members.front();
  if (!leader.master())
    return make_error(ErrorCode::kUnavailable, Cause::kNoLeader,
                      "it has no leader; use --from to back up one member's store");
  const auto wanted = GANTRY_TRY(extent_of(leader));
  for (const BrokerNode& follower : std::span(members).subspan(1)) {
    for (int look = 0; look < kLooks; ++look) {
      const auto has = extent_of(follower);
      if (has && has->end >= wanted.end) return follower.address;
      if (!has || !pause_of(context)(kLookPause)) break;
    }
  }
  return leader.address;
}

Result<backup::BackedUp> back_up_set(Context& context, const BackupOptions& options,
                                     const std::string& name, const std::string& set,
                                     const std::vector<BrokerNode>& members) {
  const backup::Series series = series_at(context, options.place);
  const auto archive = GANTRY_TRY(series.archive(name, set));
  const auto member =
      GANTRY_TRY(options.member.empty() ? choose_member(context, members) : options.member);
  backup::Source source(context.connections(), member, pause_of(context));
  Progress progress(context.env);
  const auto pool = GANTRY_TRY(series.pool(set));
  const auto tier = context.broker(member).tier_status().value_or(protocol::TierStatus());
  backup::BackUpOptions wanted{set,
                               context.env.clock.wall_ms(),
                               options.accepts_damage,
                               {},
                               options.is_local_only ? nullptr : pool.get(),
                               tier.place};
  wanted.on_progress = shown_by(progress, context, set);
  auto done = backup::back_up(source, *archive, wanted);
  progress.clear();
  if (!done) return std::unexpected(done.error());
  for (const std::string& warning : done->warnings) context.warn(warning);
  if (tier.segment_count > 0 && done->manifest.segments.empty()) {
    context.warn(
        fmt::format("{}: the backup has only the local log, and refers to older messages in {}",
                    set, tier.place));
  }
  const std::int64_t bytes = done->manifest.log_bytes();
  context.env.out << (context.options.json
                          ? to_line({{"broker", set},
                                     {"from", member},
                                     {"bytes", bytes},
                                     {"copiedBytes", done->copied_bytes},
                                     {"segmentBytes", done->segment_bytes},
                                     {"copiedSegmentBytes", done->copied_segment_bytes}})
                          : fmt::format(
                                "{}: the backup has {}, of which {} were copied now from {}.", set,
                                bytes_text(bytes + done->segment_bytes),
                                bytes_text(done->copied_bytes + done->copied_segment_bytes),
                                member))
                  << '\n';
  return done;
}

using SetMembers = std::map<std::string, std::vector<BrokerNode>>;

// Continues after a failure, so that as many sets as possible are saved.
Outcome back_up_sets(Context& context, const BackupOptions& options, const std::string& name,
                     const SetMembers& sets, backup::Series::Saved& saved) {
  Outcome outcome;
  for (const auto& [set, members] : sets) {
    auto done = back_up_set(context, options, name, set, members);
    if (done) {
      saved.emplace(set, *std::move(done));
      continue;
    }
    if (!outcome) context.warn(outcome.error().text());
    outcome = backup_failure(done.error(), set + ": ");
  }
  return outcome;
}

Outcome back_up_in_series(Context& context, const BackupOptions& options, const SetMembers& sets) {
  const backup::Series series = series_at(context, options.place);
  const std::int64_t now_ms = context.env.clock.wall_ms();
  const std::string name = options.name.empty()
                               ? fmt::format("{:%Y%m%d-%H%M%S}", fmt::gmtime(now_ms / 1000))
                               : options.name;
  std::vector<std::string> names;
  for (const auto& [set, members] : sets) names.push_back(set);
  if (const auto begun = series.begin(name, names, now_ms); !begun)
    return backup_failure(begun.error());
  backup::Series::Saved saved;
  const Outcome done = back_up_sets(context, options, name, sets, saved);
  if (done) {
    if (const auto ended = series.complete(name, saved, context.env.clock.wall_ms()); !ended)
      return backup_failure(ended.error());
  }
  // A failed run deletes only the leftovers of earlier interrupted runs.
  const auto pruned =
      series.prune(name, saved, done ? static_cast<std::size_t>(options.keep) : 0, now_ms);
  if (!done) return done;
  if (!pruned)
    return backup_failure(pruned.error(), name + " is complete, but older backups remain: ");
  for (const std::string& warning : pruned->warnings) context.warn(printable(warning));
  if (context.options.json) {
    context.env.out << to_line({{"name", name}, {"deleted", pruned->deleted}}) << '\n';
    return {};
  }
  context.env.out << "The backup " << name << " is complete.\n";
  for (const std::string& old : pruned->deleted)
    context.env.out << "Deleted the backup " << old << ".\n";
  return {};
}

void warn_of_sets_elsewhere(Context& context, const BrokerFilter& filter, const SetMembers& sets) {
  const auto site = find_site(context, filter);
  if (!site) return;
  for (const std::string& set : client::unpaired_sets(site->sets).only_there) {
    if (!sets.contains(set))
      context.warn(printable(set) + " is left out, because only the other site runs it");
  }
}

Outcome list_backups(Context& context, const std::string& place) {
  const auto entries = series_at(context, place).list();
  if (!entries) return backup_failure(entries.error());
  if (std::error_code error; !place.contains("://") && !std::filesystem::exists(place, error))
    context.warn(fmt::format("the directory {} does not exist", printable(place)));
  Table table({{"NAME"}, {"COMPLETED"}, {"SIZE"}, {"BROKER SETS"}});
  for (const backup::SeriesEntry& entry : *entries) {
    if (!entry.damage.empty()) context.warn(printable(entry.damage));
    if (context.options.json) {
      context.env.out << to_line({{"name", entry.name},
                                  {"completedMs", entry.completed_ms},
                                  {"bytes", entry.bytes},
                                  {"brokers", entry.sets}})
                      << '\n';
    }
    table.add({entry.name,
               !entry.damage.empty()     ? "damaged"
               : entry.completed_ms == 0 ? "incomplete"
                                         : format_time(entry.completed_ms),
               bytes_text(entry.bytes), fmt::format("{}", fmt::join(entry.sets, ", "))});
  }
  if (!context.options.json) context.env.out << table.text();
  return {};
}

Outcome run_backup(Context& context, const BackupOptions& options) {
  if (options.lists && (options.keep > 0 || !options.name.empty() || !options.required.empty()))
    return bad_usage("--list makes no backup, so it cannot take --name, --keep or --sets");
  if (options.verifies &&
      (options.lists || options.keep > 0 || options.is_local_only || options.accepts_damage ||
       !options.member.empty() || !options.sets.cluster.empty())) {
    return bad_usage(
        "--verify makes no backup, and takes only --name, --broker, --sets and --tier-place");
  }
  if (!options.verifies && !options.tier_place.empty())
    return bad_usage("--tier-place needs --verify");
  if (options.lists) return list_backups(context, options.place);
  const auto& [cluster, name] = options.sets;
  if (options.verifies) {
    return verify_backups(context, {options.place, options.name, options.tier_place,
                                    name.empty() ? options.required : std::vector{name}});
  }
  SetMembers sets;
  if (!options.member.empty()) {
    if (name.empty()) return bad_usage("--from needs --broker, the name of the member's set");
    sets[name];
  } else {
    const auto nodes = GANTRY_TRY(context.brokers());
    for (const BrokerNode& node : nodes) {
      if ((cluster.empty() || node.cluster == cluster) && (name.empty() || node.name == name))
        sets[node.name].push_back(node);
    }
  }
  for (const std::string& set : options.required) {
    if (sets.contains(set)) continue;
    return fail(ExitCode::kNotFound, Cause::kNoBroker,
                fmt::format("broker set {} is not registered with the NameServer", set),
                "List the brokers with: gantry cluster");
  }
  if (!options.required.empty()) {
    std::erase_if(
        sets, [&](const auto& set) { return !std::ranges::count(options.required, set.first); });
  }
  if (sets.empty())
    return fail(ExitCode::kNotFound, Cause::kNoBroker,
                "no such broker set is registered with the NameServer",
                "List the brokers with: gantry cluster");
  if (name.empty() && options.required.empty()) warn_of_sets_elsewhere(context, options.sets, sets);
  backup::Series::Saved saved;
  Outcome done = options.keep > 0 || !options.name.empty()
                     ? back_up_in_series(context, options, sets)
                     : back_up_sets(context, options, "", sets, saved);
  if (!done) return done;
  for (const auto& [set, members] : sets) {
    const auto swept =
        series_at(context, options.place).sweep_pool(set, context.env.clock.wall_ms());
    if (!swept)
      context.warn(fmt::format("{}: unused segments remain: {}", set, swept.error().message));
  }
  return {};
}

}  // namespace

void add_backup_command(Command app, Context& context) {
  auto backup = std::make_shared<BackupOptions>();
  Command command = add_command(app, context, "backup",
                                "Back up running broker sets, incrementally after the first run",
                                "  gantry backup /backups/mq\n"
                                "  gantry backup s3://backups/mq --broker broker-a\n"
                                "  gantry backup s3://backups/mq --keep 7\n",
                                [&context, backup] { return run_backup(context, *backup); });
  command.add_option("place", backup->place, "A directory, or s3://BUCKET/PREFIX").required();
  add_broker_filter(command, backup->sets);
  command
      .add_option("--from", backup->member, "Member to copy from (default: an up-to-date follower)")
      .type_name("ADDR");
  command.add_flag("--accept-damage", backup->accepts_damage,
                   "Back up a set even if it has corrupt records or segments");
  command.add_option("--name", backup->name, "Make a separate backup with this name")
      .type_name("NAME");
  command
      .add_option("--keep", backup->keep,
                  "Make a separate backup, then delete all but this cluster's newest N")
      .between(1, 1000)
      .type_name("N");
  command.add_option("--sets", backup->required, "Back up exactly these broker sets, or fail")
      .type_name("NAME");
  command.add_flag("--list", backup->lists, "List the named backups instead");

  command.add_flag("--verify", backup->verifies,
                   "Read and verify the existing backups instead, or that of --name");
  command.add_flag("--local-only", backup->is_local_only,
                   "Leave out the segments of tiered storage, and only refer to them");
  command
      .add_option("--tier-place", backup->tier_place,
                  "With --verify, the tierPlace that a backup refers to")
      .type_name("PLACE");
}

}  // namespace gantry::cli

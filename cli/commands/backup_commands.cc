// SPDX-License-Identifier: Apache-2.0
// gantry backup and gantry restore.
#include <fmt/core.h>

#include <map>
#include <span>

#include "backup/back_up.h"
#include "backup/restore.h"
#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/context.h"
#include "cli/common/json_output.h"
#include "cli/common/progress.h"
#include "cli/common/text.h"
#include "cli/common/wait.h"
#include "errors/cause.h"
#include "net/connection.h"

namespace gantry::cli {
namespace {

constexpr std::chrono::milliseconds kLookPause{100};
constexpr int kLooks = 20;

struct BackupOptions {
  std::string place, member;
  BrokerFilter sets;
  bool accepts_damage = false;
};

struct RestoreOptions {
  std::string place, set, store, raft_address;
};

backup::Pause pause_of(const Context& context) {
  return [stop = context.env.stop](std::chrono::milliseconds time) {
    sleep_until(stop, std::chrono::steady_clock::now() + time);
    return !stop.stop_requested();
  };
}

std::string bytes_text(std::int64_t bytes) { return format_bytes(static_cast<double>(bytes)); }

backup::OnProgress shown_by(Progress& progress, const Context& context, const std::string& set) {
  return [&progress, &context, set](std::int64_t done, std::int64_t all) {
    if (progress.due())
      progress.update(fmt::format("{}: {} of {}", set, bytes_text(done), bytes_text(all)));
    return !context.env.stop.stop_requested();
  };
}

// A follower that has all that the leader has committed by now; or else the leader.
Result<std::string> choose_member(Context& context, const std::vector<BrokerNode>& members) {
  const auto extent_of = [&](const BrokerNode& member) {
    return backup::Source(context.connections(), member.address, pause_of(context)).extent();
  };
  const BrokerNode& leader = members.front();
  if (!leader.master())
    return make_error(ErrorCode::kUnavailable, Cause::kNoLeader,
                      "it has no leader; use --from to back up one member's store");
  const auto wanted = extent_of(leader);
  if (!wanted) return std::unexpected(wanted.error());
  for (const BrokerNode& follower : std::span(members).subspan(1)) {
    for (int look = 0; look < kLooks; ++look) {
      const auto has = extent_of(follower);
      if (has && has->end >= wanted->end) return follower.address;
      if (!has || !pause_of(context)(kLookPause)) break;
    }
  }
  return leader.address;
}

Result<void> back_up_set(Context& context, const BackupOptions& options, const std::string& set,
                         const std::vector<BrokerNode>& members) {
  const auto archive =
      backup::open_archive(options.place, set, context.env.variable, pause_of(context));
  if (!archive) return std::unexpected(archive.error());
  const auto member = options.member.empty() ? choose_member(context, members) : options.member;
  if (!member) return std::unexpected(member.error());
  backup::Source source(context.connections(), *member, pause_of(context));
  Progress progress(context.env);
  const auto done = backup::back_up(
      source, **archive,
      {set, context.env.clock.wall_ms(), options.accepts_damage, shown_by(progress, context, set)});
  progress.clear();
  if (!done) return std::unexpected(done.error());
  for (const std::string& warning : done->warnings) context.warn(warning);
  const std::int64_t bytes = done->manifest.log_bytes();
  context.env.out << (context.options.json
                          ? to_line({{"broker", set},
                                     {"from", *member},
                                     {"bytes", bytes},
                                     {"copiedBytes", done->copied_bytes}})
                          : fmt::format(
                                "{}: the backup has {}, of which {} were copied now from {}.", set,
                                bytes_text(bytes), bytes_text(done->copied_bytes), *member))
                  << '\n';
  return {};
}

Outcome run_backup(Context& context, const BackupOptions& options) {
  const auto& [cluster, name] = options.sets;
  std::map<std::string, std::vector<BrokerNode>> sets;
  if (!options.member.empty()) {
    if (name.empty()) return bad_usage("--from needs --broker, the name of the member's set");
    sets[name];
  } else {
    const auto nodes = context.brokers();
    if (!nodes) return std::unexpected(nodes.error());
    for (const BrokerNode& node : *nodes) {
      if ((cluster.empty() || node.cluster == cluster) && (name.empty() || node.name == name))
        sets[node.name].push_back(node);
    }
  }
  if (sets.empty())
    return fail(ExitCode::kNotFound, Cause::kNoBroker,
                "no such broker set is registered with the NameServer",
                "List the brokers with: gantry cluster");
  Outcome outcome;
  for (const auto& [set, members] : sets) {
    const auto done = back_up_set(context, options, set, members);
    if (done) continue;
    if (!outcome) context.warn(outcome.error().text());
    outcome = fail(exit_code_of(done.error().code), cause_of(done.error()),
                   fmt::format("{}: {}", set, done.error().message),
                   done.error().code == ErrorCode::kConflict
                       ? "Choose another location for this cluster's backup."
                       : "");
  }
  return outcome;
}

Outcome run_restore(Context& context, const RestoreOptions& options) {
  if (const auto valid = net::parse_host_port(options.raft_address);
      !valid && !options.raft_address.empty()) {
    return bad_usage("--raft-address: " + valid.error().message);
  }
  const auto archive =
      backup::open_archive(options.place, options.set, context.env.variable, pause_of(context));
  if (!archive) return bad_usage(archive.error().message);
  Progress progress(context.env);
  const auto done = backup::restore(
      **archive, {options.store, options.raft_address, shown_by(progress, context, options.set)});
  progress.clear();
  if (!done)
    return fail(exit_code_of(done.error().code), cause_of(done.error()), done.error().message);
  if (done->is_damaged)
    context.warn(
        "the log has corrupt records: they are lost, and no member can join until retention has "
        "deleted them");
  context.env.out << (context.options.json
                          ? to_line({{"broker", options.set},
                                     {"bytes", done->log_bytes()},
                                     {"madeMs", done->made_ms}})
                          : fmt::format(
                                "Restored {} as of {}. Start one broker with brokerName={} and "
                                "storePathRootDir={}; further members join it with empty stores.",
                                bytes_text(done->log_bytes()), format_time(done->made_ms),
                                options.set, options.store))
                  << '\n';
  return {};
}

}  // namespace

void add_backup_commands(Command app, Context& context) {
  const std::string place = "A directory, or s3://BUCKET/PREFIX";
  auto backup = std::make_shared<BackupOptions>();
  Command command = add_command(app, context, "backup",
                                "Back up running broker sets, incrementally after the first run",
                                "  gantry backup /backups/mq\n"
                                "  gantry backup s3://backups/mq --broker broker-a\n",
                                [&context, backup] { return run_backup(context, *backup); });
  command.add_option("place", backup->place, place).required();
  add_broker_filter(command, backup->sets);
  command
      .add_option("--from", backup->member, "Member to copy from (default: an up-to-date follower)")
      .type_name("ADDR");
  command.add_flag("--accept-damage", backup->accepts_damage,
                   "Back up a log even if it has corrupt records");

  auto restore = std::make_shared<RestoreOptions>();
  command =
      add_command(app, context, "restore", "Restore a backup into the store of a new broker set",
                  "  gantry restore /backups/mq --broker broker-a --to /var/lib/gantry/store\n",
                  [&context, restore] { return run_restore(context, *restore); });
  command.add_option("place", restore->place, place).required();
  command.add_option("--broker", restore->set, "Name of the broker set")
      .required()
      .type_name("NAME");
  command.add_option("--to", restore->store, "Directory of the new store; must be empty")
      .required()
      .type_name("DIR");
  command
      .add_option("--raft-address", restore->raft_address,
                  "Raft address that other members will use; required in Kubernetes")
      .type_name("HOST:PORT");
}

}  // namespace gantry::cli

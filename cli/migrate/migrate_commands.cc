// SPDX-License-Identifier: Apache-2.0
// gantry migrate: moves a running RocketMQ cluster to Gantry sets that have joined it.
#include <fmt/format.h>

#include <memory>

#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/text.h"
#include "cli/migrate/arrivals.h"
#include "cli/migrate/holdings.h"
#include "cli/migrate/recorded_sets.h"
#include "cli/migrate/steps.h"

namespace gantry::cli {
namespace {

Result<void> report_step(const Migration& migration, std::string_view next) {
  if (migration.context.options.json) {
    print_json(migration.context, {{"next", next}});
  } else {
    migration.context.env.out << "Done. Next: " << printable(next) << '\n';
  }
  return {};
}

// Fails if a source holds anything. The result changes when a message arrives or a source leaves.
Result<std::map<std::string, std::int64_t>> check_drained(Migration& migration) {
  GANTRY_TRY(migration.require_sources());
  GANTRY_TRY(require_no_missing_source(migration));
  if (migration.targets.empty())
    return migration_refused("the cluster would be left without brokers");
  for (const MigrationSet& target : migration.targets) {
    for (const auto& [name, topic] : target.topics) {
      if (is_held(topic))
        return migration_refused("the switch of topic " + name + " is not complete");
    }
  }
  std::map<std::string, std::int64_t> stored;
  for (const MigrationSet& source : migration.sources) {
    const auto holdings = GANTRY_TRY(find_holdings(migration, source));
    for (const Holding& one : holdings.items) {
      if (one.is_ignored(migration.options.ignored)) continue;
      const std::string remedy = one.remedy(migration.options.is_back);
      return migration_refused(
          fmt::format("{} is not drained: {}{}; `gantry migrate status` shows all", source.name,
                      one.text(), remedy.empty() ? "" : " (" + remedy + ")"));
    }
    stored[source.name] = holdings.stored;
  }
  return stored;
}

Result<void> retire_sources(Migration& migration) {
  GANTRY_TRY(require_arrivals(migration, moved_topics(migration), {}));
  const auto before = GANTRY_TRY(check_drained(migration));
  GANTRY_TRY(migration.settle("to confirm that no more messages arrive"));
  auto later = GANTRY_TRY(Migration::read(migration.context, migration.options));
  const auto after = GANTRY_TRY(check_drained(later));
  if (before != after)
    return migration_refused(
        "messages still arrive at the drained brokers, or one of them is down");
  GANTRY_TRY(require_arrivals(later, moved_topics(later), {}));
  std::string names;
  for (const MigrationSet& source : later.sources) {
    GANTRY_TRY(later.set_retired(source, true));
    forget_set(later, source);
    names += ' ' + source.name;
  }
  return report_step(migration, "stop the drained brokers:" + names);
}

// Users and settings are names of --ignore only in the steps that copy.
Result<void> check_ignored_names(const Migration& migration, bool copies) {
  const IgnoredNames& ignored = migration.options.ignored;
  if (ignored.values.empty()) return {};
  const auto users = GANTRY_TRY(copies ? user_names(migration) : client::Names());
  const auto is_known = [&](const MigrationSet& set, NameKind subject, const std::string& name) {
    switch (subject) {
      case NameKind::kHolding:
        return std::ranges::count(Holding::kKindNames, name) > 0;
      case NameKind::kTopic:
        return set.topics.contains(name) || set.group_topics.contains(name);
      case NameKind::kGroup:
        return set.groups.groups.contains(name);
      case NameKind::kUser:
        return users.contains(name);
      case NameKind::kSetting:
        return set.settings.has(name);
    }
    return false;
  };
  const auto exists = [&](NameKind subject, const std::string& name) {
    const auto has_it = [&](const MigrationSet& set) { return is_known(set, subject, name); };
    return std::ranges::any_of(migration.sources, has_it) ||
           std::ranges::any_of(migration.targets, has_it);
  };
  GANTRY_TRY(ignored.check_unambiguous(exists));
  for (const std::string& value : ignored.unknown(exists))
    migration.context.warn(fmt::format("--ignore {} names nothing that this step knows", value));
  return {};
}

Result<void> copy_step(Migration& migration) {
  GANTRY_TRY(migration.require_sources());
  GANTRY_TRY(check_copy(migration));
  GANTRY_TRY(copy_metadata(migration));
  BroadcastGroups groups = find_broadcast_groups(migration);
  groups.online.merge(groups.stopped);
  if (!groups.online.empty()) {
    migration.context.warn(
        fmt::format("a broadcasting consumer misses messages if it is stopped during the switch; "
                    "these groups broadcast, or may: {}",
                    fmt::join(groups.online, ", ")));
  }
  return report_step(migration, "gantry migrate switch");
}

Result<void> switch_step(Migration& migration) {
  GANTRY_TRY(switch_writes(migration));
  return report_step(migration, migration.options.is_back ? "gantry migrate status --back"
                                                          : "gantry migrate status");
}

using MigrationStep = Result<void> (*)(Migration&);

Outcome run_step(Context& context, const MigrationOptions& options, MigrationStep step) {
  if (options.keeps_order && options.allows_reordering)
    return bad_usage("choose either --keep-order or --allow-reordering");
  auto migration = GANTRY_TRY(Migration::read(context, options));
  const bool copies = step != show_migration && step != retire_sources;
  GANTRY_TRY(check_ignored_names(migration, copies));
  // With `copy`, the user confirms that no broker is down.
  if (step == copy_step) migration.record.state = SetRecord::State::kPresent;
  if (copies) record_sets(migration);
  GANTRY_TRY(step(migration));
  if (const std::string remedy = missing_source_remedy(migration); copies && !remedy.empty())
    context.warn("repeat this step after you " + remedy);
  return {};
}

}  // namespace

void add_migrate_commands(Command app, Context& context) {
  Command family =
      add_family(app, "migrate", "Move a running RocketMQ cluster to Gantry without downtime");
  auto options = std::make_shared<MigrationOptions>();
  const auto add = [&](const std::string& name, const std::string& what, const std::string& flags,
                       MigrationStep step) {
    Command command =
        add_command(family, context, name, what,
                    fmt::format("  gantry migrate {0}\n  gantry migrate {0} {1}\n", name, flags),
                    [&context, options, name, step] {
                      options->is_back |= name == "back";
                      return run_step(context, *options, step);
                    });
    command
        .add_option("--cluster", options->cluster, "The cluster, if the NameServers know several")
        .not_empty()
        .type_name("NAME");
    command
        .add_option("--ignore", options->ignored.values,
                    "Leave out a topic, group, user, setting or kind of the status, such as orders "
                    "or group:orders (repeatable)")
        .one_each_time()
        .not_empty()
        .type_name("NAME");
    return command;
  };
  Command status = add("status", "Show what the old brokers still hold, and the next step",
                       "--json", show_migration);
  Command copy =
      add("copy", "Copy users, groups and topics to the Gantry sets; sends stay where they are",
          "--acl-file conf/plain_acl.yml", copy_step);
  Command forth =
      add("switch", "Send new messages to the Gantry sets, and make the old topics read-only",
          "--keep-order --ordered payments", switch_step);
  Command back =
      add("back", "Send new messages to the RocketMQ brokers again", "--keep-order", switch_step);
  Command finish =
      add("finish", "Verify that the old brokers are drained, and make them read-only as a whole",
          "--ignore dead-letters", retire_sources);
  for (Command command : {status, finish})
    command.add_flag("--back", options->is_back, "For the Gantry sets, after gantry migrate back");
  for (Command command : {copy, forth}) {
    command
        .add_option("--acl-file", options->acl_file, "The plain_acl.yml of brokers with aclEnable")
        .type_name("FILE");
  }
  for (Command command : {copy, forth, back}) {
    command.add_flag("--copy-users", options->copies_users,
                     "After the first copy, also create missing users and rules");
  }
  for (Command command : {forth, back, finish}) {
    command.add_duration("--settle", options->settle,
                         "Time within which all clients refresh routes and rebalance",
                         {.min = std::chrono::seconds(1), .max = std::chrono::hours(1)});
  }
  for (Command command : {forth, back}) {
    command.add_flag("--keep-order", options->keeps_order,
                     "Pause the sends of ordered topics, and deliver their old messages first");
    command.add_flag("--allow-reordering", options->allows_reordering,
                     "Move ordered topics like all others");
    command
        .add_option("--ordered", options->ordered,
                    "An ordered topic that is not detected (repeatable)")
        .one_each_time()
        .type_name("TOPIC");
    command
        .add_option("--unordered", options->unordered,
                    "A topic whose order does not matter (repeatable)")
        .one_each_time()
        .type_name("TOPIC");
    command.add_duration("--wait", options->wait, "Time to wait for ordered topics to drain",
                         {.max = std::chrono::days(7)});
  }
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
// gantry tier status, check, drop and skip-corrupt.
#include <fmt/format.h>

#include "cli/commands/commands.h"
#include "cli/common/bucket_pause.h"
#include "cli/common/command_line.h"
#include "cli/common/confirm.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "cli/common/wait.h"
#include "cli/tier/tier_check.h"

namespace gantry::cli {
namespace {

struct TierOptions {
  BrokerFilter sets;
  std::string place, upload;
  bool reads = false, accepts_loss = false;
};

std::string tier_size(std::int64_t bytes) { return format_bytes(static_cast<double>(bytes)); }

std::vector<std::string> tier_notes(const protocol::TierStatus& status) {
  std::vector<std::string> notes;
  if (status.recovery_age_ms >= 0) {
    const std::string age =
        status.recovery_point_ms == 0
            ? "there is no recovery point"
            : fmt::format("the newest recovery point is {} s old", status.recovery_age_ms / 1000);
    notes.push_back(age + (status.recovery_overdue ? ", and the next one is overdue" : ""));
  }
  if (status.staged_count > 0)
    notes.push_back(
        fmt::format("{} restored segments are not in the bucket yet", status.staged_count));
  if (!status.ownership.empty()) notes.push_back(status.ownership);
  for (const protocol::StrandedPoint& point : status.stranded_points) {
    notes.push_back(fmt::format(
        "the recovery point of {} has messages that this set lacks, and is kept. `gantry restore "
        "--tier --lineage {} --at {}` restores it; to delete it, remove {}/recovery/{}",
        format_time(point.made_ms), point.lineage, point.made_ms, point.lineage, point.manifest));
  }
  if (status.repairs > 0)
    notes.push_back(
        fmt::format("repairs of corrupt data on the leader's disk: {}", status.repairs));
  return notes;
}

Outcome show_tier_status(Context& context, const TierOptions& options) {
  const auto leaders = GANTRY_TRY(context.masters(options.sets));
  Table table({{"BROKER"},
               {"STATE"},
               {"LOCAL", Align::kRight},
               {"PENDING", Align::kRight},
               {"OFFLOADED", Align::kRight},
               {"SEGMENTS", Align::kRight},
               {"OLDEST"},
               {"RECOVERY POINT"}});
  Json sets = Json::array();
  std::string notes, errors;
  for (const BrokerNode& leader : leaders) {
    const auto s = GANTRY_TRY(context.broker(leader.address).tier_status());
    const std::string state = !s.enabled ? "off" : s.error.empty() ? "ok" : "failing";
    Json stranded = Json::array();
    for (const auto& [lineage, manifest, made_ms] : s.stranded_points)
      stranded.push_back({{"lineage", lineage}, {"manifest", manifest}, {"madeMs", made_ms}});
    sets.push_back({{"broker", leader.name},
                    {"state", state},
                    {"error", s.error},
                    {"repairs", s.repairs},
                    {"place", s.place},
                    {"lineage", s.lineage},
                    {"localBytes", s.local_bytes},
                    {"pendingBytes", s.pending_bytes},
                    {"offloadedEnd", s.offloaded_end},
                    {"storedBytes", s.stored_bytes},
                    {"segments", s.segment_count},
                    {"garbage", s.garbage_count},
                    {"oldestMs", s.oldest_ms},
                    {"recoveryPointMs", s.recovery_point_ms},
                    {"recoveryAgeMs", s.recovery_age_ms},
                    {"recoveryOverdue", s.recovery_overdue},
                    {"stagedSegments", s.staged_count},
                    {"strandedPoints", stranded},
                    {"ownership", s.ownership}});
    table.add({leader.name, state, tier_size(s.local_bytes), tier_size(s.pending_bytes),
               tier_size(s.stored_bytes), std::to_string(s.segment_count), format_time(s.oldest_ms),
               format_time(s.recovery_point_ms)});
    for (const std::string& note : tier_notes(s))
      notes += printable(leader.name + ": " + note) + ".\n";
    if (!s.error.empty()) errors += '\n' + printable(leader.name + ": " + s.error) + '\n';
  }
  if (context.options.json) {
    print_json(context, {{"brokerSets", sets}});
  } else {
    context.env.out << table.text() << (notes.empty() ? "" : "\n") << notes << errors;
  }
  return {};
}

void print_tier_check(Context& context, const std::string& set, const TierCheck& check) {
  if (context.options.json) {
    Json damaged = Json::array(), orphans = Json::array();
    for (const auto& [upload, why] : check.damaged)
      damaged.push_back({{"segment", upload}, {"error", why}});
    for (const bucket::Object& object : check.orphans) orphans.push_back(object.name);
    context.env.out << to_line({{"broker", set},
                                {"segments", check.segments},
                                {"messagesRead", check.messages},
                                {"damaged", damaged},
                                {"orphans", orphans},
                                {"otherLineages", check.other_lineages}})
                    << '\n';
    return;
  }
  context.env.out << fmt::format("{}: {} segments, {} damaged, {} unknown objects.\n",
                                 printable(set), check.segments, check.damaged.size(),
                                 check.orphans.size());
  for (const auto& [upload, why] : check.damaged) {
    context.env.out << printable(fmt::format("  damaged: {}: {}", upload, why)) << '\n';
  }
  for (const bucket::Object& object : check.orphans) {
    context.env.out << "  unknown: " << printable(object.name) << '\n';
  }
  for (const auto& [lineage, bytes] : check.other_lineages) {
    context.env.out << fmt::format("  {} belong to the lineage {}. Another set may use them.\n",
                                   tier_size(bytes), printable(lineage));
  }
}

Outcome run_tier_check(Context& context, const TierOptions& options) {
  const auto leaders = GANTRY_TRY(context.masters(options.sets));
  std::size_t damaged = 0;
  for (const BrokerNode& leader : leaders) {
    client::Broker broker = context.broker(leader.address);
    const auto status = GANTRY_TRY(broker.tier_status());
    if (!status.enabled) {
      context.warn(leader.name + " has no tiered storage");
      continue;
    }
    if (options.place.empty() && status.place.empty())
      return bad_usage(leader.address + " has no tierPlace: set it, or give --place");
    const auto bucket =
        bucket::open_bucket(options.place.empty() ? status.place : options.place, leader.name,
                            {.variables = context.env.variable, .pause = pause_of(context)});
    if (!bucket) return bad_usage(bucket.error().message);
    const auto check = check_tier(broker, **bucket, options.reads);
    if (!check) return fail(ExitCode::kFailed, Cause::kBucketFails, check.error().message);
    print_tier_check(context, leader.name, *check);
    damaged += check->damaged.size();
  }
  if (damaged == 0) return {};
  return fail(ExitCode::kFailed, Cause::kDamagedSegment,
              fmt::format("damaged segments: {}", damaged));
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): it misses the destructor of std::expected

Outcome run_tier_drop(Context& context, const TierOptions& options) {
  if (!options.accepts_loss || options.sets.broker.empty()) {
    return bad_usage("dropping a segment loses its messages, and needs --broker and --accept-loss");
  }
  const auto leaders = GANTRY_TRY(context.masters(options.sets));
  GANTRY_TRY(context.broker(leaders.front().address).drop_segment(options.upload));
  context.env.out << (context.options.json
                          ? to_line({{"segment", options.upload}, {"dropped", true}})
                          : "The segment is dropped.")
                  << '\n';
  return {};
}

Outcome run_skip_corrupt(Context& context, const TierOptions& options) {
  if (!options.accepts_loss || options.sets.broker.empty()) {
    return bad_usage(
        "skipping corrupt records loses their messages, and needs --broker and --accept-loss");
  }
  const auto leaders = GANTRY_TRY(context.masters(options.sets));
  GANTRY_TRY(context.broker(leaders.front().address).skip_corrupt());
  context.env.out << (context.options.json
                          ? to_line({{"broker", options.sets.broker}, {"skipped", true}})
                          : "Uploads, consumers and timers skip the records of which no member has "
                            "a copy. The leader's log lists their ranges.")
                  << '\n';
  return {};
}

}  // namespace

void add_tier_commands(Command app, Context& context) {
  Command family = add_family(app, "tier", "Inspect and repair tiered storage");
  auto options = std::make_shared<TierOptions>();
  Command command =
      add_command(family, context, "status", "Show how much each broker set has offloaded",
                  "  gantry tier status\n",
                  [&context, options] { return show_tier_status(context, *options); });
  add_broker_filter(command, options->sets);

  command = add_command(family, context, "check", "Compare the catalog of segments with the bucket",
                        "  gantry tier check\n"
                        "  gantry tier check --read --broker broker-a\n",
                        [&context, options] { return run_tier_check(context, *options); });
  add_broker_filter(command, options->sets);
  command
      .add_option("--place", options->place, "Where the bucket is from here (default: tierPlace)")
      .type_name("PLACE");
  command.add_flag("--read", options->reads, "Also download and verify every segment");

  command = add_command(family, context, "drop", "Give up the messages of a damaged segment",
                        "  gantry tier drop SEGMENT --broker broker-a --accept-loss\n",
                        [&context, options] { return run_tier_drop(context, *options); });
  command.add_option("segment", options->upload, "As `gantry tier check` names it")
      .required()
      .type_name("SEGMENT");
  add_broker_filter(command, options->sets);
  command.add_flag("--accept-loss", options->accepts_loss,
                   "Confirm that consumers will skip its messages");

  command = add_command(family, context, "skip-corrupt",
                        "Give up corrupt log records of which no member has a copy",
                        "  gantry tier skip-corrupt --broker broker-a --accept-loss\n",
                        [&context, options] { return run_skip_corrupt(context, *options); });
  add_broker_filter(command, options->sets);
  command.add_flag("--accept-loss", options->accepts_loss, "Confirm that their messages are lost");
}

}  // namespace gantry::cli

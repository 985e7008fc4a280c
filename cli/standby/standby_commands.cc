// SPDX-License-Identifier: Apache-2.0
// gantry standby: shows and changes the roles of two sites.
#include <fmt/core.h>
#include <fmt/ranges.h>

#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/confirm.h"
#include "cli/common/json_output.h"
#include "cli/common/text.h"
#include "cli/common/wait.h"
#include "cli/standby/role_change.h"
#include "cli/standby/standby_status.h"
#include "cli/standby/surplus_export.h"

namespace gantry::cli {
namespace {

using client::SiteAction;

struct StandbyOptions {
  BrokerFilter filter;
  std::string to, file;
  std::chrono::milliseconds wait = std::chrono::minutes(2);
  bool yes = false, accept_loss = false, drill = false, give_up_missing = false;
  SurplusOptions surplus;
};

class StandbyCommand {
 public:
  StandbyCommand(Context& context, StandbyOptions options)
      : context_(context), options_(std::move(options)) {}

  Outcome status() { return show_standby_status(context_, options_.filter); }

  Outcome switch_roles() {
    GANTRY_TRY(look_up_site());
    if (options_.to.empty()) GANTRY_TRY(choose_target());
    RoleChange change = change_for(SiteAction::kSwitch);
    GANTRY_TRY(change.check());
    if (!change.is_done()) {
      GANTRY_TRY(confirm(
          context_, options_.yes,
          fmt::format("Make site {} the primary? Clients pause for a moment.", options_.to)));
    }
    result_["primarySite"] = options_.to;
    return report(finish(change, fmt::format("Site {} is the primary", options_.to)));
  }

  Outcome promote() {
    if (options_.drill && options_.accept_loss)
      return bad_usage("--drill loses nothing, so it excludes --accept-loss");
    GANTRY_TRY(look_up_only_site());
    RoleChange change = change_for(options_.drill ? SiteAction::kDrill : SiteAction::kPromote);
    GANTRY_TRY(change.check());
    if (options_.drill)
      return report(finish(change, fmt::format("Site {} is a drill", site_.name)));
    describe_loss(change.progress());
    if (options_.accept_loss || change.is_done())
      return report(finish(change, fmt::format("Site {} is the primary", site_.name)));
    result_["sets"] = change.sets_json();
    return report(fail(ExitCode::kUsage, Cause::kNotConfirmed, "nothing was changed",
                       "Stop the former primary if you can, then repeat this with --accept-loss."));
  }

  Outcome rejoin() {
    GANTRY_TRY(look_up_only_site());
    if (!options_.file.empty()) GANTRY_TRY(create_file());
    RoleChange change = change_for(SiteAction::kRejoin);
    GANTRY_TRY(change.check());
    const Outcome outcome =
        finish(change, fmt::format("Site {} has no fenced members", site_.name));
    if (!outcome) return report(outcome);
    if (options_.file.empty()) {
      say("Get the messages that only this site had with: gantry standby surplus FILE");
      return report({});
    }
    GANTRY_TRY(look_up_only_site());  // the members now list their new files
    const auto saved = export_surplus(context_, sets(), options_.surplus, file_);
    if (!saved) return report(std::unexpected(saved.error()));
    result_["surplus"] = *saved;
    return report({});
  }

  Outcome surplus() {
    if (options_.surplus.fork >= 0 && options_.filter.broker.empty())
      return bad_usage("--fork needs --broker, because each broker set has its own positions");
    GANTRY_TRY(look_up_only_site());
    GANTRY_TRY(require_saved_surplus());
    GANTRY_TRY(create_file());
    result_ = GANTRY_TRY(export_surplus(context_, sets(), options_.surplus, file_));
    return report({});
  }

 private:
  std::vector<client::SiteSet> sets() const { return selected_sets(site_, options_.filter); }

  Outcome look_up_site() {
    site_ = GANTRY_TRY(find_site(context_, options_.filter));
    if (!site_.sets.empty()) return {};
    return fail(ExitCode::kNotFound, Cause::kNoBroker,
                fmt::format("no running broker at {} has a siteName", context_.options.namesrv),
                "Check --namesrv, and the brokers' siteName and sitePeer.");
  }

  Outcome look_up_only_site() {
    GANTRY_TRY(look_up_site());
    if (site_.other_name.empty()) return {};
    return bad_usage(
        fmt::format("the NameServers belong to two sites, {} and {}", site_.name, site_.other_name),
        "This command acts on one site: give --namesrv only that site's NameServers.");
  }

  Outcome choose_target() {
    Result<std::string> target;
    wait_until(context_.env.stop, options_.wait, kSitePollPeriod, [&] {
      auto listed =
          client::site_sets(context_.connections(), site_.name_servers, options_.filter.cluster);
      if (listed && listed->size() >= site_.sets.size()) site_.sets = *std::move(listed);
      target = client::default_switch_target(sets());
      return target || target.error().code != ErrorCode::kBusy;
    });
    if (!target) return fail(ExitCode::kFailed, Cause::kSiteChangeRefused, target.error().message);
    options_.to = *target;
    return {};
  }

  RoleChange change_for(SiteAction action) const {
    client::SiteChange::Options change{.action = action,
                                       .to = options_.to,
                                       .accepts_loss = options_.accept_loss,
                                       .gives_up_missing = options_.give_up_missing,
                                       .cluster = options_.filter.cluster,
                                       .only_set = options_.filter.broker};
    for (const client::SiteSet& set : site_.sets) change.expected_sets.insert(set.name);
    return {context_, site_, change, options_.wait};
  }

  void describe_loss(const client::SiteProgress& progress) {
    Json losses = Json::array();
    for (const auto& [set, state, detail, front] : progress.sets) {
      if (state != client::SetProgress::State::kReady || !front) continue;
      losses.push_back({{"set", set},
                        {"asOfMs", front->as_of_ms},
                        {"lagBytes", front->lag_bytes},
                        {"problem", front->problem},
                        {"groupsToReset", front->groups_to_reset}});
      // In an unfinished switch, this site already counts as the primary.
      const std::string writer =
          front->primary_site == front->site ? "the other site" : "site " + front->primary_site;
      say(fmt::format("{} loses what {} stored after {}: {}.", set, writer,
                      front->as_of_ms > 0 ? format_time(front->as_of_ms) : "the link failed",
                      front->lag_bytes > 0
                          ? fmt::format("at least {} bytes", format_count(front->lag_bytes))
                          : "the amount is unknown"));
      if (cause_in(front->problem) == Cause::kDamagedLog) say("  Also, " + front->problem);
      describe_later_point(set, *front, losses.back());
      for (const protocol::SiteDifference& difference : front->differences) {
        losses.back()["differences"].push_back(difference.text);
        say("  This site is not ready: " + difference.text + '.');
      }
      if (front->groups_to_reset.empty()) continue;
      say(fmt::format("  Reset these groups, which may keep their own offsets: {}",
                      fmt::join(front->groups_to_reset, ", ")));
    }
    const auto lost_sets = client::unpaired_sets(site_.sets).only_there;
    for (const std::string& set : lost_sets)
      say(set + " loses everything, because only the other site ran it.");
    if (!losses.empty()) {
      if (site_.sets.front().speaker().peer_sets.empty())
        say("The other site's broker sets are unknown. Any that this site lacks are lost.");
      say("Consumed messages may be delivered again. Jobs with their own checkpoints need a "
          "reset.");
      say("If the other site returns, `gantry standby rejoin` saves the lost messages.");
    }
    result_["loss"] = losses;
    result_["lostSets"] = lost_sets;
  }

  void describe_later_point(const std::string& set, const protocol::SiteMember& front, Json& loss) {
    if (!front.later_point) return;
    const auto& [lineage, made_ms, bytes] = *front.later_point;
    loss["recoveryPoint"] = {{"lineage", lineage}, {"madeMs", made_ms}, {"bytes", bytes}};
    say(fmt::format(
        "  The bucket has a recovery point of {} with {} bytes that this site lacks. It "
        "is kept, and this restores it: gantry restore PLACE --tier --broker {} "
        "--lineage {} --to DIR",
        format_time(made_ms), format_count(bytes), set, lineage));
  }

  Outcome require_saved_surplus() const {
    bool has_files = false;
    for (const client::SiteSet& set : sets()) {
      for (const protocol::SiteMember& member : set.members) {
        has_files = has_files || !member.surplus_files.empty();
        if (member.state != protocol::SiteState::kFenced &&
            member.state != protocol::SiteState::kRejoining)
          continue;
        return fail(ExitCode::kFailed, Cause::kFenced, set.name + " has not saved its surplus yet",
                    "Run: gantry standby rejoin --save FILE");
      }
    }
    if (has_files) return {};
    return fail(ExitCode::kNotFound, Cause::kNoMessage,
                fmt::format("no member at site {} has saved a surplus", site_.name),
                "Use the NameServers of the site that has rejoined.");
  }

  Outcome create_file() {
    const auto created = file_.create(options_.file);
    return created ? Outcome() : fail(created.error(), "Nothing was changed. Choose another file.");
  }

  Outcome finish(RoleChange& change, const std::string& success) {
    Outcome outcome = change.finish();
    result_["sets"] = change.sets_json();
    const std::string& set = options_.filter.broker;
    if (outcome) say(fmt::format("{}{}{}.", success, set.empty() ? "" : " of ", set));
    return outcome;
  }

  void say(const std::string& line) {
    if (!context_.options.json) context_.env.out << printable(line) << '\n' << std::flush;
  }

  Outcome report(Outcome outcome) {
    if (context_.options.json) print_json(context_, result_);
    return outcome;
  }

  Context& context_;
  StandbyOptions options_;
  Site site_;
  PrivateFile file_;
  Json result_ = Json::object();
};

}  // namespace

void add_standby_commands(Command app, Context& context) {
  const Command family = add_family(app, "standby", "Show and change the roles of two sites");
  auto options = std::make_shared<StandbyOptions>();
  const auto add = [&](const char* name, Outcome (StandbyCommand::*run)(), const char* what,
                       const char* examples) {
    Command command = add_command(family, context, name, what, examples, [&context, options, run] {
      return std::invoke(run, StandbyCommand(context, *options));
    });
    command.add_option("--cluster", options->filter.cluster, "Only brokers of this cluster")
        .not_empty()
        .type_name("NAME");
    command.add_option("--broker", options->filter.broker, "Only this broker set")
        .not_empty()
        .type_name("NAME");
    return command;
  };
  add("status", &StandbyCommand::status, "Show each broker set's role, lag and problems",
      "  gantry standby status\n");

  Command exchange =
      add("switch", &StandbyCommand::switch_roles, "Exchange the roles of the sites without loss",
          "  gantry standby switch\n"
          "  gantry standby switch --to west --yes\n");
  exchange.add_option("--to", options->to, "The new primary (default: the standby)")
      .not_empty()
      .type_name("SITE");
  exchange.add_flag("-y,--yes", options->yes, "Do not ask for confirmation");

  Command promote =
      add("promote", &StandbyCommand::promote, "Make this standby the primary after a disaster",
          "  gantry standby promote\n"
          "  gantry standby promote --accept-loss\n");
  promote.add_flag("--accept-loss", options->accept_loss,
                   "Promote; without it, only show the loss");
  promote.add_flag("--drill", options->drill, "Promote a further standby, unknown to the primary");

  Command rejoin = add("rejoin", &StandbyCommand::rejoin, "Make this former primary the standby",
                       "  gantry standby rejoin --save surplus.jsonl\n");
  rejoin
      .add_option("--save", options->file,
                  "Write the messages that only this site had to a new file")
      .not_empty()
      .type_name("FILE");
  rejoin.add_flag("--accept-loss", options->accept_loss,
                  "Rejoin even if some of them cannot be saved");

  Command surplus = add("surplus", &StandbyCommand::surplus,
                        "Write the messages that a rejoin has saved to a file",
                        "  gantry standby surplus surplus.jsonl\n");
  surplus.add_option("file", options->file, "A new file, for gantry produce --file")
      .required()
      .not_empty()
      .type_name("FILE");
  surplus
      .add_option("--fork", options->surplus.fork, "The fork's log position (default: the newest)")
      .not_negative()
      .type_name("POSITION");
  surplus.add_flag("--all-commits", options->surplus.all_commits,
                   "Include commits of half messages that the primary has");

  for (Command command : {exchange, promote})
    command.add_flag("--give-up-missing", options->give_up_missing,
                     "Continue without the standby's members that do not respond");
  for (Command command : {exchange, promote, rejoin})
    command.add_duration("--wait", options->wait, "How long to wait for the broker sets");
}

}  // namespace gantry::cli

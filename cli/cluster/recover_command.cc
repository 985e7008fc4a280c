// SPDX-License-Identifier: Apache-2.0
// gantry cluster recover: recovers a broker set that has permanently lost voters and cannot elect a
// leader without them.
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <set>

#include "cli/cluster/recovery_plan.h"
#include "cli/commands/commands.h"
#include "cli/common/broker_set.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/own_offsets.h"
#include "cli/common/site.h"
#include "cli/common/table.h"
#include "cli/common/wait.h"
#include "json/fields.h"
#include "json/parse.h"

namespace gantry::cli {
namespace {

constexpr std::chrono::milliseconds kLookAgain{100};

struct RecoverOptions {
  std::string broker;
  std::vector<std::string> http;
  bool accept_loss = false;
};

Result<MemberReport> report_of(Context& context, const std::string& http) {
  const BrokerSet member = BrokerSet::at(context, http);
  auto view = GANTRY_TRY(member.view_of_one());
  if (view.members.empty()) {
    const auto site =
        protocol::SiteMembers::from_json(member.ask_member(http, "/v1/site").value_or(""));
    if (site && !site->members.empty() && site->members.front().is_standby())
      return make_error(
          ErrorCode::kConflict, Cause::kChangeRefused,
          http + " is a standby, which has no Raft group: see `gantry standby status`");
  }
  const auto raft = GANTRY_TRY(member.ask_member(http, "/v1/raft"));
  return parse_report(raft, std::move(view), http);
}

// Collects reports from all reachable members: those that the user names or the NameServer knows,
// and the peers that they are connected to.
std::expected<std::vector<MemberReport>, Failure> gather(Context& context,
                                                         const RecoverOptions& options) {
  std::vector<std::string> to_ask = options.http;
  if (to_ask.empty()) {
    GANTRY_TRY(refuse_at_standby(context, options.broker));
    auto known = BrokerSet::http_addresses(context, options.broker);
    if (!known) {
      Failure failure = known.error();
      failure.hint =
          "If the members are no longer registered with a NameServer, specify the survivors with "
          "--http HOST:PORT (their httpPort).";
      return std::unexpected(std::move(failure));
    }
    to_ask = std::move(*known);
  }
  std::vector<MemberReport> reports;
  std::set<std::string> asked;
  for (std::size_t i = 0; i < to_ask.size(); ++i) {
    const std::string http = to_ask[i];
    if (!asked.insert(http).second) continue;
    auto report = report_of(context, http);
    if (!report) {
      // A member that the user has named must respond.
      if (std::ranges::find(options.http, http) != options.http.end()) return fail(report.error());
      context.warn(fmt::format("{} does not respond: {}", http, report.error().message));
      continue;
    }
    for (const SetMember& member : report->view.members) {
      if (member.connected && !member.http_address.empty()) to_ask.push_back(member.http_address);
    }
    const bool twice =
        std::ranges::find(reports, report->uuid, &MemberReport::uuid) != reports.end();
    if (!twice) reports.push_back(std::move(*report));
  }
  return reports;
}

const char* fate_of(const RecoveryPlan& plan, const RecoveryPlan::Voter& voter) {
  if (voter.member.uuid == plan.chosen) return "continues alone";
  return voter.report ? "removed; empty its store and rejoin it" : "removed; unreachable";
}

std::string table_of(const RecoveryPlan& plan) {
  Table table({{"NUMBER", Align::kRight},
               {"TERM", Align::kRight},
               {"END", Align::kRight},
               {"COMMITTED", Align::kRight},
               {"STATE"},
               {"PLAN"},
               {"ADDRESS"},
               {"UUID"}});
  for (const RecoveryPlan::Voter& voter : plan.voters) {
    std::vector<std::string> row = {std::to_string(voter.member.number)};
    if (const auto& report = voter.report) {
      row.insert(row.end(),
                 {std::to_string(report->last_term), std::to_string(report->end),
                  std::to_string(report->committed), report->recovering ? "recovering" : "sound"});
    } else {
      row.insert(row.end(), {"-", "-", "-", "no response"});
    }
    row.insert(row.end(), {fate_of(plan, voter), voter.member.address, voter.member.uuid});
    table.add(std::move(row));
  }
  return table.text();
}

std::string losses_of(const RecoveryPlan& plan) {
  const MemberReport& chosen = plan.of_chosen();
  std::string text = fmt::format(
      "Data loss: every write that was acknowledged after position {} of term {} and is not in the "
      "surviving member's log.\n",
      chosen.end, chosen.last_term);
  if (chosen.end > chosen.committed) {
    text += fmt::format(
        "Newly committed: {} bytes at the end of its log, which may never have been "
        "acknowledged.\n",
        chosen.end - chosen.committed);
  }
  if (chosen.recovering) {
    text += "That member may itself have lost acknowledged writes (power failure or corruption).\n";
  }
  text +=
      "With tiered storage, the newest recovery point may have more: try `gantry restore --tier` "
      "first.\n";
  if (!plan.learners.empty()) {
    text += fmt::format("Learners are also removed: {}.\n", plan.learners.size());
  }
  return text +
         "A removed member can rejoin only with an empty store, and with the remaining member in "
         "raftInitialMembers.\n" +
         own_offsets_advice(chosen.groups_to_reset);
}

Json plan_json(const RecoveryPlan& plan, bool done) {
  Json json = {{"broker", plan.broker_name},
               {"chosen", plan.chosen},
               {"done", done},
               {"givenUp", plan.given_up()},
               {"groupsToReset", plan.of_chosen().groups_to_reset},
               {"voters", Json::array()}};
  for (const RecoveryPlan::Voter& voter : plan.voters) {
    Json entry = {{"uuid", voter.member.uuid},
                  {"number", voter.member.number},
                  {"address", voter.member.address},
                  {"answers", voter.report.has_value()},
                  {"plan", voter.member.uuid == plan.chosen ? "goes on" : "given up"}};
    if (const auto& report = voter.report) {
      entry["lastTerm"] = report->last_term;
      entry["end"] = report->end;
      entry["committed"] = report->committed;
      entry["recovering"] = report->recovering;
    }
    json["voters"].push_back(std::move(entry));
  }
  return json;
}

Outcome carry_out(Context& context, const RecoveryPlan& plan) {
  const MemberReport& chosen = plan.of_chosen();
  const BrokerSet member = BrokerSet::at(context, chosen.http_address);
  const nlohmann::json body = {
      {"acceptLoss", true}, {"survivors", plan.survivors()}, {"givenUp", plan.given_up()}};
  GANTRY_TRY(member.ask("POST", "/v1/raft/recover", body.dump()));
  std::string last = "it has not reported leadership";
  const bool leads = wait_until(
      context.env.stop, std::chrono::milliseconds(context.options.timeout_ms), kLookAgain, [&] {
        const auto answer = member.ask_member(chosen.http_address, "/v1/leadership");
        if (!answer) last = answer.error().message;
        return answer && flag_at(parse_json(*answer), "/leading").value_or(false);
      });
  if (leads) return {};
  return fail(
      ExitCode::kUnreachable, Cause::kNoLeader,
      fmt::format("{} is recovered, but is not the leader yet: {}", plan.broker_name, last),
      "It will become the leader shortly, even after a restart. See: gantry cluster status");
}

Outcome recover(Context& context, const RecoverOptions& options) {
  const auto reports = GANTRY_TRY(gather(context, options));
  const auto plan = GANTRY_TRY(plan_recovery(reports));
  if (!context.options.json) context.env.out << table_of(plan) << losses_of(plan) << std::flush;
  if (!options.accept_loss) {
    if (context.options.json) print_json(context, plan_json(plan, false));
    return fail(ExitCode::kUsage, Cause::kNotConfirmed,
                "nothing was changed: recovery loses data and cannot be undone",
                "Start every member that you can. If the unreachable members are permanently lost, "
                "add --accept-loss.");
  }
  GANTRY_TRY(carry_out(context, plan));
  if (context.options.json) {
    print_json(context, plan_json(plan, true));
  } else {
    context.env.out << fmt::format(
        "{} continues with member {} alone. Add members with: gantry cluster join HOST:RAFTPORT\n",
        plan.broker_name, plan.chosen);
  }
  return {};
}

}  // namespace

void add_recover_command(Command cluster, Context& context) {
  auto options = std::make_shared<RecoverOptions>();
  Command command = add_command(
      cluster, context, "recover",
      "Recover a broker set that has permanently lost its quorum; a dry run without --accept-loss",
      "  gantry cluster recover --broker broker-a\n"
      "  gantry cluster recover --http 10.0.0.7:5557 --accept-loss\n",
      [&context, options] { return recover(context, *options); });
  command.add_option("--broker", options->broker, "Broker set; required if there are several")
      .type_name("NAME");
  command
      .add_option("--http", options->http,
                  "HTTP address (httpPort) of a surviving member (repeatable)")
      .type_name("HOST:PORT");
  command.add_flag(
      "--accept-loss", options->accept_loss,
      "Perform the recovery, losing any writes that are not in the surviving member's log");
}

}  // namespace gantry::cli

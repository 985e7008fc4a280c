// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "cli/cluster/catch_up.h"
#include "cli/commands/commands.h"
#include "cli/common/broker_set.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/site.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "json/parse.h"

namespace gantry::cli {
namespace {

const char* role_of(const SetMember& member) {
  if (member.leader) return "leader";
  return member.voter ? "voter" : "learner";
}

std::string state_of(const SetMember& member) {
  if (member.leader) return "leads";
  if (!member.connected) return "not connected";
  if (!member.answers) return "silent";
  return member.state.empty() ? "connected" : member.state;
}

std::string lag_of(const SetMember& member) {
  if (member.leader) return "0";
  return member.lag_bytes ? std::to_string(*member.lag_bytes) : "-";
}

Json view_json(const SetState& set) {
  Json json = {{"broker", set.broker_name}, {"term", set.term},
               {"leader", set.leader},      {"waiting", set.waiting},
               {"members", Json::array()},  {"candidates", Json::array()}};
  for (const SetMember& member : set.members) {
    Json entry = {{"uuid", member.uuid},       {"number", member.number},
                  {"role", role_of(member)},   {"state", state_of(member)},
                  {"address", member.address}, {"http", member.http_address}};
    if (member.lag_bytes) entry["lagBytes"] = *member.lag_bytes;
    json["members"].push_back(std::move(entry));
  }
  for (const auto& candidate : set.candidates) {
    json["candidates"].push_back({{"uuid", candidate.uuid}, {"address", candidate.address}});
  }
  return json;
}

Outcome show_members(Context& context, const std::string& broker) {
  warn_at_standby(context, broker);
  const auto set = GANTRY_TRY(BrokerSet::find(context, broker));
  const auto view = GANTRY_TRY(set.view());
  if (context.options.json) {
    print_json(context, view_json(view));
    return {};
  }
  Table table({{"BROKER"},
               {"NUMBER", Align::kRight},
               {"ROLE"},
               {"LAG BYTES", Align::kRight},
               {"STATE"},
               {"ADDRESS"},
               {"UUID"}});
  for (const SetMember& member : view.members) {
    table.add({view.broker_name, std::to_string(member.number), role_of(member), lag_of(member),
               state_of(member), member.address, member.uuid});
  }
  for (const auto& candidate : view.candidates) {
    table.add({view.broker_name, "-", "candidate", "-", "waiting to join", candidate.address,
               candidate.uuid});
  }
  context.env.out << table.text();
  if (!view.waiting.empty()) context.env.out << "waiting: " << view.waiting << '\n';
  return {};
}

// Shows each member's own status, because one member's view is not enough to judge a set.
Outcome show_status(Context& context, const std::string& broker) {
  warn_at_standby(context, broker);
  const auto set = GANTRY_TRY(BrokerSet::find(context, broker));
  const auto view = GANTRY_TRY(set.view());
  Json list = Json::array();
  Table table({{"NUMBER", Align::kRight},
               {"ROLE"},
               {"TERM", Align::kRight},
               {"COMMITTED", Align::kRight},
               {"APPLIED", Align::kRight},
               {"DURABLE", Align::kRight},
               {"LEADER"},
               {"ADDRESS"}});
  bool silent = false;
  for (const SetMember& member : view.members) {
    const std::string number = std::to_string(member.number);
    const auto text =
        member.http_address.empty()
            ? Result<std::string>(make_error(ErrorCode::kUnavailable, "not connected"))
            : set.ask_member(member.http_address, "/v1/raft");
    const Json raft = text ? Json(parse_json(*text)) : Json();
    if (!raft.is_object()) {
      silent = true;
      const std::string why = text ? "its response is malformed" : text.error().message;
      table.add({number, "no response", "", "", "", "", "", member.address});
      list.push_back({{"uuid", member.uuid}, {"number", member.number}, {"error", why}});
      continue;
    }
    const auto show = [&](const char* key) {
      return raft.value(key, Json()).is_null() ? std::string("-") : raft[key].dump();
    };
    const std::string leader = raft.value("leader", "");
    table.add({number, raft.value("role", "-"), show("term"), show("committed"), show("applied"),
               show("durable"), leader.empty() ? "none" : leader.substr(0, 8), member.address});
    Json entry = {{"uuid", member.uuid}, {"number", member.number}};
    entry["raft"] = raft;
    list.push_back(std::move(entry));
  }
  if (context.options.json) {
    print_json(context, {{"broker", view.broker_name}, {"members", list}});
  } else {
    context.env.out << table.text();
  }
  context.env.out << std::flush;
  if (silent)
    return fail(ExitCode::kUnreachable, Cause::kMemberBehind, "some members are unreachable");
  return {};
}

void say(Context& context, const Json& json, const std::string& text) {
  if (context.options.json) {
    print_json(context, json);
  } else {
    context.env.out << text << '\n';
  }
}

Outcome transfer(Context& context, const std::string& broker, const std::string& to) {
  GANTRY_TRY(refuse_at_standby(context, broker));
  const auto set = GANTRY_TRY(BrokerSet::find(context, broker));
  std::string path = "/v1/raft/transfer";
  if (!to.empty()) {
    const auto view = GANTRY_TRY(set.view());
    const auto target = GANTRY_TRY(find_member(view, to));
    path += "?target=" + target.uuid;
  }
  GANTRY_TRY(set.ask("POST", path));
  const auto view = GANTRY_TRY(set.view());
  for (const SetMember& member : view.members) {
    if (!member.leader) continue;
    say(context, {{"leader", member.uuid}, {"number", member.number}, {"address", member.address}},
        fmt::format("{} is led by member {} at {}", view.broker_name, member.number,
                    member.address));
  }
  return {};
}

Outcome join(Context& context, const std::string& broker, const std::string& address,
             bool learner) {
  GANTRY_TRY(refuse_at_standby(context, broker));
  const auto set = GANTRY_TRY(BrokerSet::find(context, broker));
  GANTRY_TRY(set.ask("PUT", "/v1/members", nlohmann::json{{"address", address}}.dump()));
  const auto view = GANTRY_TRY(set.view());
  // A stale entry of an earlier member may have the same address.
  const auto member = std::ranges::find_if(view.members, [&](const SetMember& candidate) {
    return candidate.address == address && candidate.connected;
  });
  if (member == view.members.end()) {
    return fail(
        ExitCode::kUnreachable, Cause::kMemberBehind,
        fmt::format("the new member at {} has become unreachable; it is a learner", address),
        "Start it and run the same command again.");
  }
  if (!learner) GANTRY_TRY(promote_when_caught_up(context, set, *member));
  say(context,
      {{"uuid", member->uuid}, {"number", member->number}, {"role", learner ? "learner" : "voter"}},
      fmt::format("{} at {} is member {} of {}, a {}", member->uuid, address, member->number,
                  view.broker_name, learner ? "learner" : "voter"));
  return {};
}

Outcome remove_member(Context& context, const std::string& broker, const std::string& who) {
  GANTRY_TRY(refuse_at_standby(context, broker));
  const auto set = GANTRY_TRY(BrokerSet::find(context, broker));
  const auto view = GANTRY_TRY(set.view());
  const auto member = GANTRY_TRY(find_member(view, who));
  GANTRY_TRY(set.ask("DELETE", "/v1/members/" + member.uuid));
  say(context, {{"uuid", member.uuid}, {"removed", true}},
      fmt::format("member {} at {} was removed from {}", member.number, member.address,
                  view.broker_name));
  return {};
}

void add_broker_option(Command command, std::string& broker) {
  command.add_option("--broker", broker, "Broker set; required if there are several")
      .type_name("NAME");
}

}  // namespace

void add_members_commands(Command cluster, Context& context) {
  auto broker = std::make_shared<std::string>();
  add_broker_option(add_command(cluster, context, "members", "List the members of a broker set",
                                "  gantry cluster members --broker broker-a\n",
                                [&context, broker] { return show_members(context, *broker); }),
                    *broker);
  add_broker_option(
      add_command(cluster, context, "status", "Show the Raft status of each member of a broker set",
                  "  gantry cluster status --broker broker-a --json | jq '.members[].raft.term'\n",
                  [&context, broker] { return show_status(context, *broker); }),
      *broker);

  auto to = std::make_shared<std::string>();
  Command move =
      add_command(cluster, context, "transfer", "Transfer the leadership of a broker set",
                  "  gantry cluster transfer --broker broker-a\n"
                  "  gantry cluster transfer --broker broker-a --to 2\n",
                  [&context, broker, to] { return transfer(context, *broker, *to); });
  move.add_option("--to", *to, "Member: UUID or its first 8 digits, Raft address, or number")
      .type_name("MEMBER");
  add_broker_option(move, *broker);

  auto address = std::make_shared<std::string>();
  auto learner = std::make_shared<bool>(false);
  Command joining = add_command(
      cluster, context, "join", "Add an empty broker to a broker set",
      "  gantry cluster join 10.0.0.7:10912 --broker broker-a\n",
      [&context, broker, address, learner] { return join(context, *broker, *address, *learner); });
  joining.add_option("address", *address, "Host and raftListenPort of the new member")
      .required()
      .type_name("HOST:PORT");
  joining.add_flag("--learner", *learner, "Join as a non-voting learner");
  add_broker_option(joining, *broker);

  auto member = std::make_shared<std::string>();
  Command removing =
      add_command(cluster, context, "remove", "Remove a member from a broker set",
                  "  gantry cluster remove 3 --broker broker-a\n",
                  [&context, broker, member] { return remove_member(context, *broker, *member); });
  removing
      .add_option("member", *member, "Member: UUID or its first 8 digits, Raft address, or number")
      .required()
      .type_name("MEMBER");
  add_broker_option(removing, *broker);
}

}  // namespace gantry::cli

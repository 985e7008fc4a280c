// SPDX-License-Identifier: Apache-2.0
// gantry migrate status
#include <fmt/format.h>

#include <ranges>
#include <set>

#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "cli/migrate/arrivals.h"
#include "cli/migrate/holdings.h"
#include "cli/migrate/old_queues.h"
#include "cli/migrate/recorded_sets.h"
#include "cli/migrate/steps.h"
#include "protocol/codes.h"

namespace gantry::cli {
namespace {

// Whether a NameServer is Gantry's and knows all broker sets.
std::string name_server_state(const Migration& migration, const std::string& address) {
  auto request = protocol::Command::request(to_int(protocol::RequestCode::kGetBrokerClusterInfo));
  const auto answer =
      migration.context.connections().call(address, request.with("gantryHaOfCluster", "-"));
  if (!answer) return "unreachable";
  const auto info = protocol::ClusterInfo::from_json(answer->body);
  for (const MigrationSet& set : migration.targets) {
    if (!info || !info->broker_addr_table.contains(set.name)) return "lacks " + set.name;
  }
  return answer->find("gantryHaAddresses") ? "Gantry" : "RocketMQ";
}

std::string next_for_name_servers(const std::map<std::string, std::string>& states) {
  std::string next =
      "nothing. If `finish` has passed for every old broker, the migration is complete.";
  for (const auto& [address, state] : states) {
    if (state == "Gantry") continue;
    if (state != "RocketMQ")
      return fmt::format("wait until NameServer {} knows all brokers.", address);
    next = fmt::format("replace NameServer {} with gantry-namesrv, at the same address.", address);
  }
  return next;
}

struct SourceStatus {
  Json brokers = Json::object();
  Table table{{{"BROKER"}, {"HOLDS"}, {"COUNT", Align::kRight}, {"WHERE"}, {"GROUP"}}};
  std::set<std::string> remedies;
  bool needs_switch = false, has_topic_to_close = false, is_drained = true;
};

Result<void> add_source(const Migration& migration, const MigrationSet& source,
                        SourceStatus& status) {
  const auto holdings = GANTRY_TRY(find_holdings(migration, source));
  constexpr std::int64_t kWritableRowsMax = 10;
  std::int64_t writable = 0;
  Json& list = status.brokers[source.name] = Json::array();
  for (const Holding& one : holdings.items) {
    if (one.is_ignored(migration.options.ignored)) continue;
    const std::string kind(one.kind_name()), remedy = one.remedy(migration.options.is_back);
    list.push_back({{"kind", kind},
                    {"count", one.count},
                    {"where", one.topic},
                    {"group", one.group},
                    {"remedy", remedy}});
    if (one.kind != Holding::Kind::kWritable || ++writable <= kWritableRowsMax)
      status.table.add({source.name, kind, format_count(one.count), one.topic, one.group});
    if (one.kind == Holding::Kind::kWritable) {
      status.needs_switch = true;
    } else if (!remedy.empty()) {
      status.remedies.insert(fmt::format("{}: {}", kind, remedy));
    }
    status.is_drained = false;
  }
  if (writable > kWritableRowsMax) {
    status.table.add(
        {source.name, "writable", "", fmt::format("{} more topics", writable - kWritableRowsMax)});
  }
  if (list.empty()) status.table.add({source.name, "nothing"});
  status.has_topic_to_close |= has_topic_to_close(migration, source, holdings);
  return {};
}

bool has_held_topic(const Migration& migration) {
  return std::ranges::any_of(migration.targets, [](const MigrationSet& target) {
    return std::ranges::any_of(std::views::values(target.topics), is_held);
  });
}

std::string next_for_brokers(const Migration& migration, const SourceStatus& status,
                             const Absences& absences) {
  const bool is_back = migration.options.is_back;
  if (const auto remedy = missing_source_remedy(migration); !remedy.empty()) return remedy + '.';
  if (migration.targets.empty())
    return is_back ? "start the RocketMQ brokers." : "add Gantry sets to this cluster.";
  if (status.needs_switch && !is_back && migration.record.state == SetRecord::State::kNotWritten)
    return "gantry migrate copy";
  std::string step = is_back ? "gantry migrate back" : "gantry migrate switch";
  if (status.needs_switch) return step + (has_held_topic(migration) ? " --keep-order" : "");
  if (!absences.empty()) return "bring the clients that have not arrived to the new brokers.";
  if (!status.is_drained && status.has_topic_to_close)
    return step + ", which closes the drained topics, so that consumers leave their old queues.";
  if (!status.remedies.empty()) return "resolve the holdings that waiting does not clear.";
  if (!status.is_drained) return "wait for the brokers to drain.";
  if (std::ranges::all_of(migration.sources, &MigrationSet::is_retired))
    return "stop the drained brokers.";
  return is_back ? "gantry migrate finish --back" : "gantry migrate finish";
}

}  // namespace

Result<void> show_migration(Migration& migration) {
  const auto order = GANTRY_TRY(find_ordered_topics(migration));
  OrderedTopics maybe_ordered = order.undecided;
  maybe_ordered.insert_range(order.of_offline_groups);
  SourceStatus status;
  status.needs_switch = !order.ordered.empty();
  status.is_drained = missing_source_remedy(migration).empty();
  for (const MigrationSet& source : migration.sources)
    GANTRY_TRY(add_source(migration, source, status));
  const auto absences = GANTRY_TRY(await_arrivals(migration, moved_topics(migration), {}));
  const auto not_arrived = std::views::values(absences);
  std::map<std::string, std::string> name_servers;
  for (const std::string& address : (*migration.context.name_server())->addresses()) {
    name_servers[address] = name_server_state(migration, address);
  }
  const std::string next = status.needs_switch || !status.is_drained || !migration.sources.empty()
                               ? next_for_brokers(migration, status, absences)
                           : migration.options.is_back
                               ? "nothing; the cluster has no Gantry broker."
                               : next_for_name_servers(name_servers);
  if (migration.context.options.json) {
    print_json(migration.context,
               {{"brokers", status.brokers},
                {"drained", status.is_drained},
                {"ordered", order.ordered},
                {"maybeOrdered", maybe_ordered},
                {"notArrived", std::vector(not_arrived.begin(), not_arrived.end())},
                {"nameServers", name_servers},
                {"next", next}});
    return {};
  }
  Fields fields;
  for (const std::string& remedy : status.remedies) fields.add("To do", remedy);
  for (const std::string& absence : not_arrived) fields.add("Not arrived", absence);
  for (const auto& [topic, evidence] : order.ordered)
    fields.add("Ordered topic", topic + ": " + evidence);
  for (const auto& [topic, evidence] : maybe_ordered)
    fields.add("Maybe ordered", topic + ": " + evidence);
  for (const auto& [address, state] : name_servers)
    fields.add("NameServer", address + ": " + state);
  fields.add("Next", next);
  migration.context.env.out << (status.table.rows() == 0 ? "" : status.table.text() + '\n')
                            << fields.text();
  return {};
}

}  // namespace gantry::cli

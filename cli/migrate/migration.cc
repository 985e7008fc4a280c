// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/migration.h"

#include <fmt/core.h>

#include <ostream>

#include "cli/common/command_line.h"
#include "cli/common/text.h"
#include "cli/common/wait.h"
#include "cli/migrate/recorded_sets.h"
#include "protocol/codes.h"
#include "state/system_topics.h"

namespace gantry::cli {
namespace {

Result<void> read_set(Context& context, MigrationSet& set) {
  client::Broker broker = context.broker(set.leader);
  const auto info = GANTRY_TRY(broker.runtime_info());
  set.is_gantry = info.contains("gantryVersion");
  set.settings = GANTRY_TRY(BrokerSettings::read(broker));

  GANTRY_TRY(client::read_topics(context.connections(), set));
  set.topics.erase(set.cluster);
  GANTRY_TRY(client::read_groups(context.connections(), set));
  std::erase_if(set.groups.groups, [](const auto& entry) {
    return state::is_system_group(entry.first) || state::is_initial_group(entry.first);
  });
  return {};
}

Result<void> read_subscriptions(client::Broker broker, MigrationSet& set) {
  for (const auto& [group, config] : set.groups.groups) {
    auto members = broker.consumers(group);
    if (!members && members.error().code == ErrorCode::kNotFound) continue;
    if (!members) return std::unexpected(members.error());
    for (const auto& [topic, subscription] : members->subscription_table) {
      if (members->message_model == protocol::MessageModel::kClustering)
        set.offsets.try_emplace({topic, group});
    }
    if (!members->connection_set.empty()) set.online[group] = *std::move(members);
  }
  return {};
}

// A NameServer that has just started may not know every broker, so all are asked.
Result<std::map<std::string, protocol::BrokerData, std::less<>>> registered_sets(Context& context) {
  const auto names = GANTRY_TRY(context.name_server());
  auto all = GANTRY_TRY(names->cluster_info());
  for (const std::string& address : names->addresses()) {
    auto info = client::NameServer(context.connections(), {address}).cluster_info();
    if (info) all.broker_addr_table.merge(info->broker_addr_table);
  }
  return std::move(all.broker_addr_table);
}

}  // namespace

Result<Migration> Migration::read(Context& context, const MigrationOptions& options) {
  const auto sets = GANTRY_TRY(registered_sets(context));
  Migration migration{context, options};
  std::string cluster = options.cluster;
  for (const auto& [name, data] : sets) {
    if (cluster.empty()) cluster = data.cluster;
    if (data.cluster != cluster) {
      if (!options.cluster.empty()) continue;
      return migration_refused(
          fmt::format("there are the clusters {} and {}; choose one with --cluster, "
                      "and give the Gantry sets its brokerClusterName",
                      cluster, data.cluster));
    }
    const auto master = data.broker_addrs.find(protocol::kMasterBrokerId);
    if (master == data.broker_addrs.end()) {
      return migration_refused(fmt::format("broker {} has no master at the moment", name));
    }
    MigrationSet set{{.name = name, .leader = master->second}, cluster};
    for (const auto& [id, address] : data.broker_addrs) set.members.push_back(address);
    GANTRY_TRY(read_set(context, set));
    const bool is_source = set.is_gantry == options.is_back;
    if (is_source) GANTRY_TRY(read_subscriptions(migration.broker(set), set));
    (is_source ? migration.sources : migration.targets).push_back(std::move(set));
  }
  if (migration.sources.empty() && migration.targets.empty()) {
    return make_error(ErrorCode::kNotFound, "no broker of the cluster is registered");
  }
  migration.record = GANTRY_TRY(read_record(migration, cluster));
  return migration;
}

std::vector<const client::SetTables*> Migration::source_tables() const {
  std::vector<const client::SetTables*> tables;
  tables.reserve(sources.size());
  for (const MigrationSet& source : sources) tables.push_back(&source);
  return tables;
}

Result<void> Migration::require_sources(std::string_view advice) const {
  if (!sources.empty()) return {};
  return migration_refused(fmt::format(
      "no broker to drain is registered; one that is down may still hold messages{}", advice));
}

Result<void> Migration::refresh_offsets(MigrationSet& set) const {
  auto offsets = GANTRY_TRY(broker(set).consumer_offsets());
  offsets.merge(set.offsets);  // keeps the subscriptions without a commit
  set.offsets = std::move(offsets);
  return {};
}

Result<GrpcProducers> Migration::grpc_producers(const MigrationSet& set) const {
  GrpcProducers found;
  if (!set.is_gantry && !set.settings.has("timerWheelEnable")) return found;  // RocketMQ 4
  const auto answer = GANTRY_TRY(broker(set).ask(
      protocol::Command::request(to_int(protocol::RequestCode::kGetAllProducerInfo))));
  const auto table = GANTRY_TRY(protocol::ProducerTableInfo::from_json(answer.body));
  for (const auto& [group, producers] : table.data) {
    for (const protocol::ProducerInfo& producer : producers) {
      if (set.topics.contains(group) && is_grpc_client(producer.client_id))
        found.emplace(group, producer.client_id);
    }
  }
  return found;
}

std::optional<protocol::ConsumerRunningInfo> Migration::report_of(const MigrationSet& set,
                                                                  const std::string& group,
                                                                  const std::string& client_id) {
  if (silent_clients.contains(client_id)) return std::nullopt;
  auto report = broker(set).running_info(group, client_id);
  if (report) return *std::move(report);
  if (report.error().code != ErrorCode::kNotFound) silent_clients.insert(client_id);
  return std::nullopt;
}

void Migration::say(std::string_view text) const {
  context.env.err << printable(text) << '\n' << std::flush;
}

Result<void> Migration::settle(std::string_view purpose) const {
  say(fmt::format("Waiting {} {}.", duration_argument(options.settle), purpose));
  return pause(options.settle);
}

Result<void> Migration::pause(std::chrono::milliseconds time) const {
  if (!sleep_until(context.env.stop, std::chrono::steady_clock::now() + time))
    return migration_refused("interrupted; run the same command again");
  if (time < std::chrono::seconds(10)) return {};
  // Servers close idle connections.
  for (const auto* side : {&sources, &targets}) {
    for (const MigrationSet& set : *side) {
      for (const std::string& address : set.members) context.connections().close(address);
    }
  }
  for (const std::string& address : (*context.name_server())->addresses())
    context.connections().close(address);
  return {};
}

Result<void> Migration::set_retired(const MigrationSet& set, bool is_retired) const {
  // The master comes last, because its value says whether this step is done.
  for (auto member = set.members.rbegin(); member != set.members.rend(); ++member) {
    GANTRY_TRY(context.broker(*member).update_configuration(is_retired ? "brokerPermission=4"
                                                                       : "brokerPermission=6"));
  }
  return {};
}

Result<void> set_permission(client::Broker broker, protocol::TopicConfig& topic,
                            std::int32_t perm) {
  auto current = GANTRY_TRY(broker.topic_config(topic.topic_name));
  current.perm = perm;
  GANTRY_TRY(broker.update_topic(current, ""));
  topic = std::move(current);
  return {};
}

bool is_grpc_client(std::string_view client_id) {
  const auto take_number = [&](char before) {
    if (!client_id.starts_with(before)) return false;
    const std::size_t end =
        std::min(client_id.find_first_not_of("0123456789", 1), client_id.size());
    client_id.remove_prefix(end);
    return end > 1;
  };
  const std::string_view host = client_id.substr(0, client_id.find('@'));
  client_id.remove_prefix(host.size());
  if (!take_number('@')) return false;
  if (take_number('@')) return client_id.starts_with('@');
  const bool is_address = host.find_first_not_of("0123456789.") == host.npos || host.contains(':');
  return !is_address && take_number('#');
}

}  // namespace gantry::cli

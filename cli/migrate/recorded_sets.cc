// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/recorded_sets.h"

#include <fmt/core.h>

#include "client/answer.h"
#include "protocol/codes.h"
#include "protocol/kv_table.h"
#include "protocol/name_server_headers.h"

namespace gantry::cli {
namespace {

using protocol::RequestCode;

// A key is the name of a set, and its value is the result of side_of.
constexpr std::string_view kNamespace = "GANTRY_MIGRATION";

std::string side_of(bool is_gantry, std::string_view cluster) {
  return fmt::format("{} in {}", is_gantry ? "Gantry" : "RocketMQ", cluster);
}

void change_record(const Migration& migration, std::string_view name,
                   const protocol::Command& request) {
  for (const std::string& address : (*migration.context.name_server())->addresses()) {
    const auto answer = migration.context.connections().call(address, request);
    const Result<void> changed = answer ? client::require_success(*answer, "NameServer " + address)
                                        : std::unexpected(answer.error());
    if (changed) continue;
    migration.context.warn(fmt::format(
        "cannot update the key {} of {}, by which later steps notice that this broker is down: {}",
        name, kNamespace, changed.error().message));
  }
}

void put_entry(const Migration& migration, std::string_view name, std::string_view side) {
  change_record(
      migration, name,
      make_request(RequestCode::kPutKvConfig, protocol::PutKvHeader{kNamespace, name, side}));
}

// Whether a topic has the permissions that `copy` or `switch` give it, and `finish` has not passed.
bool is_under_way(const Migration& migration) {
  if (std::ranges::all_of(migration.sources, &MigrationSet::is_retired)) return false;
  for (const MigrationSet& target : migration.targets) {
    for (const auto& [name, topic] : target.topics) {
      const auto has_left = [&](const MigrationSet& source) {
        const protocol::TopicConfig* const old = source.find_topic(name);
        return old != nullptr && !is_writable(*old);
      };
      if (is_closed(topic) || is_held(topic) || std::ranges::any_of(migration.sources, has_left))
        return true;
    }
  }
  return false;
}

}  // namespace

Result<SetRecord> read_record(const Migration& migration, const std::string& cluster) {
  const auto request =
      make_request(RequestCode::kGetKvListByNamespace, protocol::KvListHeader{kNamespace});
  const std::string source_side = side_of(migration.options.is_back, cluster);
  const std::string target_side = side_of(!migration.options.is_back, cluster);
  SetRecord record;
  if (is_under_way(migration)) record.state = SetRecord::State::kLost;
  for (const std::string& address : (*migration.context.name_server())->addresses()) {
    const auto answer = migration.context.connections().call(address, request);
    if (!answer || client::has_code(*answer, protocol::ResponseCode::kQueryNotFound)) continue;
    GANTRY_TRY(client::require_success(*answer, "NameServer " + address));
    const auto recorded = GANTRY_TRY(protocol::KVTable::from_json(answer->body));
    for (const auto& [name, side] : recorded.table) {
      if (side == source_side || side == target_side) record.state = SetRecord::State::kPresent;
      if (side == source_side) record.missing_sources[name] = side;
    }
  }
  // Targets count too, because Gantry may have taken over a source's store and name.
  for (const auto* side : {&migration.sources, &migration.targets}) {
    for (const MigrationSet& set : *side) record.missing_sources.erase(set.name);
  }
  return record;
}

std::string missing_source_remedy(const Migration& migration) {
  const SetRecord& record = migration.record;
  if (record.state == SetRecord::State::kLost) {
    return "check that no broker is down, and run `gantry migrate copy`. The NameServers have no "
           "record of this migration's brokers, so one that is down would look drained";
  }
  if (record.missing_sources.empty()) return {};
  return fmt::format(
      "start broker {0}, which is not registered and may still hold messages. To give them up, run "
      "`gantry kv delete {1} {0}`",
      record.missing_sources.begin()->first, kNamespace);
}

Result<void> require_no_missing_source(const Migration& migration) {
  const std::string remedy = missing_source_remedy(migration);
  if (remedy.empty()) return {};
  return migration_refused("first " + remedy);
}

void record_set(const Migration& migration, const MigrationSet& set) {
  // A record of some sets would pass for a complete one.
  if (migration.record.state == SetRecord::State::kLost) return;
  put_entry(migration, set.name, side_of(set.is_gantry, set.cluster));
}

// The targets are recorded for `gantry migrate back`. A retired set may be stopped at any time.
void record_sets(const Migration& migration) {
  if (migration.sources.empty() || migration.targets.empty()) return;
  for (const auto* side : {&migration.sources, &migration.targets}) {
    for (const MigrationSet& set : *side) {
      if (!set.is_retired()) record_set(migration, set);
    }
  }
  // A NameServer that has been replaced since lacks these.
  for (const auto& [name, side] : migration.record.missing_sources)
    put_entry(migration, name, side);
}

void forget_set(const Migration& migration, const MigrationSet& set) {
  change_record(
      migration, set.name,
      make_request(RequestCode::kDeleteKvConfig, protocol::KvKeyHeader{kNamespace, set.name}));
}

}  // namespace gantry::cli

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

void change_record(const Migration& migration, const MigrationSet& set,
                   const protocol::Command& request) {
  for (const std::string& address : (*migration.context.name_server())->addresses()) {
    const auto answer = migration.context.connections().call(address, request);
    const Result<void> changed = answer ? client::require_success(*answer, "NameServer " + address)
                                        : std::unexpected(answer.error());
    if (changed) continue;
    migration.context.warn(fmt::format(
        "cannot update the key {} of {}, by which later steps notice that this broker is down: {}",
        set.name, kNamespace, changed.error().message));
  }
}

}  // namespace

Result<client::Names> find_missing_sources(const Migration& migration, const std::string& cluster) {
  const auto request =
      make_request(RequestCode::kGetKvListByNamespace, protocol::KvListHeader{kNamespace});
  const std::string source_side = side_of(migration.options.is_back, cluster);
  client::Names missing;
  for (const std::string& address : (*migration.context.name_server())->addresses()) {
    const auto answer = migration.context.connections().call(address, request);
    if (!answer || client::has_code(*answer, protocol::ResponseCode::kQueryNotFound)) continue;
    GANTRY_TRY(client::require_success(*answer, "NameServer " + address));
    const auto recorded = GANTRY_TRY(protocol::KVTable::from_json(answer->body));
    for (const auto& [name, side] : recorded.table) {
      if (side == source_side) missing.insert(name);
    }
  }
  // Targets count too, because Gantry may have taken over a source's store and name.
  for (const auto* side : {&migration.sources, &migration.targets}) {
    for (const MigrationSet& set : *side) missing.erase(set.name);
  }
  return missing;
}

std::string missing_source_remedy(const Migration& migration) {
  return fmt::format(
      "start broker {0}, which is not registered and may still hold messages. To give them up, run "
      "`gantry kv delete {1} {0}`",
      *migration.missing_sources.begin(), kNamespace);
}

Result<void> require_no_missing_source(const Migration& migration) {
  if (migration.missing_sources.empty()) return {};
  return migration_refused("first " + missing_source_remedy(migration));
}

void record_set(const Migration& migration, const MigrationSet& set) {
  const std::string side = side_of(set.is_gantry, set.cluster);
  change_record(
      migration, set,
      make_request(RequestCode::kPutKvConfig, protocol::PutKvHeader{kNamespace, set.name, side}));
}

// The targets are recorded for `gantry migrate back`. A retired set may be stopped at any time.
void record_sets(const Migration& migration) {
  if (migration.sources.empty() || migration.targets.empty()) return;
  for (const auto* side : {&migration.sources, &migration.targets}) {
    for (const MigrationSet& set : *side) {
      if (!set.is_retired()) record_set(migration, set);
    }
  }
}

void forget_set(const Migration& migration, const MigrationSet& set) {
  change_record(
      migration, set,
      make_request(RequestCode::kDeleteKvConfig, protocol::KvKeyHeader{kNamespace, set.name}));
}

}  // namespace gantry::cli

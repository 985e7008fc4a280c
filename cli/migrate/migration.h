// SPDX-License-Identifier: Apache-2.0
// The two sides of a live migration (docs/internals/adr/0050-live-migration.md). All state is read
// from the servers, so every step can be repeated.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/common/broker_settings.h"
#include "cli/common/context.h"
#include "cli/migrate/ignored_names.h"
#include "client/set_tables.h"
#include "protocol/consumer_running_info.h"

namespace gantry::cli {

struct MigrationSet : client::SetTables {
  std::string cluster{};
  std::vector<std::string> members{};  // addresses, including the leader's
  bool is_gantry = false;
  BrokerSettings settings{};
  std::map<std::string, protocol::ConsumerConnection> online{};  // by group; only for sources

  bool is_retired() const { return settings.value("brokerPermission") == "4"; }
};

struct MigrationOptions {
  std::string cluster;
  bool is_back = false;  // from Gantry to RocketMQ
  std::string acl_file;
  IgnoredNames ignored;
  std::vector<std::string> ordered, unordered;
  bool keeps_order = false, allows_reordering = false, copies_users = false;
  std::chrono::milliseconds settle = std::chrono::minutes(1), wait = std::chrono::minutes(5);
};

// Pairs of a topic and a client id.
using GrpcProducers = std::set<std::pair<std::string, std::string>>;

// What the NameServers' record (recorded_sets.h) says about the sets of this cluster.
struct SetRecord {
  enum class State : std::uint8_t {
    kNotWritten,
    kPresent,
    kLost,  // there is none, although the topics show that the migration has begun
  };
  State state = State::kNotWritten;
  std::map<std::string, std::string> missing_sources{};  // the entries that are not registered
};

struct Migration {
  // Fails unless every broker set of the cluster has a master that responds.
  static Result<Migration> read(Context& context, const MigrationOptions& options);

  client::Broker broker(const MigrationSet& set) const { return context.broker(set.leader); }
  std::vector<const client::SetTables*> source_tables() const;
  bool ignores(NameKind subject, std::string_view name) const {
    return options.ignored.has(subject, name);
  }
  // Fails if no source is registered. A step would otherwise succeed without doing anything.
  Result<void> require_sources(std::string_view advice = "") const;
  // Reads the offsets again.
  Result<void> refresh_offsets(MigrationSet& set) const;
  Result<GrpcProducers> grpc_producers(const MigrationSet& set) const;
  // Returns a consumer's own report. A client that has not responded is not asked again.
  std::optional<protocol::ConsumerRunningInfo> report_of(const MigrationSet& set,
                                                         const std::string& group,
                                                         const std::string& client_id);
  // Reports progress on stderr.
  void say(std::string_view text) const;
  // Waits until clients have fetched routes and rebalanced.
  Result<void> settle(std::string_view purpose) const;
  // Fails if the user interrupts it.
  Result<void> pause(std::chrono::milliseconds time) const;
  // Sets brokerPermission on all members, so that it survives a failover.
  Result<void> set_retired(const MigrationSet& set, bool is_retired) const;

  Context& context;
  const MigrationOptions& options;
  std::vector<MigrationSet> sources{}, targets{};
  SetRecord record{};
  client::Names silent_clients{};
};

inline bool is_writable(const protocol::TopicConfig& topic) {
  return (topic.perm & protocol::kPermWrite) != 0;
}
inline bool is_readable(const protocol::TopicConfig& topic) {
  return (topic.perm & protocol::kPermRead) != 0;
}
// A topic has no permissions on a target before its switch, and on a source once it is drained.
// Consumers would otherwise waste their share of queues, or their long polls, on idle queues.
inline bool is_closed(const protocol::TopicConfig& topic) { return topic.perm == 0; }
// While an ordered topic moves, its target has the permission "inherit" instead of "read".
inline bool is_held(const protocol::TopicConfig& topic) {
  return (topic.perm & (protocol::kPermInherit | protocol::kPermRead)) == protocol::kPermInherit;
}

// Changes only the permission of the topic as the broker has it now, and updates `topic`.
Result<void> set_permission(client::Broker broker, protocol::TopicConfig& topic, std::int32_t perm);

// By the form of its id: "host@pid@index@random", or "host@pid#index" for Rust. Remoting clients
// start with an IP address.
bool is_grpc_client(std::string_view client_id);

inline std::unexpected<Error> migration_refused(std::string why) {
  return make_error(ErrorCode::kConflict, Cause::kPartlyDone, std::move(why));
}

}  // namespace gantry::cli

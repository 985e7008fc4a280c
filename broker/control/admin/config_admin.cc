// SPDX-License-Identifier: Apache-2.0
#include "broker/control/admin/config_admin.h"

#include <fmt/core.h>

#include "broker/control/admin/config_file.h"
#include "broker/control/registration/namesrv_registrar.h"
#include "broker/control/registration/store_host.h"
#include "config/source.h"
#include "config/unsupported_settings.h"
#include "logging/log.h"
#include "net/connection.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;
constexpr Logger kLog("admin");

struct Outcome {
  // The entries to write to the configuration file.
  std::vector<config::Entry> accepted;
  // Comma-separated lists of the keys that need a restart and of the unknown keys.
  std::string at_restart, unknown;
  // A comma-separated list of unsupported settings, each as "key (consequence)".
  std::string unsupported;
};

void append_key(std::string& list, const std::string& key) {
  if (!list.empty()) list += ", ";
  list += key;
}

// Whether the entry changes brokerName or brokerClusterName in a broker set with several members.
// The other members would then reject this member.
bool names_the_set(const HandlerContext& context, const config::Entry& entry) {
  if (context.storage.replica().core().membership().members.size() < 2) return false;
  return (entry.key == "brokerName" && entry.value != context.config.broker_name) ||
         (entry.key == "brokerClusterName" && entry.value != context.config.broker_cluster_name);
}

// A single broker takes a new brokerName or brokerClusterName at once, as in RocketMQ. Returns
// false if the key waits for the next start: another site and a bucket know the broker by its old
// name.
bool rename_now(const HandlerContext& context, config::BrokerConfig& config,
                const std::string& key) {
  if (key != "brokerName" && key != "brokerClusterName") return false;
  if (context.storage.replica().core().membership().members.size() != 1 ||
      !context.storage.leading() || !config.site_name.empty() || !config.tier_place.empty()) {
    return false;
  }
  if (auto name = config.kept.extract(key))
    (key == "brokerName" ? config.broker_name : config.broker_cluster_name) =
        std::move(name.mapped());
  return true;
}

// Applies the entries to `config`. Pass a copy of the running configuration, so that an invalid
// value leaves the broker unchanged.
std::expected<Outcome, Refusal> change(const HandlerContext& context, config::BrokerConfig& config,
                                       const std::vector<config::Entry>& entries) {
  const auto updated = config::update(config, entries);
  if (!updated)
    return refuse(ResponseCode::kSystemError, Cause::kBadConfiguration, updated.error().message);
  Outcome outcome;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const config::Entry& entry = entries[i];
    if (names_the_set(context, entry)) {
      return refuse(ResponseCode::kSystemError, Cause::kBadConfiguration,
                    fmt::format("key \"{}\" has the value \"{}\": the other members of the broker "
                                "set would reject this member after its next start",
                                entry.key, entry.value));
    }
    switch ((*updated)[i]) {
      case config::Updated::kRefused:
        return refuse(ResponseCode::kNoPermission, Cause::kProtectedKey,
                      "Can not update config in black list.");
      case config::Updated::kUnknown:
        append_key(outcome.unknown, entry.key);
        continue;
      case config::Updated::kRestart:
        if (!rename_now(context, config, entry.key)) append_key(outcome.at_restart, entry.key);
        break;
      case config::Updated::kLive:
      case config::Updated::kIgnored:
        break;
    }
    if (const auto consequence = config::consequence_of(entry.key, entry.value)) {
      append_key(outcome.unsupported, fmt::format("{} ({})", entry.key, *consequence));
    }
    outcome.accepted.push_back(entry);
  }
  return outcome;
}

void take_effect(HandlerContext& context, config::BrokerConfig changed) {
  const config::BrokerConfig before = context.swap_config(std::move(changed));
  const config::BrokerConfig& now = context.config;
  if (now.log_level != before.log_level) {
    if (const auto level = logging::parse_level(now.log_level)) logging::set_level(*level);
  }
  if (now.namesrv_addr != before.namesrv_addr) context.registrar.set_addresses(now.namesrv_addr);
  if (now.broker_permission != before.broker_permission ||
      now.leader_external_address != before.leader_external_address ||
      now.broker_name != before.broker_name ||
      now.broker_cluster_name != before.broker_cluster_name) {
    context.registrar.register_all();
  }
  if (now.store_host_external || before.store_host_external) context.store_host_source.look_up();
}

// Advertises a changed brokerIP1 or listenPort in the routes at once, as RocketMQ does. The
// listening port changes only at a restart. This lets a container advertise its host's port.
void advertise(HandlerContext& context, const std::vector<config::Entry>& entries) {
  auto address = net::parse_host_port(context.address);
  if (!address) return;
  for (const config::Entry& entry : entries) {
    if (entry.key != "brokerIP1" && entry.key != "listenPort") continue;
    const std::string& value = context.config.kept.at(entry.key);
    if (entry.key == "brokerIP1") {
      address->host = value.starts_with('[') ? value.substr(1, value.size() - 2) : value;
    } else if (value != "0") {
      address->port = static_cast<std::uint16_t>(std::stoi(value));
    }
  }
  if (address->text() == context.address) return;
  context.address = address->text();
  kLog.info("the broker now advertises {}", context.address);
  context.store_host_source.set_own_address(*address);
  context.registrar.register_all();
}

// Builds the response's remark, which warns of settings that are not in effect or were not saved.
std::string remark_of(const Outcome& outcome, const Result<void>& stored) {
  std::string remark;
  const auto add = [&](std::string text) {
    if (!remark.empty()) remark += "; ";
    remark += text;
  };
  if (!outcome.at_restart.empty()) add("takes effect at the next start: " + outcome.at_restart);
  if (!outcome.unknown.empty()) add("unknown and ignored: " + outcome.unknown);
  if (!outcome.unsupported.empty()) add("not supported: " + outcome.unsupported);
  if (!stored) add("not stored, lost at the next start: " + stored.error().message);
  return remark;
}

// Applies the entries to the running broker. `stored` tells whether they were saved to the file.
// They are validated again, because the configuration might have changed during the save.
std::expected<std::string, Refusal> finish_update(HandlerContext& context,
                                                  const std::vector<config::Entry>& entries,
                                                  const Result<void>& stored) {
  if (!stored && stored.error().code == ErrorCode::kInvalidArgument) {
    return refuse(
        ResponseCode::kSystemError, Cause::kBadConfiguration,
        "nothing was changed, the broker would not start again: " + stored.error().message);
  }
  config::BrokerConfig changed = context.config;
  const auto outcome = GANTRY_TRY(change(context, changed, entries));
  take_effect(context, std::move(changed));
  advertise(context, outcome.accepted);
  for (const config::Entry& entry : outcome.accepted) {
    const bool is_secret = std::ranges::any_of(config::broker_options(), [&](const auto& option) {
      return option.secret && option.key == entry.key;
    });
    kLog.info("configuration changed {}={}", entry.key, is_secret ? "(secret)" : entry.value);
  }
  if (!stored)
    kLog.warn("the changed configuration could not be saved: {}", stored.error().message);
  if (!outcome.at_restart.empty()) {
    kLog.info("takes effect at the next start keys={}", outcome.at_restart);
  }
  return remark_of(outcome, stored);
}

}  // namespace

void update_config(HandlerContext& context, std::vector<config::Entry> entries, WhenUpdated done) {
  config::BrokerConfig changed = context.config;
  auto outcome = change(context, changed, entries);
  if (!outcome) return done(std::unexpected(std::move(outcome).error()));
  if (outcome->accepted.empty()) return done(remark_of(*outcome, {}));
  context.config_file.store(
      std::move(outcome->accepted), config::ports_of(context.config),
      [&context, entries = std::move(entries),
       done = std::move(done)](const Result<void>& stored) mutable {
        const std::string address = context.address, name = context.config.broker_name,
                          cluster = context.config.broker_cluster_name;
        auto remark = finish_update(context, entries, stored);
        if (address != context.address) {
          remark = fmt::format("routes name {} from now on; {}", context.address, *remark);
        } else if (name == context.config.broker_name &&
                   cluster == context.config.broker_cluster_name) {
          return done(std::move(remark));
        }
        context.registrar.after_routes_are_updated(
            [done = std::move(done), remark = std::move(remark)]() mutable {
              done(std::move(remark));
            });
      });
}

config::Reread take_over_config(HandlerContext& context, const config::BrokerConfig& read) {
  config::BrokerConfig changed = context.config;
  config::Reread reread = config::take_over(changed, read);
  take_effect(context, std::move(changed));
  return reread;
}

config::BrokerConfig config_with_role(const HandlerContext& context) {
  config::BrokerConfig shown = context.config;
  const raft::Core& core = context.storage.replica().core();
  const raft::Member* const self = core.membership().find(core.self());
  if (core.membership().members.size() < 2 || self == nullptr) return shown;
  shown.kept.erase("brokerId");
  shown.kept.erase("brokerRole");
  shown.broker_id = core.leading() ? 0 : self->number;
  if (!core.leading()) {
    shown.broker_role = config::BrokerRole::kSlave;
  } else if (shown.broker_role == config::BrokerRole::kSlave) {
    shown.broker_role = config::BrokerRole::kAsyncMaster;
  }
  return shown;
}

Result<void> set_external_address(HandlerContext& context, const std::string& address) {
  if (address == context.config.leader_external_address) return {};
  constexpr std::string_view kKey = "leaderExternalAddress";
  config::BrokerConfig changed = context.config;
  const auto updated = GANTRY_TRY(config::update(changed, kKey, address));
  if (updated != config::Updated::kLive) {
    return make_error(ErrorCode::kConflict, fmt::format("key \"{}\" is in configBlackList", kKey));
  }
  take_effect(context, std::move(changed));
  kLog.info("external clients reach the leader at {}", address.empty() ? "no address" : address);
  return {};
}

}  // namespace gantry::broker

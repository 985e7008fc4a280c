// SPDX-License-Identifier: Apache-2.0
// Registrations: what brokers say about themselves.
#include "namesrv/route/route_table.h"

#include <algorithm>
#include <utility>

#include "logging/log.h"

namespace gantry::namesrv {
namespace {

constexpr Logger kLog("route");

// After an address went, everyone left is told; after one came, those who were there before it.
std::vector<std::string> whom_to_tell(const std::map<std::int64_t, std::string>& addrs,
                                      bool address_went) {
  std::vector<std::string> out;
  const bool all = address_went || addrs.size() == 1;
  for (auto it = addrs.begin(); it != addrs.end(); ++it) {
    if (all || it != addrs.begin()) out.push_back(it->second);
  }
  return out;
}

MinBrokerIdChange min_id_change(const protocol::BrokerData& broker, bool address_went) {
  MinBrokerIdChange change;
  change.broker_name = broker.broker_name;
  change.min_broker_id = broker.broker_addrs.begin()->first;
  change.min_broker_addr = broker.broker_addrs.begin()->second;
  change.notify = whom_to_tell(broker.broker_addrs, address_went);
  return change;
}

// A master that has missed a registration is presumed lost, although its connection may look open.
std::int64_t reservation_ms(const protocol::RegisterBrokerHeader& header) {
  constexpr std::int64_t kUsualPeriodMs = 30'000, kLongestPeriodMs = 60'000;
  return std::clamp<std::int64_t>(header.period_ms.value_or(kUsualPeriodMs), 0, kLongestPeriodMs) *
         3 / 2;
}

}  // namespace

RouteTable::RouteTable(RouteTableOptions options) : cache_(options.route_cache_bytes_max) {
  set_options(options);
}

RouteTable::~RouteTable() = default;

void RouteTable::set_options(const RouteTableOptions& options) {
  options_ = options;
  topic_budget_.set_bytes_max(options.topic_bytes_max);
  broker_budget_.set_bytes_max(options.broker_bytes_max);
  cache_.set_bytes_max(options.route_cache_bytes_max);
  cache_.clear();  // acting masters may look different now
}

RegisterResult RouteTable::register_broker(const protocol::RegisterBrokerHeader& header,
                                           const protocol::RegisterBrokerBody& body,
                                           ChannelId channel, std::int64_t now_ms,
                                           const protocol::RegistrationPart& part) {
  RegisterResult result;
  const auto& table = body.topic_configs;
  const auto known = brokers_.find(header.broker_name);
  const bool id_taken =
      known != brokers_.end() && known->second.data.broker_addrs.contains(header.broker_id);
  if (!id_taken && table.topics.size() == 1) {
    kLog.warn(
        "rejected a topic registration from a broker that has not registered yet broker={} id={} "
        "addr={} topic={}",
        header.broker_name, header.broker_id, header.broker_addr, table.topics.begin()->first);
    result.outcome = RegisterOutcome::kRefused;
    return result;
  }
  if (auto admitted = admit(header, body); !admitted) {
    result.outcome = RegisterOutcome::kNoCapacity;
    result.no_capacity = std::move(admitted).error();
    return result;
  }
  result.rival = rival_of(header, table.data_version, channel, now_ms);
  if (result.rival) {
    result.outcome = RegisterOutcome::kFenced;
    return result;
  }
  // The terms of unrelated stores cannot be compared.
  if (id_taken && fenced(known->second, header, table.data_version, channel) &&
      !unrelated_holder(known->second, header, channel)) {
    return fence(known->second, header, channel);
  }
  const bool master = header.broker_id == protocol::kMasterBrokerId;
  if (master) remove_other_stores(header);
  if (master && header.store_ids)
    result.replaces_store = rivals_.note_holder(header.broker_name, *header.store_ids);
  rivals_.withdraw(channel);

  absent_sets_.note_registration(header.broker_name, header.broker_addr);
  Broker& broker = broker_set(header);
  if (master) broker.reserved_until_ms = now_ms + reservation_ms(header);
  const auto& addrs = broker.data.broker_addrs;
  const bool new_minimum = !addrs.empty() && header.broker_id < addrs.begin()->first;
  const bool first = put_address(broker, header);
  const LiveKey key{header.cluster_name, header.broker_addr};
  const auto live = live_.find(key);
  const bool version_changed = live == live_.end() || live->second.version != table.data_version;
  const bool prime_slave = !master && header.enable_acting_master.has_value() &&
                           header.broker_id == addrs.begin()->first;
  // RocketMQ's masters count on a restart to end a wipe. An elected leader inherits it.
  if (master && first && table.data_version.state_version == 0) broker.is_write_wiped = false;
  if (master || prime_slave) {
    if (first || version_changed) broker.outdated = true;
    const bool deletes_unlisted =
        options_.delete_topic_with_broker_registration ||
        (options_.delete_topic_with_full_registration && header.lists_all_topics.value_or(false));
    result.topics_left = topics_to_take(broker, table, part, channel, deletes_unlisted);
    take_more_topics(result);
  }

  if (live == live_.end()) {
    kLog.info("broker registered cluster={} broker={} id={} addr={} topics={}", header.cluster_name,
              header.broker_name, header.broker_id, header.broker_addr, table.topics.size());
  }
  Live& entry = live_[key];
  const std::string external_addr = header.external_addr.value_or("");
  if (entry.filter_servers != body.filter_server_list || entry.external_addr != external_addr) {
    cache_.clear();
  }
  entry = Live{header.broker_name,
               now_ms,
               header.heartbeat_timeout_ms.value_or(kBrokerTimeoutMsDefault),
               table.data_version,
               channel,
               header.ha_server_addr,
               body.filter_server_list,
               external_addr,
               header.is_for_other_site.value_or(false),
               header.store_ids.value_or("")};
  if (!master) point_to_master(broker, header, result);
  if (new_minimum) {
    result.min_broker_id_change = min_id_change(broker.data, false);
    result.min_broker_id_change->ha_broker_addr = header.ha_server_addr;
  }
  return result;
}

// The brokers of one name may be in different clusters.
const RouteTable::Live* RouteTable::find_live(const Broker& broker, std::string_view addr) const {
  for (const auto& [cluster, names] : clusters_) {
    if (!names.contains(broker.data.broker_name)) continue;
    const auto live = live_.find(LiveKey{cluster, std::string(addr)});
    if (live != live_.end()) return &live->second;
  }
  return nullptr;
}

std::optional<std::string> RouteTable::unrelated_holder(
    const Broker& broker, const protocol::RegisterBrokerHeader& header, ChannelId channel) const {
  if (!header.store_ids) return std::nullopt;
  std::optional<std::string> holder;
  for (const auto& [id, addr] : broker.data.broker_addrs) {
    const Live* const live = find_live(broker, addr);
    if (live == nullptr) continue;
    const Stores stores = compare_stores(*header.store_ids, live->store_ids);
    if (stores == Stores::kRelated || live->channel == channel) return std::nullopt;
    // Every leader has a term, so a master without one is Apache's.
    const bool is_apache = id == protocol::kMasterBrokerId && live->version.state_version == 0;
    if (!holder && (stores == Stores::kUnrelated || is_apache)) holder = addr;
  }
  return holder;
}

std::optional<std::string> RouteTable::rival_of(const protocol::RegisterBrokerHeader& header,
                                                const protocol::DataVersion& version,
                                                ChannelId channel, std::int64_t now_ms) {
  const auto known = brokers_.find(header.broker_name);
  const RivalClaims::Place place{header.broker_name, header.broker_id};
  if (known == brokers_.end()) return rivals_.awaited_holder(place, channel, now_ms);
  const Broker& broker = known->second;
  if (auto holder = unrelated_holder(broker, header, channel)) {
    if (now_ms >= broker.reserved_until_ms) return std::nullopt;
    rivals_.claimed(place, {header.broker_addr, channel, *holder, true}, now_ms);
    return holder;
  }
  // Store ids cannot tell Apache's brokers, earlier releases or copied stores apart.
  const auto held = broker.data.broker_addrs.find(header.broker_id);
  if (held == broker.data.broker_addrs.end() || held->second == header.broker_addr)
    return std::nullopt;
  const Live* const holder = find_live(broker, held->second);
  if (holder == nullptr || holder->channel == channel) return std::nullopt;
  if (version.state_version > holder->version.state_version) {
    rivals_.settled(place);
    return std::nullopt;
  }
  const bool lasts = rivals_.claimed(place, {header.broker_addr, channel, held->second}, now_ms);
  return lasts ? std::optional(held->second) : std::nullopt;
}

void RouteTable::remove_other_stores(const protocol::RegisterBrokerHeader& master) {
  if (!master.store_ids) return;
  Removal removal;
  for (auto it = live_.begin(); it != live_.end();) {
    const auto entry = it++;
    if (entry->second.broker_name != master.broker_name ||
        compare_stores(*master.store_ids, entry->second.store_ids) != Stores::kUnrelated) {
      continue;
    }
    kLog.warn("a broker with another store takes the name over broker={} addr={} before={}",
              master.broker_name, master.broker_addr, entry->first.addr);
    remove_registration(entry, removal);
  }
}

// A leader that lost its term must not take its id back from the new one. The state version is the
// Raft term (Gantry) or the controller's epoch (Apache); brokers without either always say 0.
bool RouteTable::fenced(const Broker& broker, const protocol::RegisterBrokerHeader& header,
                        const protocol::DataVersion& version, ChannelId channel) const {
  const std::string& holder_addr = broker.data.broker_addrs.at(header.broker_id);
  const auto holder = live_.find(LiveKey{header.cluster_name, holder_addr});
  if (holder == live_.end()) return false;
  // Over its own connection a broker may say what it likes about its own address. The same address
  // over another connection is either its next life, which the closing of the old connection lets
  // in, or a name that two brokers in turn stand behind.
  if (holder_addr == header.broker_addr && holder->second.channel == channel) return false;
  return holder->second.version.state_version > version.state_version;
}

RegisterResult RouteTable::fence(Broker& broker, const protocol::RegisterBrokerHeader& header,
                                 ChannelId channel) {
  auto& addrs = broker.data.broker_addrs;
  const std::string& holder_addr = addrs.at(header.broker_id);
  kLog.warn(
      "ignored a registration with an older state version broker={} id={} addr={} holder={} "
      "channel={}",
      header.broker_name, header.broker_id, header.broker_addr, holder_addr, channel);
  // What the loser registered before under another id is no longer true. An address shared with the
  // winner (a service name that follows the leader) stays: it is the winner's registration.
  if (holder_addr != header.broker_addr) {
    live_.erase(LiveKey{header.cluster_name, header.broker_addr});
    const auto gone =
        std::erase_if(addrs, [&](const auto& item) { return item.second == header.broker_addr; });
    if (gone != 0) cache_.clear();
  }
  RegisterResult result;
  result.outcome = RegisterOutcome::kFenced;
  return result;
}

RouteTable::Broker& RouteTable::broker_set(const protocol::RegisterBrokerHeader& header) {
  clusters_[header.cluster_name].insert(header.broker_name);
  auto& broker = brokers_[header.broker_name];
  auto& data = broker.data;
  if (data.broker_name.empty()) {
    data.cluster = header.cluster_name;
    data.broker_name = header.broker_name;
  }
  const bool acting_master = header.enable_acting_master.value_or(false);
  // Routes show the master's zone.
  const bool names_zone = header.broker_id == protocol::kMasterBrokerId ||
                          !data.broker_addrs.contains(protocol::kMasterBrokerId);
  const std::optional<std::string> zone = names_zone ? header.zone_name : data.zone_name;
  if (data.enable_acting_master != acting_master || data.zone_name != zone) {
    data.enable_acting_master = acting_master;
    data.zone_name = zone;
    cache_.clear();
  }
  if (header.zone_name) {
    constexpr std::size_t kZonesMax = 8;  // as many as a set has members
    std::erase(broker.zones, *header.zone_name);
    if (broker.zones.size() == kZonesMax) broker.zones.erase(broker.zones.begin());
    broker.zones.push_back(*header.zone_name);
  }
  return broker;
}

bool RouteTable::put_address(Broker& broker, const protocol::RegisterBrokerHeader& header) {
  auto& addrs = broker.data.broker_addrs;
  // A broker that changed its role has one id only: the new one.
  const auto moved = std::erase_if(addrs, [&](const auto& item) {
    return item.second == header.broker_addr && item.first != header.broker_id;
  });
  const auto [it, first] = addrs.try_emplace(header.broker_id, header.broker_addr);
  if (moved != 0 || first || it->second != header.broker_addr) {
    if (!first || moved != 0) {
      kLog.info("broker changed role or address broker={} id={} addr={} before={}",
                header.broker_name, header.broker_id, header.broker_addr, it->second);
    }
    it->second = header.broker_addr;
    cache_.clear();
  }
  return first;
}

// If another broker has begun a round meanwhile, this one's first parts no longer count, so its
// last part proves nothing about the topics that were not named.
TopicsLeft RouteTable::topics_to_take(Broker& broker, const protocol::TopicConfigTable& table,
                                      const protocol::RegistrationPart& part, ChannelId channel,
                                      bool deletes_unlisted) const {
  if (part.begins_round) {
    ++broker.round;
    broker.round_channel = channel;
    if (std::exchange(broker.outdated, false)) broker.rewrites = true;
  }
  const bool complete = part.ends_round && broker.round_channel == channel;
  const bool deletes = complete && deletes_unlisted && table.mapping_infos.empty();
  const bool rewrite_all = broker.rewrites || broker.outdated || part.has_changes;
  if (complete) broker.rewrites = false;
  return {.broker_name = broker.data.broker_name,
          .table = &table,
          .rewrite_all = rewrite_all,
          .unchecked = deletes ? broker.topics.size() : 0,
          .topic = table.topics.begin(),
          .mapping = table.mapping_infos.begin()};
}

void RouteTable::take_more_topics(RegisterResult& result) {
  const auto broker = brokers_.find(result.topics_left->broker_name);
  bool more = broker != brokers_.end();
  for (int taken = 0; more && taken < kTopicsAtOnce; ++taken) {
    more = take_next_topic(broker->second, result);
  }
  if (!more) result.topics_left.reset();
}

bool RouteTable::take_next_topic(Broker& broker, RegisterResult& result) {
  TopicsLeft& left = *result.topics_left;
  const protocol::TopicConfigTable& table = *left.table;
  Result<void> taken;
  left.unchecked = std::min(left.unchecked, broker.topics.size());
  if (left.unchecked > 0) {
    Topics::value_type& topic = *broker.topics[--left.unchecked];
    const bool named = find_on(topic.second, left.broker_name)->round == broker.round ||
                       table.topics.contains(topic.first);
    if (!named) remove_from_topic(topic, broker);
  } else if (left.topic != table.topics.end()) {
    const auto& [name, config] = *left.topic++;
    if (!left.rewrite_all || result.no_capacity) {
      const auto it = topics_.find(name);
      const bool known = it != topics_.end() && holds(it->second, left.broker_name);
      if (known) find_on(it->second, left.broker_name)->round = broker.round;
      if (known ? !left.rewrite_all : result.no_capacity.has_value()) return true;
    }
    const bool only_readable = broker.data.enable_acting_master &&
                               !broker.data.broker_addrs.contains(protocol::kMasterBrokerId);
    const std::int32_t perm = only_readable ? config.perm & ~protocol::kPermWrite : config.perm;
    taken = put_queues(
        name, broker,
        TopicQueues{config.read_queue_nums, config.write_queue_nums, perm, config.topic_sys_flag});
  } else if (left.mapping != table.mapping_infos.end()) {
    const auto& [name, info] = *left.mapping++;
    const auto topic = topics_.find(name);
    // A mapping without queues cannot be looked up.
    if (topic == topics_.end()) return true;
    if (!left.rewrite_all && topic->second.mappings.contains(info.broker_name)) return true;
    taken = put_mapping(topic->second, info);
    cache_.erase(name);
  } else {
    return false;
  }
  if (!taken) result.no_capacity = std::move(taken).error();
  return true;
}

void RouteTable::point_to_master(const Broker& broker, const protocol::RegisterBrokerHeader& header,
                                 RegisterResult& result) const {
  const auto master = broker.data.broker_addrs.find(protocol::kMasterBrokerId);
  if (master == broker.data.broker_addrs.end()) return;
  const auto live = live_.find(LiveKey{header.cluster_name, master->second});
  if (live == live_.end()) return;
  result.master_addr = master->second;
  result.ha_server_addr = live->second.ha_server_addr;
}

bool RouteTable::heartbeat(std::string_view cluster, std::string_view broker_addr,
                           std::int64_t now_ms) {
  const auto it = live_.find(LiveKey{std::string(cluster), std::string(broker_addr)});
  if (it == live_.end()) return false;
  it->second.last_update_ms = now_ms;
  return true;
}

DataVersionAnswer RouteTable::query_data_version(std::string_view cluster,
                                                 std::string_view broker_addr,
                                                 const protocol::DataVersion& version,
                                                 std::int64_t now_ms) {
  DataVersionAnswer answer;
  const auto it = live_.find(LiveKey{std::string(cluster), std::string(broker_addr)});
  if (it == live_.end()) return answer;
  answer.recorded = it->second.version;
  answer.changed = it->second.version != version;
  if (!answer.changed) it->second.last_update_ms = now_ms;
  return answer;
}

Removal RouteTable::unregister_broker(std::string_view cluster, std::string_view broker_addr,
                                      std::string_view broker_name, ChannelId channel) {
  Removal removal;
  const auto it = live_.find(LiveKey{std::string(cluster), std::string(broker_addr)});
  if (it != live_.end()) {
    const Live& live = it->second;
    if (live.channel != channel && live.version.state_version > 0) {
      kLog.info(
          "ignored an unregistration: a newer connection has registered the address broker={} "
          "addr={}",
          broker_name, broker_addr);
      return removal;
    }
    live_.erase(it);
    ++removal.registrations;
    cache_.clear();  // its filter servers
  }
  kLog.info("broker unregistered cluster={} broker={} addr={}", cluster, broker_name, broker_addr);
  remove_address(broker_name, broker_addr, removal);
  return removal;
}

Removal RouteTable::channel_closed(ChannelId channel) {
  Removal removal;
  rivals_.withdraw(channel);
  for (auto it = live_.begin(); it != live_.end();) {
    const auto entry = it++;
    if (entry->second.channel != channel || entry->second.outlives_channel) continue;
    kLog.info("broker's connection closed cluster={} broker={} addr={}", entry->first.cluster,
              entry->second.broker_name, entry->first.addr);
    remove_registration(entry, removal);
  }
  return removal;
}

Removal RouteTable::expire(std::int64_t now_ms) {
  Removal removal;
  rivals_.expire(now_ms);
  absent_sets_.expire(now_ms);
  std::set<ChannelId> channels;
  for (auto it = live_.begin(); it != live_.end();) {
    const auto entry = it++;
    const Live& live = entry->second;
    if (now_ms - live.last_update_ms <= live.timeout_ms) continue;
    kLog.warn("broker expired cluster={} broker={} addr={} silent_ms={}", entry->first.cluster,
              live.broker_name, entry->first.addr, now_ms - live.last_update_ms);
    channels.insert(live.channel);
    remove_registration(entry, removal);
  }
  for (const ChannelId channel : channels) {
    if (!channel_in_use(channel)) removal.idle_channels.push_back(channel);
  }
  return removal;
}

bool RouteTable::channel_in_use(ChannelId channel) const {
  return std::ranges::any_of(live_, [&](const auto& e) { return e.second.channel == channel; });
}

void RouteTable::remove_registration(LiveTable::iterator entry, Removal& removal) {
  const std::string addr = entry->first.addr;
  const std::string broker_name = entry->second.broker_name;
  live_.erase(entry);
  ++removal.registrations;
  cache_.clear();
  remove_address(broker_name, addr, removal);
}

void RouteTable::remove_address(std::string_view broker_name, std::string_view addr,
                                Removal& removal) {
  const auto it = brokers_.find(broker_name);
  if (it == brokers_.end()) return;
  auto& data = it->second.data;
  const auto minimum = data.broker_addrs.begin();
  const bool minimum_went = minimum != data.broker_addrs.end() && minimum->second == addr;
  if (std::erase_if(data.broker_addrs, [&](const auto& e) { return e.second == addr; }) != 0) {
    cache_.clear();
  }
  if (data.broker_addrs.empty()) {
    if (serves_applications(it->second)) absent_sets_.add(it->first, addr);
    remove_broker_set(it);
    return;
  }
  if (!data.enable_acting_master) return;
  clear_write_without_master(it->second);
  if (minimum_went) {
    auto change = min_id_change(data, true);
    change.offline_broker_addr = std::string(addr);
    removal.min_broker_id_changes.push_back(std::move(change));
  }
}

bool RouteTable::serves_applications(const Broker& broker) {
  return std::ranges::any_of(broker.topics, [&](Topics::value_type* topic) {
    return (find_on(topic->second, broker.data.broker_name)->queues.perm & protocol::kPermRead) !=
               0 &&
           AbsentSets::is_application_topic(topic->first, broker.data);
  });
}

void RouteTable::remove_broker_set(BrokerSets::iterator broker) {
  const auto& topics = broker->second.topics;
  while (!topics.empty()) remove_from_topic(*topics.back(), broker->second);
  for (auto it = clusters_.begin(); it != clusters_.end();) {
    it->second.erase(broker->first);
    it = it->second.empty() ? clusters_.erase(it) : std::next(it);
  }
  cache_.clear();
  brokers_.erase(broker);
}

// With acting masters a set without its master stays readable, and its routes must say read-only.
void RouteTable::clear_write_without_master(const Broker& broker) {
  if (broker.data.broker_addrs.contains(protocol::kMasterBrokerId)) return;
  change_perm(broker.data.broker_name, PermChange::kWipeWrite);
}

}  // namespace gantry::namesrv

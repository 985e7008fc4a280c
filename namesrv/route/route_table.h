// SPDX-License-Identifier: Apache-2.0
// What a NameServer knows: which brokers exist, at which addresses, and which queues of which topic
// they hold. Pure logic: no sockets, no clock (callers pass steady milliseconds), no threads. One
// object per NameServer, owned by NamesrvApp and only touched on its shard.
//
// Nothing here is stored on disk: brokers register again every 30 s, so a NameServer that starts
// empty is complete after one round. Rules and deviations: docs/reference/protocol/namesrv.md.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/string_hash.h"
#include "memory/memory_budget.h"
#include "namesrv/route/absent_sets.h"
#include "namesrv/route/rival_claims.h"
#include "namesrv/route/route_cache.h"
#include "namesrv/route/route_view.h"
#include "protocol/cluster_info.h"
#include "protocol/data_version.h"
#include "protocol/register_broker.h"
#include "protocol/route_data.h"
#include "protocol/topic_list.h"

namespace gantry::namesrv {

// The connection a registration came over: net::ConnectionId, repeated here so that the table needs
// nothing of libs/net.
using ChannelId = std::uint64_t;

// A registration expires after this time, unless the broker sets heartbeatTimeoutMillis.
inline constexpr std::int64_t kBrokerTimeoutMsDefault = 120'000;

struct RouteTableOptions {
  bool support_acting_master = false;
  bool delete_topic_with_broker_registration = false;
  // The same, but only for brokers whose registrations list all their topics.
  bool delete_topic_with_full_registration = false;
  std::size_t route_cache_bytes_max = 64U << 20U;
  std::size_t topic_bytes_max = memory::kUnlimited, broker_bytes_max = memory::kUnlimited;
};

// The smallest broker id of a broker set changed: whom to tell, and what (code 905).
struct MinBrokerIdChange {
  std::string broker_name;
  std::int64_t min_broker_id = 0;
  std::string min_broker_addr;
  std::optional<std::string> offline_broker_addr;  // set when an address went away
  std::optional<std::string> ha_broker_addr;       // set when an address came
  std::vector<std::string> notify;                 // broker addresses to tell

  bool operator==(const MinBrokerIdChange&) const = default;
};

enum class RegisterOutcome {
  kAccepted,
  kFenced,      // an older state version than the id's holder, or its rival: answered, not taken
  kRefused,     // one single topic from a broker that never registered as a whole
  kNoCapacity,  // for another broker
};

// The topics of a registration that the table has not taken yet; see RouteTable::take_more_topics.
struct TopicsLeft {
  std::string broker_name;
  const protocol::TopicConfigTable* table = nullptr;
  bool rewrite_all = false;
  std::size_t unchecked = 0;  // of the broker's topics, which go unless this round has named them
  decltype(table->topics)::const_iterator topic;
  decltype(table->mapping_infos)::const_iterator mapping;
};

struct RegisterResult {
  RegisterOutcome outcome = RegisterOutcome::kAccepted;
  // For a slave: where its master is, when that is registered.
  std::optional<std::string> master_addr;
  std::optional<std::string> ha_server_addr;
  std::optional<MinBrokerIdChange> min_broker_id_change;
  // The address of another live broker that has the same name, and keeps the route.
  std::optional<std::string> rival;
  bool replaces_store = false;  // the previous master of this name had an unrelated store
  // Why the broker was not taken, or else why some of its new topics were left out.
  std::optional<Error> no_capacity;
  std::optional<TopicsLeft> topics_left;
};

struct Removal {
  std::size_t registrations = 0;         // how many live entries went
  std::vector<ChannelId> idle_channels;  // connections that hold no registration any more
  std::vector<MinBrokerIdChange> min_broker_id_changes;
};

struct DataVersionAnswer {
  bool changed = true;                            // the broker's version is not the recorded one
  std::optional<protocol::DataVersion> recorded;  // nothing when the broker is unknown
};

struct RouteTableStats {
  std::size_t topics = 0, clusters = 0, broker_sets = 0, registrations = 0;
  std::size_t cached_routes = 0, cached_route_bytes = 0;
  std::size_t contested_places = 0;  // names and ids that two brokers claim
  std::size_t topic_bytes = 0;
};

enum class UnitFilter { kUnit, kUnitSub, kUnitSubButNotUnit };

class RouteTable {
 public:
  explicit RouteTable(RouteTableOptions options);
  ~RouteTable();
  RouteTable(const RouteTable&) = delete;
  RouteTable& operator=(const RouteTable&) = delete;

  void set_options(const RouteTableOptions& options);

  // --- registrations (103, 104, 322, 904, closed connections, expiry) ---
  RegisterResult register_broker(const protocol::RegisterBrokerHeader& header,
                                 const protocol::RegisterBrokerBody& body, ChannelId channel,
                                 std::int64_t now_ms, const protocol::RegistrationPart& part = {});
  // One call takes only kTopicsAtOnce, so that others are served in between. The caller goes on
  // with this until `result` has no topics left. It keeps the body, and registers nobody meanwhile.
  void take_more_topics(RegisterResult& result);
  static constexpr int kTopicsAtOnce = 4000;
  // A broker that says goodbye. Ignored when another open connection holds that address with a
  // state version above 0: then a newer leader lives there already.
  Removal unregister_broker(std::string_view cluster, std::string_view broker_addr,
                            std::string_view broker_name, ChannelId channel);
  Removal channel_closed(ChannelId channel);
  Removal expire(std::int64_t now_ms);
  // False when (cluster, address) is not registered.
  bool heartbeat(std::string_view cluster, std::string_view broker_addr, std::int64_t now_ms);
  DataVersionAnswer query_data_version(std::string_view cluster, std::string_view broker_addr,
                                       const protocol::DataVersion& version, std::int64_t now_ms);

  // --- operator commands (205, 327, 216, 217): how many topics changed ---
  std::int32_t wipe_write_perm(std::string_view broker_name);
  std::int32_t add_write_perm(std::string_view broker_name);
  void delete_topic(std::string_view topic);
  void delete_topic(std::string_view topic, std::string_view cluster);
  Result<std::int32_t> register_topic(std::string_view topic,
                                      const std::vector<protocol::QueueData>& queue_datas);

  // --- answers ---
  // The route as JSON, or null when the topic is unknown. Valid until the next call.
  const std::string* route_json(std::string_view topic, RouteView view = RouteView::kInner);
  // Nothing as well when no broker of the topic has an address in that view.
  std::optional<protocol::TopicRouteData> route(std::string_view topic,
                                                RouteView view = RouteView::kInner) const;
  // Keeps only what a client of `zone` should use: the sets with a member in that zone, and those
  // without a master (their consumers must find a slave wherever it is).
  void keep_zone(protocol::TopicRouteData& route, std::string_view zone) const;
  protocol::ClusterInfo cluster_info(RouteView view = RouteView::kInner) const;
  // The haServerAddr of each master of the cluster, separated by semicolons.
  std::string replication_addresses(std::string_view cluster) const;
  protocol::BrokerMemberGroup member_group(std::string_view cluster, std::string_view broker_name,
                                           RouteView view = RouteView::kInner) const;
  // Errors: no client could read the answer.
  Result<protocol::TopicList> all_topics() const;
  Result<protocol::TopicList> topics_of_cluster(std::string_view cluster) const;
  Result<protocol::TopicList> unit_topics(UnitFilter filter) const;
  protocol::TopicList system_topics(RouteView view = RouteView::kInner) const;
  RouteTableStats stats() const;
  const RivalClaims& rivals() const { return rivals_; }
  const AbsentSets& absent_sets() const { return absent_sets_; }
  bool has_master() const;
  bool has_set(std::string_view name) const { return brokers_.contains(name); }

 private:
  template <class Wanted>
  Result<protocol::TopicList> topics_where(Wanted is_wanted) const;

  struct TopicQueues {
    std::int32_t read_queue_nums = 0;
    std::int32_t write_queue_nums = 0;
    std::int32_t perm = 0;
    std::int32_t topic_sys_flag = 0;
    bool operator==(const TopicQueues&) const = default;
  };
  struct Topic;
  // A broker set. Its address is stable; topics point at it.
  struct Broker {
    protocol::BrokerData data;
    std::vector<std::pair<const std::string, Topic>*> topics;  // in no order
    std::uint32_t round = 0;      // counts the rounds of registrations that have begun
    ChannelId round_channel = 0;  // over which the last one began
    bool outdated = false;        // its version has changed since then
    bool rewrites = false;        // it had changed before, and no round has been completed since
    bool is_write_wiped = false;  // by code 205; registrations do not restore the permission
    // The zones in which its members have registered, oldest first. A zone stays when its member
    // leaves, so that a restart or a failover takes no route away.
    std::vector<std::string> zones;
    // Until then, unrelated stores cannot take the name. Each registration of a master extends it.
    std::int64_t reserved_until_ms = 0;
    // Its absence from the outer view stands in the log.
    mutable bool said_to_be_missing = false;
  };
  struct TopicOnBroker {
    Broker* broker = nullptr;
    TopicQueues queues;
    std::uint32_t index = 0;  // in the broker's topics
    std::uint32_t round = 0;  // in which the broker last named it
  };
  using Mappings = std::map<std::string, protocol::TopicQueueMappingInfo, std::less<>>;
  struct Topic {
    std::vector<TopicOnBroker> on_brokers;  // sorted by broker name; never empty
    Mappings mappings;                      // by broker name; static topics of Java brokers
  };
  using Topics = StringMap<Topic>;
  struct LiveKey {
    std::string cluster;
    std::string addr;
    auto operator<=>(const LiveKey&) const = default;
  };
  struct Live {
    std::string broker_name;
    std::int64_t last_update_ms = 0;
    std::int64_t timeout_ms = 0;
    protocol::DataVersion version;
    ChannelId channel = 0;
    std::string ha_server_addr;
    std::vector<std::string> filter_servers;
    std::string external_addr;  // empty: none
    bool outlives_channel = false;
    std::string store_ids;  // empty for Apache's brokers and earlier releases
  };
  using LiveTable = std::map<LiveKey, Live>;
  using BrokerSets = std::map<std::string, Broker, std::less<>>;
  enum class PermChange { kWipeWrite, kAddWrite };

  // Returns the address of the broker that keeps the route, if this registration is its rival.
  std::optional<std::string> rival_of(const protocol::RegisterBrokerHeader& header,
                                      const protocol::DataVersion& version, ChannelId channel,
                                      std::int64_t now_ms);
  // Returns an address of the set, if the registration comes from an unrelated store.
  std::optional<std::string> unrelated_holder(const Broker& broker,
                                              const protocol::RegisterBrokerHeader& header,
                                              ChannelId channel) const;
  const Live* find_live(const Broker& broker, std::string_view addr) const;
  // Removes the registrations that unrelated stores have made under this master's name.
  void remove_other_stores(const protocol::RegisterBrokerHeader& master);
  bool fenced(const Broker& broker, const protocol::RegisterBrokerHeader& header,
              const protocol::DataVersion& version, ChannelId channel) const;
  RegisterResult fence(Broker& broker, const protocol::RegisterBrokerHeader& header,
                       ChannelId channel);
  Broker& broker_set(const protocol::RegisterBrokerHeader& header);
  // Records the broker's address. Returns true if its id was not registered before.
  bool put_address(Broker& broker, const protocol::RegisterBrokerHeader& header);
  TopicsLeft topics_to_take(Broker& broker, const protocol::TopicConfigTable& table,
                            const protocol::RegistrationPart& part, ChannelId channel,
                            bool deletes_unlisted) const;
  // False: none is left. A topic without room is left out, and `result` says why.
  bool take_next_topic(Broker& broker, RegisterResult& result);
  Result<void> put_queues(std::string_view topic, Broker& broker, TopicQueues queues);
  Result<void> put_mapping(Topic& topic, const protocol::TopicQueueMappingInfo& info);
  void erase_topic(Topics::value_type& topic);
  static void unlist(const TopicOnBroker& on);
  static std::size_t footprint(const Topics::value_type& topic);
  Result<void> admit(const protocol::RegisterBrokerHeader& header,
                     const protocol::RegisterBrokerBody& body);
  std::size_t broker_bytes() const;
  void point_to_master(const Broker& broker, const protocol::RegisterBrokerHeader& header,
                       RegisterResult& result) const;

  void remove_registration(LiveTable::iterator entry, Removal& removal);
  void remove_address(std::string_view broker_name, std::string_view addr, Removal& removal);
  static bool serves_applications(const Broker& broker);
  void remove_broker_set(BrokerSets::iterator broker);
  // The topic goes with its last broker.
  void remove_from_topic(Topics::value_type& topic, const Broker& broker);
  void clear_write_without_master(const Broker& broker);
  bool channel_in_use(ChannelId channel) const;

  std::int32_t change_perm(std::string_view broker_name, PermChange change);
  static std::vector<TopicOnBroker>::iterator find_on(Topic& topic, std::string_view broker_name);
  static bool holds(const Topic& topic, std::string_view broker_name);
  void add_filter_servers(const protocol::BrokerData& broker,
                          protocol::TopicRouteData& route) const;
  // The broker set as that view has it; nothing when it has no address there.
  std::optional<protocol::BrokerData> shown(const Broker& broker, RouteView view) const;
  std::string_view external_addr(const Broker& broker) const;

  RouteTableOptions options_;
  Topics topics_;
  BrokerSets brokers_;
  std::map<std::string, std::set<std::string, std::less<>>, std::less<>> clusters_;
  LiveTable live_;
  RouteCache cache_;
  RivalClaims rivals_;
  AbsentSets absent_sets_;
  memory::MemoryBudget topic_budget_{"topics"}, broker_budget_{"brokers"};
  std::size_t topic_bytes_ = 0;
};

}  // namespace gantry::namesrv

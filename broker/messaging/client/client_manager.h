// SPDX-License-Identifier: Apache-2.0
// Tracks connected producers and consumers by group, and their subscriptions. The tables are built
// in memory from heartbeats; SubscriptionReplicator replicates only the subscriptions. When a
// group's members or topics change, its consumers are told to rebalance. Log shard only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/string_hash.h"
#include "broker/common/refusal.h"
#include "broker/common/topic_check.h"
#include "broker/messaging/client/client_session.h"
#include "broker/messaging/client/group_resolver.h"
#include "broker/messaging/client/member_subscriptions.h"
#include "broker/messaging/client/subscription_replicator.h"
#include "broker/messaging/context.h"
#include "broker/messaging/quota/creation_quota.h"
#include "memory/memory_budget.h"
#include "protocol/client_connection.h"
#include "protocol/heartbeat.h"
#include "runtime/slices.h"

namespace gantry::broker {

struct ClientChannel {
  std::shared_ptr<ClientSession> session;
  SessionId id = 0;
  std::string client_id;
  protocol::Language language = protocol::Language::kUnknown;
  std::int32_t version = 0;
  std::string address;  // "ip:port"
  std::string_view protocol = "remoting";
  // Checks the client's permission for a topic. Any client can join any producer group, so without
  // this it could read others' messages in transaction checks.
  TopicCheck may{};
  std::string user{};  // empty without authentication
  std::int64_t last_heartbeat_ms = 0;
  std::size_t topics_hash = 0;  // a hash of a consumer's subscribed topics, or 0 if unknown
  MemberSubscriptions::Key subscriptions_key = 0;
};

struct Subscription {
  protocol::SubscriptionData data;
  std::int64_t last_seen_ms = 0;
  // Where a CONSUME_FROM_LAST_OFFSET group starts if it has no stored offset: the end of the
  // committed log when this subscription was first seen.
  std::optional<LogPosition> begins_at{};
  SessionId reported_by = 0;
};

struct ConsumerGroup {
  protocol::ConsumeType consume_type = protocol::ConsumeType::kPassively;
  protocol::MessageModel message_model = protocol::MessageModel::kClustering;
  protocol::ConsumeFromWhere consume_from_where = protocol::ConsumeFromWhere::kLastOffset;
  std::map<SessionId, ClientChannel> channels;
  std::map<std::string, Subscription, std::less<>> subscriptions;  // by topic
  std::int32_t fingerprint = 0;
  MemberSubscriptions member_subscriptions{};
  std::int64_t online_since_ms = 0;  // by the monotonic clock

  const protocol::SubscriptionData* subscription(std::string_view topic) const {
    const auto it = subscriptions.find(topic);
    return it == subscriptions.end() ? nullptr : &it->second.data;
  }
  const ClientChannel* channel_of(std::string_view client_id) const;
  std::vector<std::string> client_ids() const;  // sorted, without duplicates
};

struct ProducerGroup {
  std::map<SessionId, ClientChannel> channels;
};

// The limits of one heartbeat. Even a client with many groups stays far below them.
inline constexpr std::size_t kHeartbeatGroupsMax = 2000;
inline constexpr std::size_t kHeartbeatSubscriptionsMax = 10000;

class ClientManager final : private LifecycleListener {
 public:
  ClientManager(MessagingContext& context, GroupResolver& groups, CreationQuota& creations,
                HasBacklog has_backlog);

  // Called once an accepted heartbeat is processed, possibly before take_heartbeat() returns. The
  // argument is true if the client's subscriptions might have changed.
  using WhenTaken = std::move_only_function<void(bool subscription_changed)>;
  Verdict take_heartbeat(ClientChannel client, std::string_view user, protocol::HeartbeatData data,
                         WhenTaken done);
  // Removes the client from the groups. An empty name is ignored.
  void unregister(SessionId session, const std::string& producer_group,
                  const std::string& consumer_group);
  void on_session_ended(SessionId session) override;

  // Returns null if the group is offline. The pointer is valid until the next heartbeat or
  // disconnect.
  const ConsumerGroup* consumers(std::string_view group) const;
  // Grows whenever an online group's subscriptions or message model change.
  std::uint64_t subscriptions_version() const { return subscriptions_version_; }
  const ProducerGroup* producers(std::string_view group) const;
  // Returns the connected producer with this client id, or null.
  std::shared_ptr<ClientSession> producer_of(std::string_view client_id) const;
  // Whether the connection is registered as a producer under this client id.
  bool is_producer(const ClientChannel& client) const;
  const std::map<std::string, ConsumerGroup, std::less<>>& all_consumers() const {
    return consumers_;
  }
  const std::map<std::string, ProducerGroup, std::less<>>& all_producers() const {
    return producers_;
  }
  // Makes an online CONSUME_FROM_LAST_OFFSET group start at the current end of its queues. Without
  // this, deleting its offsets would rewind it to where it first subscribed.
  void begin_anew(std::string_view group);
  // Ends the subscriptions that the online group has dropped and in which it has no backlog now.
  // The caller knows that its consumers have reported all their topics.
  void end_dropped_subscriptions(const std::string& group);
  // Groups with a live subscription of `topic`, sorted.
  std::vector<std::string> groups_subscribing(std::string_view topic) const;

 private:
  // Creates the replicator on first use. It needs storage.proposals(), which does not exist until
  // the storage has started.
  SubscriptionReplicator& replicator();
  void on_leading(Term term) override;
  void on_following() override;
  // A heartbeat in progress. A large one is processed in parts, between other requests.
  struct Heartbeat {
    WhenTaken done;
    ClientChannel channel;
    std::string user;
    protocol::HeartbeatData data;
    std::size_t next = 0;  // index into data.consumers
    bool subscription_changed = false;
    std::size_t growth = 0;  // expected growth of the client tables, reserved in bytes_
    std::size_t bytes = 0;   // the memory of `data`, counted in waiting_bytes_
  };
  Result<void> admit(Heartbeat& heartbeat);
  void keep_alive(const Heartbeat& refused);
  // Registers the next batch of the heartbeat's groups. Returns true if none remain.
  bool take_part(Heartbeat& heartbeat);
  void take_consumer(Heartbeat& heartbeat, const protocol::ConsumerData& data);
  void take_producers(const Heartbeat& heartbeat);
  void go_on_with_heartbeats();
  void stop_waiting(const Heartbeat& heartbeat);
  static void forget_group(Heartbeat& heartbeat, std::string_view producer,
                           std::string_view consumer);
  // True when the group's members or topics changed.
  bool register_consumer(const ClientChannel& channel, const protocol::ConsumerData& data,
                         const protocol::HeartbeatData& heartbeat);
  bool update_subscriptions(ConsumerGroup& group, const protocol::ConsumerData& data,
                            const ClientChannel& channel);
  using Channels = std::map<SessionId, ClientChannel>;
  template <class Group>
  void put_channel(std::string_view name, Group& group, const ClientChannel& channel);
  template <class Gone>
  bool erase_subscriptions(ConsumerGroup& group, Gone&& gone);
  void forget_client_id(SessionId session);
  void remove_producer(const std::string& group, SessionId session);
  void remove_consumer(const std::string& group, SessionId session);
  void wake_consumers_of_silent_leader();
  bool is_notified(const std::string& name, const ConsumerGroup& group) const;
  void notify_group(std::string_view group);
  void notify_group_soon(const std::string& group);
  void expire();
  // Wall time that ignores changes of the system clock, which could otherwise expire clients.
  std::int64_t now_ms() const { return start_ms_ + context_.clock.steady_us() / 1000; }

  MessagingContext& context_;
  GroupResolver& groups_;
  CreationQuota& creations_;
  HasBacklog has_backlog_;
  const std::int64_t start_ms_;  // the wall time at which the monotonic clock was 0
  std::map<std::string, ConsumerGroup, std::less<>> consumers_;
  std::uint64_t subscriptions_version_ = 0;
  std::map<std::string, ProducerGroup, std::less<>> producers_;
  std::unordered_map<SessionId, std::set<std::string>> consumer_groups_of_;
  std::unordered_map<SessionId, std::set<std::string>> producer_groups_of_;
  StringMap<ClientChannel> producer_clients_;  // maps a client id to its newest connection
  std::unordered_map<SessionId, std::string> client_id_of_;
  std::unique_ptr<SubscriptionReplicator> replicator_;
  // Heartbeats that are too large for one loop iteration. The front entry is being processed.
  std::deque<Heartbeat> long_heartbeats_;
  memory::MemoryBudget memory_budget_, waiting_budget_;
  // The memory of the client tables, plus what the queued heartbeats are expected to add to them.
  std::size_t bytes_ = 0;
  std::size_t waiting_bytes_ = 0;  // the memory that long_heartbeats_ itself uses
  std::set<std::string> groups_to_notify_;
  runtime::Slices expiring_{context_.loop, context_.clock};
  std::unique_ptr<runtime::Timer> expiry_timer_, replicator_timer_, silence_timer_,
      heartbeat_timer_, notify_timer_;
};

}  // namespace gantry::broker

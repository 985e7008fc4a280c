// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/client/client_manager.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/rare_branch.h"
#include "broker/common/memory_budgets.h"
#include "broker/messaging/append/topic_resolver.h"
#include "broker/messaging/client/client_footprint.h"
#include "broker/messaging/client/wake_schedule.h"
#include "logging/log.h"
#include "replog/replica.h"
#include "runtime/process_limits.h"
#include "state/footprint.h"
#include "state/name_rules.h"

namespace gantry::broker {
namespace {

using protocol::ResponseCode;
constexpr Logger kLog("clients");
constexpr std::chrono::milliseconds kExpiryPeriod{10000};
constexpr std::chrono::milliseconds kReplicatorPeriod{500};
// How often a follower checks for a silent leader, and how long a silence must last. The limit
// spans several Raft heartbeats, but consumers are still told to rebalance before an election
// starts.
constexpr std::chrono::milliseconds kSilenceCheckPeriod{100};
constexpr std::chrono::milliseconds kLeaderSilenceMax{400};
// Heartbeat processing is measured in work units, one per subscription. A group costs more, because
// the broker might have to create it and its retry topic.
constexpr std::size_t kWorkPerGroup = 30;
constexpr std::size_t kWorkPerIteration = 1000;

std::size_t work_of(const protocol::ConsumerData& data) {
  return kWorkPerGroup + data.subscriptions.size();
}

// Keeps only each group's last entry in a heartbeat, because every entry is costly to process.
void drop_repeated_groups(std::vector<protocol::ConsumerData>& consumers) {
  std::map<std::string, std::size_t> left;
  for (const protocol::ConsumerData& data : consumers) ++left[data.group_name];
  std::erase_if(consumers, [&](const auto& data) { return --left[data.group_name] > 0; });
}

// Returns the reason if the heartbeat exceeds a limit, and otherwise an empty string.
std::string too_much(const protocol::HeartbeatData& data) {
  const std::size_t groups = data.consumers.size() + data.producer_groups.size();
  if (groups > kHeartbeatGroupsMax) {
    return fmt::format("the heartbeat has {} groups, at most {} are allowed per client", groups,
                       kHeartbeatGroupsMax);
  }
  std::size_t subscriptions = 0;
  for (const protocol::ConsumerData& consumer : data.consumers) {
    subscriptions += consumer.subscriptions.size();
  }
  if (subscriptions <= kHeartbeatSubscriptionsMax) return {};
  return fmt::format("the heartbeat has {} subscriptions, at most {} are allowed per client",
                     subscriptions, kHeartbeatSubscriptionsMax);
}

// Whether a group without stored offsets should skip the existing messages of `topic`. Pull
// consumers (kActively) choose their start themselves.
bool begins_now(const protocol::ConsumerData& data, std::string_view topic) {
  return data.consume_from_where == protocol::ConsumeFromWhere::kLastOffset &&
         data.consume_type != protocol::ConsumeType::kActively &&
         data.message_model == protocol::MessageModel::kClustering && !state::is_retry_topic(topic);
}

// A remoting consumer asks for order itself. A gRPC consumer cannot, so its group has to.
Delivery delivery_for(const state::Proposals& tables, const ClientChannel& channel,
                      const protocol::ConsumerData& data) {
  const auto is_fifo = [&](const protocol::SubscriptionData& subscription) {
    const protocol::TopicConfig* const topic = tables.find_topic(subscription.topic);
    return topic != nullptr && topic->message_type() == "FIFO";
  };
  return channel.protocol == "grpc" && std::ranges::any_of(data.subscriptions, is_fifo)
             ? Delivery::kInOrder
             : Delivery::kConcurrent;
}

}  // namespace

const ClientChannel* ConsumerGroup::channel_of(std::string_view client_id) const {
  for (const auto& [id, channel] : channels) {
    if (channel.client_id == client_id) return &channel;
  }
  return nullptr;
}

std::vector<std::string> ConsumerGroup::client_ids() const {
  std::set<std::string> ids;
  for (const auto& [id, channel] : channels) ids.insert(channel.client_id);
  return {ids.begin(), ids.end()};
}

ClientManager::ClientManager(MessagingContext& context, GroupResolver& groups,
                             CreationQuota& creations, HasBacklog has_backlog)
    : LifecycleListener(context.lifecycle, Stage::kTables),
      context_(context),
      groups_(groups),
      creations_(creations),
      has_backlog_(std::move(has_backlog)),
      start_ms_(context.clock.wall_ms() - context.clock.steady_us() / 1000),
      memory_budget_("clients and their subscriptions",
                     client_bytes(runtime::process_limits().memory_bytes),
                     memory::Holds::kOfConnections),
      waiting_budget_("heartbeats waiting to be processed", memory_budget_.bytes_max(),
                      memory::Holds::kOfConnections) {
  expiry_timer_ = context_.loop.every(kExpiryPeriod, [this] { expire(); });
  replicator_timer_ = context_.loop.every(kReplicatorPeriod, [this] {
    replicator().write_due([this](const std::string& name) { return consumers(name); });
  });
  silence_timer_ = context_.loop.every(
      kSilenceCheckPeriod, [this, schedule = WakeSchedule(context.clock.steady_us())]() mutable {
        const auto& raft = context_.storage.raft();
        const auto silence = raft.leader_silent_ticks() * replog::ReplicaOptions().tick;
        const bool is_heard = silence < kLeaderSilenceMax;
        if (consumers_.empty()) return;
        const auto wake = schedule.advance(context_.clock.steady_us(), raft.leader(), is_heard);
        if (wake == WakeSchedule::Wake::kFirst)
          note_rare<"a silent leader makes consumers rebalance">();
        if (wake != WakeSchedule::Wake::kNo) wake_consumers_of_silent_leader();
      });
}

SubscriptionReplicator& ClientManager::replicator() {
  if (!replicator_) {
    storage::StoreView& storage = context_.storage;
    replicator_ = std::make_unique<SubscriptionReplicator>(storage.state(), storage.proposals(),
                                                           context_.clock, has_backlog_);
  }
  return *replicator_;
}

// Replicates the subscriptions that this member learned from heartbeats while it was a follower, in
// case the previous leader did not know them.
void ClientManager::on_leading(Term /*term*/) {
  for (const auto& [name, group] : consumers_) replicator().note(name, group, Heard::kPart);
}

void ClientManager::wake_consumers_of_silent_leader() {
  for (const auto& [name, group] : consumers_) {
    if (is_notified(name, group)) notify_group_soon(name);
  }
}

bool ClientManager::is_notified(const std::string& name, const ConsumerGroup& group) const {
  const auto* config = context_.storage.proposals().find_group(name);
  return group.message_model != protocol::MessageModel::kBroadcasting && config != nullptr &&
         config->notify_consumer_ids_changed_enable &&
         context_.config.real_time_notify_consumer_change;
}

void ClientManager::on_following() { replicator().forget_all(); }

const ConsumerGroup* ClientManager::consumers(std::string_view group) const {
  const auto it = consumers_.find(group);
  return it == consumers_.end() ? nullptr : &it->second;
}

std::shared_ptr<ClientSession> ClientManager::producer_of(std::string_view client_id) const {
  const auto it = producer_clients_.find(client_id);
  return it != producer_clients_.end() && it->second.session->is_open() ? it->second.session
                                                                        : nullptr;
}

bool ClientManager::is_producer(const ClientChannel& client) const {
  const auto it = client_id_of_.find(client.id);
  return it != client_id_of_.end() && it->second == client.client_id;
}

const ProducerGroup* ClientManager::producers(std::string_view group) const {
  const auto it = producers_.find(group);
  return it == producers_.end() ? nullptr : &it->second;
}

void ClientManager::begin_anew(std::string_view group) {
  const auto it = consumers_.find(group);
  if (it == consumers_.end()) return;
  for (auto& [topic, subscription] : it->second.subscriptions) {
    if (subscription.begins_at) subscription.begins_at = context_.storage.log().committed();
  }
}

void ClientManager::end_dropped_subscriptions(const std::string& group) {
  const ConsumerGroup* const online = consumers(group);
  if (online == nullptr) return;
  replicator().note(group, *online, Heard::kAll);
  replicator().flush(group, *online);
}

std::vector<std::string> ClientManager::groups_subscribing(std::string_view topic) const {
  std::vector<std::string> result;
  for (const auto& [name, group] : consumers_) {
    if (group.subscription(topic) != nullptr) result.push_back(name);
  }
  return result;
}

Verdict ClientManager::take_heartbeat(ClientChannel client, std::string_view user,
                                      protocol::HeartbeatData data, WhenTaken done) {
  if (std::string why = too_much(data); !why.empty()) {
    return refuse(ResponseCode::kSystemError, Cause::kRequestTooLarge, std::move(why));
  }
  drop_repeated_groups(data.consumers);
  client.last_heartbeat_ms = now_ms();
  Heartbeat heartbeat{.done = std::move(done),
                      .channel = std::move(client),
                      .user = std::string(user),
                      .data = std::move(data)};
  heartbeat.subscription_changed = heartbeat.data.heartbeat_fingerprint == 0;
  if (const auto admitted = admit(heartbeat); !admitted) {
    keep_alive(heartbeat);
    return std::unexpected(refusal_of(admitted.error()));
  }
  if (take_part(heartbeat)) return {};
  bytes_ += heartbeat.growth;
  waiting_bytes_ += heartbeat.bytes;
  long_heartbeats_.push_back(std::move(heartbeat));
  if (long_heartbeats_.size() == 1) go_on_with_heartbeats();
  return {};
}

Result<void> ClientManager::admit(Heartbeat& heartbeat) {
  heartbeat.growth = growth_by(*this, heartbeat.channel, heartbeat.data);
  GANTRY_TRY(memory_budget_.admit(bytes_, heartbeat.growth));
  std::size_t work = 0;
  for (const protocol::ConsumerData& data : heartbeat.data.consumers) work += work_of(data);
  if (work < kWorkPerIteration) return {};  // a small heartbeat is never queued
  heartbeat.bytes = footprint(heartbeat.data);
  return waiting_budget_.admit(waiting_bytes_, heartbeat.bytes);
}

// A rejected heartbeat still keeps the client's existing registrations from expiring.
void ClientManager::keep_alive(const Heartbeat& refused) {
  const std::int64_t now_ms = refused.channel.last_heartbeat_ms;
  const auto refresh = [&](Channels& channels) {
    const auto known = channels.find(refused.channel.id);
    if (known != channels.end()) known->second.last_heartbeat_ms = now_ms;
  };
  for (const std::string& name : refused.data.producer_groups) {
    if (const auto group = producers_.find(name); group != producers_.end()) {
      refresh(group->second.channels);
    }
  }
  for (const protocol::ConsumerData& data : refused.data.consumers) {
    const auto group = consumers_.find(data.group_name);
    if (group == consumers_.end()) continue;
    refresh(group->second.channels);
    for (const protocol::SubscriptionData& subscription : data.subscriptions) {
      const auto known = group->second.subscriptions.find(subscription.topic);
      if (known != group->second.subscriptions.end()) known->second.last_seen_ms = now_ms;
    }
  }
}

void ClientManager::stop_waiting(const Heartbeat& heartbeat) {
  bytes_ -= heartbeat.growth;
  waiting_bytes_ -= heartbeat.bytes;
}

void ClientManager::go_on_with_heartbeats() {
  heartbeat_timer_ = context_.loop.after(std::chrono::milliseconds(0), [this] {
    if (long_heartbeats_.empty()) return;
    if (take_part(long_heartbeats_.front())) {
      stop_waiting(long_heartbeats_.front());
      long_heartbeats_.pop_front();
    }
    if (!long_heartbeats_.empty()) go_on_with_heartbeats();
  });
}

bool ClientManager::take_part(Heartbeat& heartbeat) {
  const std::vector<protocol::ConsumerData>& consumers = heartbeat.data.consumers;
  std::size_t work = 0;
  while (heartbeat.next < consumers.size()) {
    if (work >= kWorkPerIteration) return false;
    const protocol::ConsumerData& data = consumers[heartbeat.next++];
    work += work_of(data);
    take_consumer(heartbeat, data);
  }
  take_producers(heartbeat);
  heartbeat.done(heartbeat.subscription_changed);
  return true;
}

void ClientManager::take_producers(const Heartbeat& heartbeat) {
  if (heartbeat.data.producer_groups.empty()) return;
  const ClientChannel& channel = heartbeat.channel;
  for (const std::string& group : heartbeat.data.producer_groups) {
    put_channel(group, producers_[group], channel);
    producer_groups_of_[channel.id].insert(group);
  }
  forget_client_id(channel.id);  // the connection may have used another client id before
  // Replies go to a client id, so no user may take it from another user's open connection.
  const auto holder = producer_clients_.find(channel.client_id);
  if (holder != producer_clients_.end() && holder->second.user != channel.user &&
      holder->second.session->is_open()) {
    return;
  }
  producer_clients_[channel.client_id] = channel;
  client_id_of_[channel.id] = channel.client_id;
  bytes_ += footprint_of_id(channel.client_id);
}

void ClientManager::forget_client_id(SessionId session) {
  const auto it = client_id_of_.find(session);
  if (it == client_id_of_.end()) return;
  const auto client = producer_clients_.find(it->second);
  if (client != producer_clients_.end() && client->second.id == session) {
    producer_clients_.erase(client);
  }
  bytes_ -= footprint_of_id(it->second);
  client_id_of_.erase(it);
}

template <class Group>
void ClientManager::put_channel(std::string_view name, Group& group, const ClientChannel& channel) {
  const auto [known, added] = group.channels.try_emplace(channel.id);
  if (!added) bytes_ -= footprint<Group>(name, known->second);
  const ClientChannel before = std::exchange(known->second, channel);
  known->second.topics_hash = before.topics_hash;
  known->second.subscriptions_key = before.subscriptions_key;
  bytes_ += footprint<Group>(name, channel);
}

template <class Gone>
bool ClientManager::erase_subscriptions(ConsumerGroup& group, Gone&& gone) {
  const auto erased = std::erase_if(group.subscriptions, [&](const auto& entry) {
    if (!gone(entry.second)) return false;
    bytes_ -= state::footprint(entry.second.data);
    ++subscriptions_version_;
    return true;
  });
  return erased > 0;
}

void ClientManager::take_consumer(Heartbeat& heartbeat, const protocol::ConsumerData& data) {
  const auto* config =
      groups_.find_or_create(data.group_name, heartbeat.user,
                             delivery_for(context_.storage.proposals(), heartbeat.channel, data));
  if (config == nullptr) return;
  const bool notify = config->notify_consumer_ids_changed_enable;
  if (context_.storage.leading()) {
    // Failure to create the retry topic is ignored here. The consumer gets the error later, when it
    // returns a message for a retry.
    std::ignore = TopicResolver(context_, creations_)
                      .retry_topic(data.group_name, config->retry_queue_nums, data.unit_mode);
  }
  const std::int32_t fingerprint = heartbeat.data.heartbeat_fingerprint;
  if (fingerprint != 0) {
    const ConsumerGroup* known = consumers(data.group_name);
    heartbeat.subscription_changed =
        heartbeat.subscription_changed || known == nullptr || known->fingerprint != fingerprint;
  }
  const bool changed = register_consumer(heartbeat.channel, data, heartbeat.data);
  replicator().note(data.group_name, consumers_[data.group_name],
                    heartbeat.data.without_sub ? Heard::kPart : Heard::kAll);
  if (changed && notify && context_.config.real_time_notify_consumer_change &&
      data.message_model != protocol::MessageModel::kBroadcasting) {
    notify_group(data.group_name);
  }
}

bool ClientManager::register_consumer(const ClientChannel& channel,
                                      const protocol::ConsumerData& data,
                                      const protocol::HeartbeatData& heartbeat) {
  ConsumerGroup& group = consumers_[data.group_name];
  if (group.channels.empty() || group.message_model != data.message_model) ++subscriptions_version_;
  if (group.channels.empty()) group.online_since_ms = context_.clock.steady_us() / 1000;
  group.consume_type = data.consume_type;
  group.message_model = data.message_model;
  group.consume_from_where = data.consume_from_where;
  group.fingerprint = heartbeat.heartbeat_fingerprint;
  const bool new_channel = !group.channels.contains(channel.id);
  put_channel(data.group_name, group, channel);
  consumer_groups_of_[channel.id].insert(data.group_name);
  if (new_channel) {
    kLog.info("consumer joined group={} client={} address={} language={}", data.group_name,
              channel.client_id, channel.address, protocol::language_name(channel.language));
  }
  bool changed = new_channel;
  if (!heartbeat.without_sub) {
    changed = update_subscriptions(group, data, channel) || changed;
  }
  return changed;
}

bool ClientManager::update_subscriptions(ConsumerGroup& group, const protocol::ConsumerData& data,
                                         const ClientChannel& channel) {
  const std::int64_t now_ms = channel.last_heartbeat_ms;
  ClientChannel& member = group.channels.at(channel.id);
  bytes_ -= group.member_subscriptions.bytes();
  member.subscriptions_key = group.member_subscriptions.set(
      member.subscriptions_key, data.subscriptions, member.client_id, context_.clock.wall_ms());
  bytes_ += group.member_subscriptions.bytes();
  std::size_t& topics_hash = member.topics_hash;
  topics_hash = 0;
  bool changed = false;
  std::set<std::string_view> listed;
  for (const protocol::SubscriptionData& subscription : data.subscriptions) {
    listed.insert(subscription.topic);
    if (!state::is_retry_topic(subscription.topic))
      topics_hash += std::hash<std::string>()(subscription.topic);
    const auto it = group.subscriptions.find(subscription.topic);
    if (it == group.subscriptions.end()) {
      Subscription added{subscription, now_ms, {}, channel.id};
      if (begins_now(data, subscription.topic)) {
        // A group that has consumed the topic before must skip nothing in its other queues.
        const bool is_new =
            context_.storage.offsets().queues(data.group_name, subscription.topic).empty();
        added.begins_at = is_new ? context_.storage.log().committed() : LogPosition(0);
      }
      bytes_ += state::footprint(subscription);
      group.subscriptions.emplace(subscription.topic, std::move(added));
      ++subscriptions_version_;
      changed = true;
      continue;
    }
    it->second.last_seen_ms = now_ms;
    // Normally, only a newer version replaces the stored subscription. If the consumer that
    // reported the stored one has left, any version with a different filter replaces it.
    const bool is_orphaned = !group.channels.contains(it->second.reported_by) &&
                             subscription.sub_string != it->second.data.sub_string;
    if (subscription.sub_version <= it->second.data.sub_version && !is_orphaned) continue;
    it->second.reported_by = channel.id;
    bytes_ -= state::footprint(it->second.data);
    bytes_ += state::footprint(subscription);
    it->second.data = subscription;
    ++subscriptions_version_;
  }
  // Unlike in RocketMQ, a topic stays while any member subscribes to it. Otherwise its filter, its
  // start and its lag would come and go with each heartbeat.
  if (group.member_subscriptions.differ()) {
    for (const auto& [key, variant] : group.member_subscriptions.variants()) {
      for (const auto& [topic, filter] : variant.filters) listed.insert(topic);
    }
  }
  const auto is_not_listed = [&](const Subscription& known) {
    return !listed.contains(known.data.topic);
  };
  return erase_subscriptions(group, is_not_listed) || changed;
}

void ClientManager::forget_group(Heartbeat& heartbeat, std::string_view producer,
                                 std::string_view consumer) {
  std::erase(heartbeat.data.producer_groups, producer);
  std::vector<protocol::ConsumerData>& consumers = heartbeat.data.consumers;
  const auto rest = consumers.begin() + static_cast<std::ptrdiff_t>(heartbeat.next);
  consumers.erase(std::remove_if(rest, consumers.end(),
                                 [&](const auto& data) { return data.group_name == consumer; }),
                  consumers.end());
}

void ClientManager::unregister(SessionId session, const std::string& producer_group,
                               const std::string& consumer_group) {
  // A queued heartbeat must not register the client in these groups again.
  for (Heartbeat& heartbeat : long_heartbeats_) {
    if (heartbeat.channel.id == session) forget_group(heartbeat, producer_group, consumer_group);
  }
  if (!producer_group.empty()) {
    remove_producer(producer_group, session);
    producer_groups_of_[session].erase(producer_group);
  }
  if (!consumer_group.empty()) {
    consumer_groups_of_[session].erase(consumer_group);
    remove_consumer(consumer_group, session);
  }
}

void ClientManager::remove_producer(const std::string& name, SessionId session) {
  const auto it = producers_.find(name);
  if (it == producers_.end()) return;
  if (const auto channel = it->second.channels.extract(session)) {
    bytes_ -= footprint<ProducerGroup>(name, channel.mapped());
  }
  if (it->second.channels.empty()) producers_.erase(it);
}

void ClientManager::remove_consumer(const std::string& name, SessionId session) {
  const auto it = consumers_.find(name);
  if (it == consumers_.end()) return;
  const auto channel = it->second.channels.find(session);
  if (channel == it->second.channels.end()) return;
  kLog.info("consumer left group={} client={}", name, channel->second.client_id);
  MemberSubscriptions& members = it->second.member_subscriptions;
  bytes_ -= footprint<ConsumerGroup>(name, channel->second) + members.bytes();
  members.leave(channel->second.subscriptions_key, channel->second.client_id,
                context_.clock.wall_ms());
  it->second.channels.erase(channel);
  if (it->second.channels.empty()) {
    if (context_.storage.leading()) replicator().flush(name, it->second);
    erase_subscriptions(it->second, [](const Subscription&) { return true; });
    consumers_.erase(it);
    ++subscriptions_version_;
    return;
  }
  bytes_ += members.bytes();
  if (is_notified(name, it->second)) notify_group_soon(name);
}

// Defers the notification, so that the remaining consumers are told only once even if thousands
// leave the group in one loop iteration.
void ClientManager::notify_group_soon(const std::string& name) {
  if (groups_to_notify_.empty()) {
    notify_timer_ = context_.loop.after(std::chrono::milliseconds(0), [this] {
      for (const std::string& group : std::exchange(groups_to_notify_, {})) notify_group(group);
    });
  }
  groups_to_notify_.insert(name);
}

void ClientManager::notify_group(std::string_view name) {
  const ConsumerGroup* group = consumers(name);
  if (group == nullptr) return;
  for (const auto& [id, channel] : group->channels) channel.session->tell_members_changed(name);
}

void ClientManager::on_session_ended(SessionId session) {
  const auto is_its = [session](const Heartbeat& waiting) { return waiting.channel.id == session; };
  for (const Heartbeat& heartbeat : long_heartbeats_) {
    if (is_its(heartbeat)) stop_waiting(heartbeat);
  }
  std::erase_if(long_heartbeats_, is_its);
  forget_client_id(session);
  if (const auto it = producer_groups_of_.find(session); it != producer_groups_of_.end()) {
    for (const std::string& group : it->second) remove_producer(group, session);
    producer_groups_of_.erase(it);
  }
  if (const auto it = consumer_groups_of_.find(session); it != consumer_groups_of_.end()) {
    const std::set<std::string> groups = std::move(it->second);
    consumer_groups_of_.erase(it);
    for (const std::string& group : groups) remove_consumer(group, session);
  }
}

void ClientManager::expire() {
  static constexpr WorkBudget::Cost kEntryCost{200};
  // Returns true after the last group.
  const auto visit_some = [](auto& groups, std::string& next, WorkBudget& budget,
                             const auto& visit) {
    auto at = groups.lower_bound(next);
    for (; at != groups.end() && !budget.is_spent(); ++at)
      budget.spend(kEntryCost, 1 + visit(at->second));
    if (at != groups.end()) next = at->first;
    return at == groups.end();
  };
  const auto close_silent = [this, visit_some](auto& groups) {
    return [this, visit_some, &groups, next = std::string()](WorkBudget& budget) mutable {
      const std::int64_t limit = now_ms() - context_.config.channel_expired_timeout_ms;
      std::map<SessionId, std::shared_ptr<ClientSession>> silent;
      const bool is_complete = visit_some(groups, next, budget, [&](const auto& group) {
        for (const auto& [id, channel] : group.channels) {
          if (channel.last_heartbeat_ms < limit) silent.emplace(id, channel.session);
        }
        return group.channels.size();
      });
      for (const auto& [id, session] : silent) {
        session->close("no heartbeat within channelExpiredTimeout");
        on_session_ended(id);
      }
      return is_complete;
    };
  };
  const auto erase_unused = [this, visit_some, next = std::string()](WorkBudget& budget) mutable {
    const std::int64_t limit = now_ms() - context_.config.subscription_expired_timeout_ms;
    return visit_some(consumers_, next, budget, [&](ConsumerGroup& group) {
      erase_subscriptions(group,
                          [&](const Subscription& known) { return known.last_seen_ms < limit; });
      return group.subscriptions.size();
    });
  };
  if (!expiring_.is_running())
    expiring_.start({close_silent(consumers_), close_silent(producers_), erase_unused});
}

}  // namespace gantry::broker

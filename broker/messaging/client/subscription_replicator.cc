// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/client/subscription_replicator.h"

#include <utility>

#include "broker/messaging/client/client_manager.h"
#include "logging/log.h"
#include "memory/memory_budget.h"
#include "protocol/group_topics.h"
#include "protocol/light_queue.h"

namespace gantry::broker {
namespace {

using state::GroupSubscriptions;
constexpr Logger kLog("clients");

// A subscription version is a timestamp, in ms or ns depending on the client's language. Two
// versions are taken to have the same unit if their ratio is below this value.
constexpr std::int64_t kOneUnit = 100;

bool same_but_for_version(const protocol::SubscriptionData& a,
                          const protocol::SubscriptionData& b) {
  protocol::SubscriptionData copy = a;
  copy.sub_version = b.sub_version;
  return copy == b;
}

// Whether to keep the replicated subscription `known`. False if `online`, from a heartbeat, has a
// newer version. Also false if their contents differ and the heartbeat lists all topics.
bool stays(const protocol::SubscriptionData& known, const protocol::SubscriptionData& online,
           Heard heard) {
  if (!at_least_as_new(known.sub_version, online.sub_version)) return false;
  return heard == Heard::kPart || same_but_for_version(known, online);
}

void put_starts(GroupSubscriptions& out, const GroupSubscriptions* known,
                const ConsumerGroup& online) {
  for (const auto& [topic, data] : out.topics) {
    if (const auto start = start_of(topic, known, &online)) out.starts.emplace(topic, *start);
  }
}

bool differs(const GroupSubscriptions* known, const GroupSubscriptions& wanted) {
  return known == nullptr ? !wanted.topics.empty() : *known != wanted;
}

}  // namespace

bool at_least_as_new(std::int64_t known, std::int64_t asked) {
  return known >= asked && (asked <= 0 || known / asked < kOneUnit);
}

std::optional<LogPosition> start_of(std::string_view topic, const GroupSubscriptions* known,
                                    const ConsumerGroup* online) {
  const auto replicated = known == nullptr ? std::nullopt : known->start_of(topic);
  if (online == nullptr) return replicated;
  // gRPC consumers cannot choose their start. If they take over from push consumers that read the
  // topic from its beginning, a queue without an offset still holds unconsumed messages.
  if (known != nullptr && online->consume_type == protocol::ConsumeType::kPop) {
    const bool follows_push = known->consume_type == protocol::ConsumeType::kPassively &&
                              known->message_model == protocol::MessageModel::kClustering &&
                              known->find(topic) != nullptr;
    if (replicated ? replicated->v == 0 : follows_push) return LogPosition(0);
  }
  const auto heard = online->subscriptions.find(topic);
  if (heard == online->subscriptions.end()) return replicated;
  return replicated && heard->second.begins_at ? replicated : heard->second.begins_at;
}

SubscriptionReplicator::SubscriptionReplicator(const state::StateMachine& machine,
                                               state::Proposals& proposals, Clock& clock,
                                               HasBacklog has_backlog)
    : machine_(machine),
      proposals_(proposals),
      clock_(clock),
      has_backlog_(std::move(has_backlog)) {}

GroupSubscriptions SubscriptionReplicator::wanted(std::string_view name,
                                                  const GroupSubscriptions* known,
                                                  const ConsumerGroup& online, Heard heard) const {
  GroupSubscriptions out{online.consume_type, online.message_model, {}};
  for (const auto& [topic, subscription] : online.subscriptions) {
    const protocol::SubscriptionData* old = known == nullptr ? nullptr : known->find(topic);
    const bool keep = old != nullptr && stays(*old, subscription.data, heard);
    out.topics.emplace(topic, keep ? *old : subscription.data);
  }
  if (known != nullptr) {
    for (const auto& [topic, data] : known->topics) {
      if (out.topics.contains(topic)) continue;
      // The subscription to a retry topic says how the group consumes, and retries hold the log
      // without it.
      if (heard == Heard::kPart || (!protocol::is_retry_topic(topic) && has_backlog_(name, topic)))
        out.topics.emplace(topic, data);
    }
  }
  put_starts(out, known, online);
  return out;
}

// Whether the group's subscriptions can be replicated again: kIntervalMs has passed since the last
// time, or the wall clock was set back.
bool SubscriptionReplicator::is_due(const Pace& pace) const {
  const std::int64_t since = clock_.wall_ms() - pace.written_ms;
  return since >= kIntervalMs || since < 0;
}

void SubscriptionReplicator::note(const std::string& name, const ConsumerGroup& online,
                                  Heard heard) {
  if (!proposals_.leading() || proposals_.find_group(name) == nullptr) return;
  if (protocol::has_light_prefix(name) && machine_.groups().find(name) == nullptr) return;
  const GroupSubscriptions* known = proposals_.find_subscriptions(name);
  if (!differs(known, wanted(name, known, online, heard))) return;
  Pace& pace = groups_[name];
  pace.waits = true;
  if (heard == Heard::kAll) pace.heard = heard;
  if (proposals_.leading() && is_due(pace)) write(name, online, pace);
}

void SubscriptionReplicator::flush(const std::string& name, const ConsumerGroup& online) {
  const auto pace = groups_.find(name);
  if (pace != groups_.end() && pace->second.waits && proposals_.leading())
    write(name, online, pace->second);
}

void SubscriptionReplicator::write(const std::string& name, const ConsumerGroup& online,
                                   Pace& pace) {
  const Heard heard = std::exchange(pace.heard, Heard::kPart);
  pace.waits = false;
  if (proposals_.find_group(name) == nullptr) return;
  const GroupSubscriptions* known = proposals_.find_subscriptions(name);
  GroupSubscriptions entry = wanted(name, known, online, heard);
  if (!differs(known, entry)) return;
  pace.written_ms = clock_.wall_ms();
  proposals_.put_subscriptions(name, std::move(entry),
                               lifetime_.guard([this, name, heard](const Result<void>& done) {
                                 // After losing leadership there is no retry: the next leader gets
                                 // heartbeats itself.
                                 if (done || !proposals_.leading()) return;
                                 if (memory::is_refusal(done.error()))
                                   return;  // the next heartbeat tries again
                                 kLog.warn("replicating the subscriptions of group {} failed: {}",
                                           name, done.error().message);
                                 if (done.error().code == ErrorCode::kInvalidArgument) return;
                                 Pace& again = groups_[name];
                                 again.waits = true;
                                 if (heard == Heard::kAll) again.heard = heard;
                               }));
}

}  // namespace gantry::broker

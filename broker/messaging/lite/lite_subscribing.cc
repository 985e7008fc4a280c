// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lite/lite_subscribing.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "broker/common/memory_budgets.h"
#include "broker/messaging/queue/lite_rules.h"
#include "logging/log.h"
#include "runtime/process_limits.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("lite");
constexpr std::chrono::seconds kSilencePeriod{10};
constexpr WorkBudget::Cost kConsumerCost{500};

using protocol::LiteAction;
using protocol::ResponseCode;

// Converts the start point that a subscriber asks for into an offset in the lite topic `queue`.
// Returns nullopt if the consumer group should keep its current offset.
std::optional<QueueOffset> begin_at(const MessagingContext& context, std::string_view queue,
                                    const protocol::LiteOffset& wanted) {
  const auto* const lite = context.storage.state().lites().find_queue(queue);
  const QueueOffset begin = lite == nullptr ? QueueOffset(0) : lite->begin();
  const QueueOffset end = lite == nullptr ? QueueOffset(0) : lite->end();
  const std::int64_t value = std::clamp<std::int64_t>(wanted.value, 0, end.v);
  switch (wanted.type) {
    case protocol::LiteOffsetType::kPolicy:
      if (wanted.value == 1) return begin;
      if (wanted.value == 2) return end;
      return std::nullopt;
    case protocol::LiteOffsetType::kOffset:
      return QueueOffset(value);
    case protocol::LiteOffsetType::kTail:
      return std::max(begin, end - value);
    case protocol::LiteOffsetType::kTimestamp:
      break;  // plan() has already rejected this offset type
  }
  return std::nullopt;
}

// Estimates the cost of processing `entry`, as the number of subscriptions involved.
std::size_t subscriptions_touched(const MessagingContext& context,
                                  const protocol::LiteSubscription& entry) {
  const state::LiteSubscriptions& known = context.storage.state().lite_subscriptions();
  std::size_t count = entry.lites.size();
  const auto* const client = known.find(entry.group, entry.client_id);
  if (client != nullptr && entry.action == LiteAction::kReplaceAll) count += client->lites.size();
  const auto* const group = context.storage.proposals().find_group(entry.group);
  if (group == nullptr || !has_lites_alone(*group)) return count;
  for (const std::string& lite : entry.lites) {
    count += known.of_queue(protocol::lite_queue(entry.topic, lite)).size();
  }
  return count;
}

// Rejects a request that would take too much work or memory. Limiting its size in bytes would not
// be enough, because each short entry can affect many subscriptions.
Verdict check_size(const MessagingContext& context,
                   const std::vector<protocol::LiteSubscription>& wanted) {
  constexpr std::size_t kEntriesMax = 1000, kNameBytesMax = 512;
  constexpr std::size_t kPlanBytesMax = 64U << 20, kBytesPerSubscription = 100;
  const auto too_much = [](std::string_view what, std::size_t count, std::size_t max) {
    return refuse(ResponseCode::kInvalidParameter, Cause::kRequestTooLarge,
                  fmt::format("{} {}, at most {} are allowed", count, what, max));
  };
  if (wanted.size() > kEntriesMax)
    return too_much("entries in subscriptionSet", wanted.size(), kEntriesMax);
  std::size_t plan_bytes = 0;
  for (const protocol::LiteSubscription& entry : wanted) {
    const std::size_t names = entry.group.size() + entry.client_id.size() + entry.topic.size();
    if (names > kNameBytesMax)
      return too_much("bytes in the names of group, client and topic", names, kNameBytesMax);
    plan_bytes += subscriptions_touched(context, entry) * (kBytesPerSubscription + names);
    if (plan_bytes > kPlanBytesMax)
      return too_much("bytes of subscriptions that the request touches", plan_bytes, kPlanBytesMax);
  }
  return {};
}

}  // namespace

// The changes that one subscription request will make. `losses` lists the clients that lose a lite
// topic to another client. They are notified after the commit.
struct LiteSubscribing::Plan {
  std::string_view user;
  struct Loss {
    LiteConsumer client;
    std::string lite;
  };
  std::vector<state::LiteSubscriptionChange> changes;
  std::vector<state::OffsetEntry> offsets;
  std::vector<Loss> losses;
  std::vector<LiteConsumer> look_again;
  std::size_t added = 0;
  std::set<std::string> new_groups;
};

LiteSubscribing::LiteSubscribing(MessagingContext& context, GroupResolver& groups,
                                 LiteEvents& events)
    : LifecycleListener(context.lifecycle), context_(context), groups_(groups), events_(events) {
  timer_ = context_.loop.every(kSilencePeriod, [this] {
    if (expiry_.is_running()) return;
    expiry_.start({
        [this, next = LiteConsumer()](WorkBudget& budget) mutable {
          return unsubscribe_silent(next, budget);
        },
        [this, next = LiteConsumer()](WorkBudget& budget) mutable {
          return forget_silent(next, budget);
        },
    });
  });
}

void LiteSubscribing::change(const std::vector<protocol::LiteSubscription>& wanted,
                             const std::shared_ptr<ClientSession>& session, std::string_view user,
                             WhenDone done) {
  if (wanted.empty()) {
    return done(refuse(ResponseCode::kIllegalOperation, Cause::kMalformedRequest,
                       "subscriptionSet is empty"));
  }
  if (auto ok = check_size(context_, wanted); !ok) return done(ok);
  Plan plan;
  plan.user = user;
  for (const protocol::LiteSubscription& entry : wanted) {
    if (entry.client_id.empty() || entry.group.empty() || entry.topic.empty()) continue;
    if (auto ok = admit_consumer(entry); !ok) return done(ok);
    if (auto ok = this->plan(entry, plan); !ok) return done(ok);
    const LiteConsumer client{entry.group, entry.client_id};
    if (entry.action == LiteAction::kRemoveAll) {
      alive_.erase(client);
      continue;
    }
    alive_[client].session = session;
    note_alive(client);
  }
  const std::size_t now = context_.storage.state().lite_subscriptions().size();
  const std::size_t max = std::min(
      static_cast<std::size_t>(context_.config.max_lite_subscription_count),
      subscription_pressure_limit_.of(lites_max(runtime::process_limits().memory_bytes), now));
  if (plan.added > 0 && now + plan.added > max) {
    return done(refuse(ResponseCode::kLiteSubscriptionQuotaExceeded, Cause::kTooManyLiteTopics,
                       fmt::format("{} subscriptions to lite topics and {} new ones: at most {} "
                                   "are allowed (maxLiteSubscriptionCount)",
                                   now, plan.added, max)));
  }
  if (const auto admitted = context_.storage.offsets().admit(plan.offsets); !admitted) {
    return done(std::unexpected(refusal_of(admitted.error())));
  }
  const std::vector<std::string> new_groups(plan.new_groups.begin(), plan.new_groups.end());
  if (auto ok = groups_.create(new_groups, plan.user); !ok) return done(ok);
  carry_out(std::move(plan), std::move(done));
}

Verdict LiteSubscribing::admit_consumer(const protocol::LiteSubscription& wanted) const {
  constexpr std::size_t kLitesPerConsumer = 16;
  static const std::size_t max =
      lites_max(runtime::process_limits().memory_bytes) / kLitesPerConsumer;
  if (consumer_pressure_limit_.has_capacity(max, alive_.size()) ||
      wanted.action == LiteAction::kRemoveAll ||
      alive_.contains({wanted.group, wanted.client_id})) {
    return {};
  }
  return refuse(
      ResponseCode::kLiteSubscriptionQuotaExceeded, Cause::kTooManyLiteTopics,
      fmt::format("{} consumers subscribe to lite topics, which is the limit", alive_.size()));
}

Verdict LiteSubscribing::plan(const protocol::LiteSubscription& wanted, Plan& plan) {
  const bool adds = wanted.action == LiteAction::kAdd || wanted.action == LiteAction::kReplaceAll;
  const auto* const group = adds ? groups_.preview(wanted.group, plan.user)
                                 : context_.storage.proposals().find_group(wanted.group);
  if (adds && (group == nullptr || !group->consume_enable)) {
    return refuse(
        ResponseCode::kIllegalOperation, Cause::kWrongLiteGroup,
        fmt::format("group {} does not exist or is not allowed to consume", wanted.group));
  }
  if (group == nullptr) return {};
  if (context_.storage.proposals().find_group(wanted.group) == nullptr)
    plan.new_groups.insert(wanted.group);
  if (wanted.offset && wanted.offset->type == protocol::LiteOffsetType::kTimestamp) {
    return refuse(ResponseCode::kInvalidParameter, Cause::kUnsupportedRequest,
                  "offsetOption TIMESTAMP is not supported: POLICY, OFFSET or TAIL_N is expected");
  }
  for (const std::string& lite : wanted.lites) {
    if (protocol::is_valid_lite_name(lite)) continue;
    return refuse(ResponseCode::kInvalidParameter, Cause::kBadName,
                  fmt::format("lite topic '{}': 1 to {} letters, digits, '-' and '_' are expected",
                              lite.substr(0, 200), protocol::kLiteNameBytesMax));
  }
  switch (wanted.action) {
    case LiteAction::kAdd:
      if (has_all_lites(*group)) {
        return refuse(ResponseCode::kIllegalOperation, Cause::kWrongLiteGroup,
                      fmt::format("group {} consumes all lite topics", wanted.group));
      }
      plan_adding(wanted, *group, plan);
      return {};
    case LiteAction::kReplaceAll:
      plan_replacing(wanted, *group, plan);
      return {};
    case LiteAction::kRemove:
      plan.changes.push_back(
          {wanted.group, wanted.client_id, wanted.topic, {}, wanted.lites, false});
      plan.look_again.push_back({wanted.group, wanted.client_id});
      for (const std::string& lite : wanted.lites) {
        if (!resets_when_left(*group)) break;
        plan.offsets.push_back(
            {wanted.group, protocol::lite_queue(wanted.topic, lite), 0, QueueOffset(0)});
      }
      return {};
    case LiteAction::kRemoveAll:
      plan.changes.push_back({wanted.group, wanted.client_id, wanted.topic, {}, {}, true});
      return {};
  }
  return {};
}

void LiteSubscribing::plan_adding(const protocol::LiteSubscription& wanted,
                                  const protocol::SubscriptionGroupConfig& group, Plan& plan) {
  const auto* const client =
      context_.storage.state().lite_subscriptions().find(wanted.group, wanted.client_id);
  state::LiteSubscriptionChange change{wanted.group, wanted.client_id, wanted.topic, {}, {}, false};
  for (const std::string& lite : wanted.lites) {
    const std::string queue = protocol::lite_queue(wanted.topic, lite);
    if (has_lites_alone(group)) take_over(wanted, lite, group, plan);
    if (wanted.offset) {
      if (const auto offset = begin_at(context_, queue, *wanted.offset)) {
        plan.offsets.push_back({wanted.group, queue, 0, *offset});
      }
    }
    if (client == nullptr || client->topic != wanted.topic || !client->lites.contains(lite)) {
      change.add.push_back(lite);
    }
  }
  plan.added += change.add.size();
  if (client == nullptr || !change.add.empty()) plan.changes.push_back(std::move(change));
  plan.look_again.push_back({wanted.group, wanted.client_id});
}

// Handles the full list of subscriptions that a client resends periodically. If the group allows
// only one subscriber per lite topic, skips the lite topics that another client now has.
void LiteSubscribing::plan_replacing(const protocol::LiteSubscription& wanted,
                                     const protocol::SubscriptionGroupConfig& group, Plan& plan) {
  const state::LiteSubscriptions& known = context_.storage.state().lite_subscriptions();
  const auto* const client = known.find(wanted.group, wanted.client_id);
  std::set<std::string, std::less<>> lites(wanted.lites.begin(), wanted.lites.end());
  if (has_all_lites(group)) lites = {std::string(kEveryLite)};
  if (has_lites_alone(group)) {
    std::erase_if(lites, [&](const std::string& lite) {
      const auto owners = known.of_queue(protocol::lite_queue(wanted.topic, lite));
      return std::ranges::any_of(owners, [&](const auto& owner) {
        return owner.group == wanted.group && owner.client != wanted.client_id;
      });
    });
  }
  state::LiteSubscriptionChange change{wanted.group, wanted.client_id, wanted.topic, {}, {}, false};
  const bool same_topic = client != nullptr && client->topic == wanted.topic;
  static const state::LiteSubscriptions::Lites kNone;
  const auto& before = same_topic ? client->lites : kNone;
  std::ranges::set_difference(lites, before, std::back_inserter(change.add));
  std::ranges::set_difference(before, lites, std::back_inserter(change.remove));
  if (same_topic && change.add.empty() && change.remove.empty()) return;
  plan.added += change.add.size();
  plan.changes.push_back(std::move(change));
  plan.look_again.push_back(
      {wanted.group, has_all_lites(group) ? std::string(kEveryLite) : wanted.client_id});
}

void LiteSubscribing::take_over(const protocol::LiteSubscription& wanted, const std::string& lite,
                                const protocol::SubscriptionGroupConfig& group, Plan& plan) {
  const std::string queue = protocol::lite_queue(wanted.topic, lite);
  for (const auto& [of_group, client] :
       context_.storage.state().lite_subscriptions().of_queue(queue)) {
    if (of_group != wanted.group || client == wanted.client_id) continue;
    plan.changes.push_back({wanted.group, std::string(client), wanted.topic, {}, {lite}, false});
    plan.losses.push_back({{wanted.group, std::string(client)}, lite});
    plan.look_again.push_back({wanted.group, std::string(client)});
    if (resets_for_successor(group)) {
      plan.offsets.push_back({wanted.group, queue, 0, QueueOffset(0)});
    }
  }
}

void LiteSubscribing::carry_out(Plan plan, WhenDone done) {
  if (plan.changes.empty() && plan.offsets.empty()) return done({});
  auto finish = when_applied(lifetime_.guard([this, losses = std::move(plan.losses),
                                              look_again = std::move(plan.look_again),
                                              done = std::move(done)](Verdict verdict) mutable {
    if (verdict) {
      for (const LiteConsumer& consumer : look_again) {
        events_.look_everywhere(consumer);
        events_.wake(consumer);
      }
      for (const Plan::Loss& loss : losses) {
        const auto client = alive_.find(loss.client);
        if (client == alive_.end() || client->second.session == nullptr) continue;
        client->second.session->tell_lite_taken(loss.client.group, loss.client.name, loss.lite);
      }
    }
    done(std::move(verdict));
  }));
  state::Proposals& proposals = context_.storage.proposals();
  if (plan.offsets.empty()) {
    return proposals.change_lite_subscriptions(plan.changes, std::move(finish));
  }
  if (!plan.changes.empty()) proposals.change_lite_subscriptions(plan.changes, {});
  context_.storage.offsets().reset(std::move(plan.offsets), state::PendingReset::kNo,
                                   std::move(finish));
}

void LiteSubscribing::note_alive(const LiteConsumer& client) {
  const auto known = alive_.find(client);
  if (known == alive_.end()) return;
  known->second.steady_us = context_.clock.steady_us();
  known->second.wall_ms = context_.clock.wall_ms();
}

std::optional<std::int64_t> LiteSubscribing::alive_ms(const LiteConsumer& client) const {
  const auto known = alive_.find(client);
  if (known == alive_.end()) return std::nullopt;
  return known->second.wall_ms;
}

void LiteSubscribing::on_following() {
  alive_.clear();
  began_us_ = context_.clock.steady_us();
}

std::int64_t LiteSubscribing::silent_before_us() const {
  return context_.clock.steady_us() - context_.config.lite_subscription_check_timeout_ms * 1000;
}

bool LiteSubscribing::unsubscribe_silent(LiteConsumer& next, WorkBudget& budget) {
  if (!context_.storage.leading()) return true;
  // This many changes fit into one command, even with the longest names and the smallest
  // maxMessageSize.
  constexpr std::size_t kPerCommand = 50;
  const std::int64_t limit_us = silent_before_us();
  std::vector<state::LiteSubscriptionChange> silent;
  const auto search = [&] {
    const auto& groups = context_.storage.state().lite_subscriptions().all();
    for (auto at = groups.lower_bound(next.group); at != groups.end(); ++at) {
      const auto& [group, clients] = *at;
      auto client = group == next.group ? clients.lower_bound(next.name) : clients.begin();
      for (; client != clients.end(); ++client) {
        next = {group, client->first};
        if (budget.is_spent() || silent.size() == kPerCommand) return false;
        budget.spend(kConsumerCost);
        const auto alive = alive_.find(next);
        if ((alive == alive_.end() ? began_us_ : alive->second.steady_us) >= limit_us) continue;
        budget.spend(kConsumerCost, client->second.lites.size());
        silent.push_back({group, client->first, client->second.topic, {}, {}, true});
      }
    }
    return true;
  };
  const bool is_complete = search();
  if (silent.empty()) return is_complete;
  static RateLimit limit(10'000);
  kLog.info(limit, "removing the lite topic subscriptions of {} inactive consumers", silent.size());
  for (const state::LiteSubscriptionChange& change : silent) {
    alive_.erase({change.group, change.client});
    events_.forget({change.group, change.client});
  }
  context_.storage.proposals().change_lite_subscriptions(silent, {});
  return is_complete;
}

bool LiteSubscribing::forget_silent(LiteConsumer& next, WorkBudget& budget) {
  const std::int64_t limit_us = silent_before_us();
  auto at = alive_.lower_bound(next);
  for (; at != alive_.end() && !budget.is_spent(); budget.spend(kConsumerCost))
    at = at->second.steady_us < limit_us ? alive_.erase(at) : std::next(at);
  if (at != alive_.end()) next = at->first;
  return at == alive_.end();
}

}  // namespace gantry::broker

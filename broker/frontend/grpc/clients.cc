// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/grpc/clients.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "broker/common/memory_budgets.h"
#include "broker/common/recent_table.h"
#include "broker/frontend/grpc/methods.h"
#include "broker/frontend/grpc/service.h"
#include "broker/frontend/grpc/settings.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/queue/named_queue.h"
#include "protocol/group_order.h"
#include "runtime/process_limits.h"

namespace gantry::broker::grpc {
namespace {

// gRPC session ids start here, far above the connection ids that identify remoting sessions.
constexpr SessionId kFirstId = SessionId{1} << 63U;
constexpr std::size_t kSessionBytes = 2048, kTopicBytes = 512, kTagBytes = 256;
constexpr std::chrono::seconds kSweepPeriod{10};
constexpr std::chrono::milliseconds kAnnouncePause{10};
constexpr std::size_t kLookupsMax = 4096;
constexpr std::size_t kAnnouncedAtOnce = 100;
constexpr std::size_t kLeftMax = 4096;
// A client that has been silent for this long counts as gone. Most clients send a heartbeat every
// 10 s; the Rust client does so every 30 s.
constexpr std::int64_t kSilentMaxMs = 75'000;

std::unexpected<Problem> no_capacity() {
  return std::unexpected(
      Problem{wire::TOO_MANY_REQUESTS, "the broker's memory budget for gRPC clients is exhausted"});
}

// Also true if this request is about to make the group ordered.
bool needs_order(const MessagingContext& context, const wire::ReceiveRequest& request) {
  const auto* const group = context.storage.proposals().find_group(request.group().name());
  if (group == nullptr) return false;
  if (group->consume_message_orderly) return true;
  if (!protocol::order_follows_topics(*group)) return false;
  const auto queue = resolve_queue(context, request.queue().topic().name());
  return queue && queue->config.message_type() == "FIFO";
}

std::size_t memory_of(const Caller& caller, const wire::Settings& settings) {
  std::size_t tags = 0;
  for (const wire::Subscription& one : settings.consuming().subscriptions()) {
    tags += static_cast<std::size_t>(std::ranges::count(one.filter().expression(), '|')) / 2;
  }
  return kSessionBytes +
         2 * (caller.authorization.size() + caller.date.size() + settings.ByteSizeLong()) +
         kTopicBytes * topics_of(settings).size() + kTagBytes * tags;
}

// gRPC producers have no group, so each is registered in one group per topic, named after the
// topic.
protocol::HeartbeatData heartbeat_of(const Session& session) {
  protocol::HeartbeatData data;
  data.client_id = session.caller.client_id;
  if (!session.settings.has_consuming()) {
    data.producer_groups = topics_of(session.settings);
    return data;
  }
  data.consumers.push_back(
      {.group_name = session.settings.consuming().group().name(),
       .consume_type = protocol::ConsumeType::kPop,
       .subscriptions = subscriptions_of(session.settings, session.changed_ms)});
  data.without_sub = data.consumers.front().subscriptions.empty();
  return data;
}

}  // namespace

Clients::Clients(Service& service)
    : service_(service),
      bytes_max_(grpc_budget_bytes(runtime::process_limits().memory_bytes)),
      last_id_(kFirstId) {
  const HandlerContext& context = service.context;
  // Expires silent sessions, except those with an open Telemetry stream. Such a client is still
  // connected, even if a proxy routes its heartbeats to another broker for a while.
  sweep_timer_ = context.loop.every(kSweepPeriod, [this, &context] {
    const std::int64_t limit_ms =
        context.clock.steady_us() / 1000 - context.config.channel_expired_timeout_ms;
    remove_if([&](const Session& session) {
      return session.stream == nullptr && session.heard_us / 1000 < limit_ms;
    });
    std::erase_if(left_us_, [&](const auto& left) { return left.second / 1000 < limit_ms; });
  });
}

std::shared_ptr<Session> Clients::find(std::string_view key) const {
  const auto found = sessions_.find(key);
  return found == sessions_.end() ? nullptr : found->second;
}

std::shared_ptr<Session> Clients::find_or_add(Call& call) {
  std::string key = call.caller.key();
  if (auto known = find(key)) return known;
  if (!pressure_limit_.has_capacity(bytes_max_, bytes_)) {
    call.refuse(no_capacity().error());
    return nullptr;
  }
  auto session =
      std::make_shared<Session>(service_.context, service_.connections, ++last_id_, call.caller);
  session->heard_us = service_.context.clock.steady_us();
  session->memory = memory_of(call.caller, {});
  bytes_ += session->memory;
  return sessions_[std::move(key)] = std::move(session);
}

std::expected<void, Problem> Clients::set_settings(const std::shared_ptr<Session>& session,
                                                   wire::Settings settings) {
  if (settings.SerializeAsString() == session->settings.SerializeAsString())
    return note_alive(session);
  if (topics_of(settings).size() > kHeartbeatGroupsMax) {
    return std::unexpected(
        Problem{wire::BAD_REQUEST,
                fmt::format("a client may have {} topics at most", kHeartbeatGroupsMax)});
  }
  // Settings need their own size limit, because they grow with each topic the client sends to.
  constexpr std::size_t kSettingsBytesMax = 512U << 10;
  if (settings.ByteSizeLong() > kSettingsBytesMax) {
    return std::unexpected(Problem{
        wire::BAD_REQUEST,
        fmt::format("the settings of a client may have {} bytes at most", kSettingsBytesMax)});
  }
  const std::size_t memory = memory_of(session->caller, settings);
  if (memory > session->memory && bytes_ + memory > pressure_limit_.of(bytes_max_, bytes_))
    return no_capacity();
  bytes_ += memory - std::exchange(session->memory, memory);
  const bool stays_in_group =
      settings.has_consuming() &&
      settings.consuming().group().name() == session->settings.consuming().group().name();
  if (!stays_in_group) service_.context.messaging.clients.on_session_ended(session->id);
  session->settings = std::move(settings);
  session->changed_ms = std::max(service_.context.clock.wall_ms(), session->changed_ms + 1);
  return note_alive(session);
}

std::expected<void, Problem> Clients::note_alive(const std::shared_ptr<Session>& session) {
  session->heard_us = service_.context.clock.steady_us();
  ClientChannel channel{.session = session,
                        .id = session->id,
                        .client_id = session->caller.client_id,
                        .language = language_of(session->settings),
                        .version = protocol::kVersion,
                        .address = session->caller.address.text(),
                        .protocol = "grpc"};
  // An unrelated remoting producer can be in the same group, because gRPC producer groups are named
  // after topics. So send this client transaction checks only for its own topics.
  channel.may = [session](std::string_view topic, access::Actions) {
    return std::ranges::count(session->settings.publishing().topics(), topic,
                              &wire::Resource::name) > 0;
  };
  const auto verdict = service_.context.messaging.clients.take_heartbeat(
      std::move(channel), service_.quota_user(session->caller), heartbeat_of(*session),
      [](bool) {});
  if (!verdict) return std::unexpected(problem_of(verdict.error()));
  return {};
}

void Clients::note_publishes(const Call& call, const wire::Resource& topic) {
  const auto session = call.stream == nullptr ? nullptr : find(call.caller.key());
  if (session == nullptr || !session->settings.has_publishing()) return;
  const auto& known = session->settings.publishing().topics();
  if (std::ranges::count(known, topic.name(), &wire::Resource::name) > 0) return;
  wire::Settings settings = session->settings;
  *settings.mutable_publishing()->add_topics() = topic;
  if (set_settings(session, std::move(settings))) announce(session);
}

void Clients::note_consumes(Call& call, wire::ReceiveRequest& request) {
  const auto session = call.stream == nullptr ? nullptr : find(call.caller.key());
  if (session == nullptr) return;
  const wire::Consuming& known = session->settings.consuming();
  const auto is_it = [&](const wire::Subscription& one) {
    return one.topic().name() == request.queue().topic().name();
  };
  if (known.group().name() != request.group().name()) return;
  if (session->is_concurrent && needs_order(service_.context, request)) {
    request.set_batch_size(1);
    call.request = request.SerializeAsString();
  }
  const auto found = std::ranges::find_if(known.subscriptions(), is_it);
  const bool is_new = found == known.subscriptions().end();
  // If the request has a new filter, store it now, because consumer lag is computed with it. A
  // SimpleConsumer would report the change by itself only minutes later.
  if (!is_new && found->filter().expression() == request.filter().expression()) return;
  if (const auto replaced = session->replaced_filters.find(request.queue().topic().name());
      replaced != session->replaced_filters.end()) {
    if (!is_new &&
        replaced->second == hashed_key(std::string_view(request.filter().expression()))) {
      *request.mutable_filter() = found->filter();
      call.request = request.SerializeAsString();
      return;
    }
    session->replaced_filters.erase(replaced);
  }
  wire::Settings settings = session->settings;
  auto& subscriptions = *settings.mutable_consuming()->mutable_subscriptions();
  wire::Subscription& subscription =
      is_new ? *subscriptions.Add() : *std::ranges::find_if(subscriptions, is_it);
  *subscription.mutable_topic() = request.queue().topic();
  *subscription.mutable_filter() = request.filter();
  if (set_settings(session, std::move(settings))) announce(session);
}

void Clients::remove(const std::shared_ptr<Session>& session) {
  service_.context.messaging.clients.on_session_ended(session->id);
  session->stream = nullptr;
  session->via = 0;
  session->fail_questions();
  bytes_ -= std::exchange(session->memory, 0);
  sessions_.erase(session->caller.key());
}

// Removes the session, and remembers that its client has left. If there is no room to remember
// that, the client counts as alive until it times out.
void Clients::note_left(const std::shared_ptr<Session>& session) {
  if (left_us_.size() < kLeftMax)
    left_us_[session->caller.key()] = service_.context.clock.steady_us();
  remove(session);
}

std::int64_t Clients::last_heard_us(const std::string& key, std::int64_t heard_us) const {
  const auto session = find(key);
  return session == nullptr ? heard_us : std::max(heard_us, session->heard_us);
}

bool Clients::has_left(const std::string& key, std::int64_t heard_us) const {
  const auto left = left_us_.find(key);
  return left != left_us_.end() && left->second >= last_heard_us(key, heard_us);
}

bool Clients::is_alive(const std::string& key, std::int64_t heard_us) const {
  const HandlerContext& context = service_.context;
  const std::int64_t silent_ms = (context.clock.steady_us() - last_heard_us(key, heard_us)) / 1000;
  return silent_ms < std::min(kSilentMaxMs, context.config.channel_expired_timeout_ms) &&
         !has_left(key, heard_us);
}

void Clients::remove_if(const std::function<bool(const Session&)>& is_gone) {
  std::vector<std::shared_ptr<Session>> gone;
  for (const auto& [key, session] : sessions_) {
    if (is_gone(*session)) gone.push_back(session);
  }
  for (const auto& session : gone) remove(session);
}

void Clients::reach_via(Session& session, net::ConnectionId id) {
  session.via = id;
  relays_.insert(id);
}

void Clients::on_connection_closed(net::ConnectionId id) {
  if (relays_.erase(id) == 0) return;
  remove_if(
      [id](const Session& session) { return session.via == id && session.stream == nullptr; });
}

void Clients::announce(const std::shared_ptr<Session>& session) {
  const std::string& own = service_.context.config.broker_name;
  announce_to(own, {}, *session);
  const auto told = std::make_shared<std::set<std::string>>(std::set{own});
  for (const std::string& topic : topics_of(session->settings)) {
    // If the topic's route is not cached and too many lookups are in flight, skip the topic. The
    // next announce() for this client tries again.
    if (lookups_ >= kLookupsMax && service_.routes.find(topic) == nullptr) continue;
    ++lookups_;
    service_.routes.when_known(topic, lifetime_.guard([this, topic, told, session] {
      --lookups_;
      for (const Route::Set& set : std::vector(service_.routes.find(topic)->sets)) {
        if (told->insert(set.name).second) announce_to(set.name, topic, *session);
      }
    }));
  }
}

void Clients::announce_to(const std::string& set, const std::string& topic,
                          const Session& session) {
  wire::Announcement announcement;
  if (find(session.caller.key()) != nullptr) *announcement.mutable_settings() = session.settings;
  announcement.set_is_reachable(session.stream != nullptr);
  announcement.set_topic(topic);
  service_.start(service_.make_own_call("Announce", set, session.caller, announcement));
}

void Clients::on_leader_changed() {
  unannounced_.clear();
  for (const auto& [key, session] : sessions_) {
    if (session->stream != nullptr) unannounced_.push_back(session);
  }
  announce_timer_ = service_.context.loop.every(kAnnouncePause, [this] { announce_some(); });
}

void Clients::announce_some() {
  for (std::size_t i = 0; i < kAnnouncedAtOnce && !unannounced_.empty(); ++i) {
    if (const auto session = unannounced_.front().lock())
      announce_to(service_.context.config.broker_name, {}, *session);
    unannounced_.pop_front();
  }
  if (unannounced_.empty()) announce_timer_.reset();
}

}  // namespace gantry::broker::grpc

// SPDX-License-Identifier: Apache-2.0
// Handles Telemetry, Heartbeat, NotifyClientTermination and SyncLiteSubscription, and two methods
// between brokers: Announce reports a client, and Configure fetches the settings of a group.
#include <fmt/core.h>

#include <map>
#include <set>
#include <utility>

#include "broker/common/recent_table.h"
#include "broker/frontend/grpc/service.h"
#include "broker/frontend/grpc/settings.h"
#include "grpc_server/grpc_frames.h"
#include "logging/log.h"

namespace gantry::broker::grpc {
namespace {

constexpr Logger kLog("grpc");
constexpr std::int64_t kBetweenHeartbeatsUs = 1'000'000;

void leave(Service& service, const std::shared_ptr<Session>& session) {
  service.clients.note_left(session);
  service.clients.announce(session);
}

// From now on, sends requests to this client over the Telemetry stream of `call`. When that stream
// ends, the client counts as offline until its next call.
void use_stream(Service& service, const Call& call, Session& session) {
  session.stream = call.stream;
  call.stream->on_end =
      service.guard([&service, key = call.caller.key(), stream = call.stream](bool) {
        const auto owner = service.clients.find(key);
        if (owner != nullptr && owner->stream == stream) leave(service, owner);
      });
}

// Returns a producer's new `settings` with its earlier topics added. The producer thus keeps
// getting transaction checks for those topics.
wire::Settings with_topics_of(const Session& session, wire::Settings settings) {
  if (!settings.has_publishing()) return settings;
  const std::vector<std::string> topics = topics_of(settings);
  const std::set<std::string_view> named(topics.begin(), topics.end());
  for (const wire::Resource& topic : session.settings.publishing().topics()) {
    if (!named.contains(topic.name())) *settings.mutable_publishing()->add_topics() = topic;
  }
  return settings;
}

// After subscribe() with another filter, Java's push consumer still puts the first one in its
// requests. Only the settings, which it sends every five minutes, have the new one.
void note_replaced_filters(Session& session, const wire::Settings& before) {
  const wire::Settings& now = session.settings;
  auto earlier = std::exchange(session.replaced_filters, {});
  if (now.type() != wire::PUSH_CONSUMER || now.agent().language() != wire::JAVA) return;
  std::map<std::string_view, std::string_view> filters;
  for (const wire::Subscription& one : before.consuming().subscriptions())
    filters[one.topic().name()] = one.filter().expression();
  for (const wire::Subscription& one : now.consuming().subscriptions()) {
    const std::string& topic = one.topic().name();
    if (auto known = earlier.extract(topic)) {
      session.replaced_filters.insert(std::move(known));
    } else if (filters.contains(topic) && filters[topic] != one.filter().expression()) {
      session.replaced_filters.emplace(topic, hashed_key(filters[topic]));
    }
  }
}

void answer_consumer(const Service& service, Call& call, wire::Telemetry& answer) {
  wire::Settings& settings = *answer.mutable_settings();
  const auto* const group =
      service.context.storage.proposals().find_group(settings.consuming().group().name());
  complete_for_consumer(settings, group != nullptr ? *group : protocol::SubscriptionGroupConfig());
  call.answer(answer);
}

void note_delivery(Session& session, std::string_view frames) {
  wire::Telemetry answer;
  if (parse(grpc_server::take_frame(frames).value_or(""), answer) &&
      answer.settings().type() == wire::PUSH_CONSUMER && !answer.settings().consuming().in_order())
    session.is_concurrent = true;
}

void take_settings(Service& service, const CallPtr& call, wire::Telemetry& request) {
  wire::Settings& settings = *request.mutable_settings();
  if (settings.role_case() == wire::Settings::ROLE_NOT_SET) {
    return call->refuse(
        {wire::BAD_REQUEST, "the settings are neither a producer's nor a consumer's"});
  }
  const auto session = service.clients.find_or_add(*call);
  if (session == nullptr) return;
  settings.clear_retries();  // the broker sets the retry policy
  use_stream(service, *call, *session);
  const wire::Settings before = session->settings;
  if (const auto ok = service.clients.set_settings(session, with_topics_of(*session, settings));
      !ok)
    return call->refuse(ok.error());
  note_replaced_filters(*session, before);
  service.clients.announce(session);
  set_ok(*request.mutable_status());
  if (settings.has_publishing()) {
    complete_for_producer(settings, service.context.config);
    return call->answer(request);
  }
  // Get the group's settings from the leader of a broker set that has the topic. This broker might
  // not know the group, because it could be a follower or belong to another set.
  const CallPtr asked = service.make_own_call("Configure", {}, call->caller, request);
  asked->on_answer = service.guard(
      [&service, call, request](Call&, wire::Code status, std::string frames) mutable {
        if (status == wire::OK) {
          if (const auto asker = service.clients.find(call->caller.key()))
            note_delivery(*asker, frames);
          return call->answer(status, std::move(frames));
        }
        static RateLimit limit(10000);
        kLog.warn(limit,
                  "querying the leader about a group failed, so its consumer gets this broker's "
                  "local settings group={:.255} status={}",
                  request.settings().consuming().group().name(), static_cast<int>(status));
        answer_consumer(service, *call, request);
      });
  service.start(asked);
}

protocol::LiteSubscription subscription_of(const Call& call, const wire::LiteRequest& request) {
  using enum protocol::LiteOffsetType;
  protocol::LiteSubscription wanted{static_cast<protocol::LiteAction>(request.action()),
                                    call.caller.client_id,
                                    request.group().name(),
                                    request.topic().name(),
                                    {request.lites().begin(), request.lites().end()},
                                    std::nullopt};
  const wire::LiteOffset& offset = request.offset();
  if (offset.has_policy()) wanted.offset = {kPolicy, offset.policy()};
  if (offset.has_offset()) wanted.offset = {kOffset, offset.offset()};
  if (offset.has_tail()) wanted.offset = {kTail, offset.tail()};
  if (offset.has_timestamp()) wanted.offset = {kTimestamp, offset.timestamp()};
  return wanted;
}

// Sends the request to every broker set of its topic. The client gets the first error or, if all
// sets succeed, the response that arrives last.
void forward_to_all_sets(Service& service, const CallPtr& call, const wire::LiteRequest& request) {
  const Route* const route = service.relay.route_for(call, request.topic().name());
  if (route == nullptr) return;
  const auto left = std::make_shared<std::size_t>(route->sets.size());
  for (const Route::Set& set : std::vector(route->sets)) {
    const CallPtr part = service.make_own_call(call->method.name, set.name, call->caller, request);
    part->on_answer = [call, left](Call&, wire::Code status, std::string frames) {
      if (--*left == 0 || status != wire::OK) call->answer(status, std::move(frames));
    };
    service.start(part);
  }
}

}  // namespace

void on_telemetry(Service& service, const CallPtr& call, wire::Telemetry& request) {
  if (request.has_settings()) return take_settings(service, call, request);
  if (const auto session = service.clients.find(call->caller.key())) session->take_reply(request);
}

void on_configure(Service& service, const CallPtr& call, wire::Telemetry& request) {
  const std::vector<std::string> topics = topics_of(request.settings());
  const std::string topic = topics.empty() ? "" : topics.front();
  std::string set = service.context.config.broker_name;
  if (call->chosen_set.empty() && !topic.empty()) {
    const Route* const route = service.relay.route_for(call, topic);
    if (route == nullptr) return;
    if (route->find(set) == nullptr) set = service.any_set(*route);
  }
  if (service.relay.stays_here(call, topic, set)) answer_consumer(service, *call, request);
}

// Also registers an unknown client. A client is unknown if its settings went to another broker, or
// if this broker has restarted.
void on_heartbeat(Service& service, const CallPtr& call, wire::GroupRequest& request) {
  const auto session = service.clients.find_or_add(*call);
  if (session == nullptr) return;
  // Ignore a heartbeat that closely follows the previous one. Each registers the client again,
  // which is expensive if the client has many topics.
  const std::int64_t now_us = service.context.clock.steady_us();
  if (now_us < session->next_heartbeat_us) return call->succeed();
  session->next_heartbeat_us = now_us + kBetweenHeartbeatsUs;
  wire::Settings settings = session->settings;
  const bool is_producer = settings.type() == wire::PRODUCER || request.type() == wire::PRODUCER;
  if (!is_producer && settings.consuming().group().name() != request.group().name() &&
      !request.group().name().empty()) {
    *settings.mutable_consuming()->mutable_group() = request.group();
  }
  if (const auto ok = service.clients.set_settings(session, std::move(settings)); !ok)
    return call->refuse(ok.error());
  service.clients.announce(session);
  call->succeed();
}

void on_farewell(Service& service, const CallPtr& call, wire::GroupRequest& request) {
  service.leases.release(*call, request.group().name());
  if (const auto session = service.clients.find(call->caller.key())) leave(service, session);
  call->succeed();
}

// Another broker announces that its client is online or has left. Forwards this to the leader.
// Requests to the client, such as transaction checks, then go through the announcing broker.
void on_announcement(Service& service, const CallPtr& call, wire::Announcement& request) {
  Clients& clients = service.clients;
  if (call->via != 0) {
    const auto session = clients.find_or_add(*call);
    if (session == nullptr) return;
    const bool knows_better =
        session->stream != nullptr ||
        (session->is_open() && session->via != call->via && !request.is_reachable());
    if (request.is_reachable()) clients.reach_via(*session, call->via);
    if (!request.has_settings()) {
      if (!knows_better) clients.note_left(session);
    } else if (const auto ok = knows_better ? clients.note_alive(session)
                                            : clients.set_settings(session, request.settings());
               !ok) {
      return call->refuse(ok.error());
    }
  }
  if (service.relay.stays_here(call, request.topic(), call->chosen_set)) call->succeed();
}

void on_lites(Service& service, const CallPtr& call, wire::LiteRequest& request) {
  if (!wire::LiteAction_IsValid(request.action()))
    return call->refuse({wire::BAD_REQUEST, "the action is unknown"});
  for (const std::string& lite : request.lites()) {
    if (protocol::is_valid_lite_name(lite)) continue;
    return call->refuse(
        {wire::ILLEGAL_LITE_TOPIC,
         fmt::format("a lite topic name must have 1 to 64 letters, digits, '-' and '_': {}",
                     lite)});
  }
  if (call->chosen_set.empty()) return forward_to_all_sets(service, call, request);
  if (!service.relay.stays_here(call, request.topic().name(), call->chosen_set)) return;
  const auto session = service.clients.find_or_add(*call);
  if (session == nullptr) return;
  service.context.messaging.lite_subscribing.change({subscription_of(*call, request)}, session,
                                                    service.quota_user(call->caller),
                                                    service.answer_later(call));
}

}  // namespace gantry::broker::grpc

// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/grpc/routes.h"

#include <algorithm>

#include "broker/messaging/queue/named_queue.h"
#include "protocol/name_server_headers.h"
#include "protocol/request_fields.h"

namespace gantry::broker::grpc {
namespace {

constexpr std::int64_t kGoodForUs = 5'000'000;
// A failed lookup, or the first route found for a topic, is cached only this long. A new topic is
// created on one broker set after another, so its first route can be incomplete.
constexpr std::int64_t kDoubtedForUs = 200'000;
// How long a broker set stays in a route after the NameServer stops listing it. A restarted
// NameServer omits some sets at first. Dropping them would send ordered messages to other queues.
constexpr std::int64_t kMissingForUs = 30'000'000;
constexpr std::chrono::minutes kUnusedMax{2};

void set_queues(Route::Set& set, const auto& queues, std::int32_t permission) {
  set.readable = (permission & protocol::kPermRead) != 0 ? std::max(queues.read_queue_nums, 0) : 0;
  set.writable =
      (permission & protocol::kPermWrite) != 0 ? std::max(queues.write_queue_nums, 0) : 0;
}

Result<Route> route_of(const Result<protocol::Command>& answer) {
  if (!answer) return std::unexpected(answer.error());
  if (answer->code == protocol::to_int(protocol::ResponseCode::kTopicNotExist)) return Route();
  if (answer->code != 0)
    return make_error(ErrorCode::kUnavailable, answer->remark.value_or("refused"));
  const auto data = GANTRY_TRY(protocol::TopicRouteData::from_json(answer->body));
  Route route;
  for (const protocol::QueueData& queues : data.queue_datas) {
    const auto broker = std::ranges::find(data.broker_datas, queues.broker_name,
                                          &protocol::BrokerData::broker_name);
    if (broker == data.broker_datas.end() || broker->broker_addrs.empty()) continue;
    route.sets.push_back({queues.broker_name, broker->broker_addrs.begin()->second});
    set_queues(route.sets.back(), queues, queues.perm);
    route.sets.back().deduplicates = (queues.topic_sys_flag & protocol::kTopicSysFlagDedup) != 0;
    route.sets.back().is_closed = route.sets.back().writable == 0;
  }
  return route;
}

void keep_missing_sets(const Route& before, Route& now, std::int64_t now_us) {
  for (Route::Set set : before.sets) {
    if (now.find(set.name) != nullptr) continue;
    if (set.missing_since_us == 0) set.missing_since_us = now_us;
    if (now_us < set.missing_since_us + kMissingForUs) now.sets.push_back(std::move(set));
  }
}

}  // namespace

const Route::Set* Route::find(std::string_view name) const {
  const auto found = std::ranges::find(sets, name, &Set::name);
  return found == sets.end() ? nullptr : &*found;
}

Routes::Routes(BrokerContext& context, NamesrvRegistrar& registrar)
    : context_(context), registrar_(registrar) {
  sweep_timer_ = context.loop.every(kUnusedMax, [this] {
    const std::int64_t limit_us =
        context_.clock.steady_us() - std::chrono::microseconds(kUnusedMax).count();
    std::erase_if(topics_, [&](const auto& topic) {
      return !topic.second.is_asking && topic.second.good_until_us < limit_us;
    });
  });
}

const Route* Routes::find(const std::string& topic) {
  const auto found = topics_.find(topic);
  if (found == topics_.end() || !found->second.route) return nullptr;
  Entry& entry = found->second;
  if (context_.clock.steady_us() >= entry.good_until_us) ask(topic, entry);
  put_own_set(topic, *entry.route);
  return &*entry.route;
}

void Routes::when_known(const std::string& topic, std::move_only_function<void()> then) {
  if (find(topic) != nullptr) return then();
  Entry& entry = topics_[topic];
  entry.waiting.push_back(std::move(then));
  ask(topic, entry);
}

void Routes::doubt(const std::string& topic) {
  const auto found = topics_.find(topic);
  if (found == topics_.end()) return;
  std::int64_t& until_us = found->second.good_until_us;
  until_us = std::min(until_us, context_.clock.steady_us() + kDoubtedForUs);
}

// Asks a NameServer for the route. The lookup is posted to the event loop, because its callback
// could otherwise run at once, while the caller still uses `entry`.
void Routes::ask(const std::string& topic, Entry& entry) {
  if (std::exchange(entry.is_asking, true)) return;
  context_.loop.post(lifetime_.guard([this, topic] {
    registrar_.ask(make_request(protocol::RequestCode::kGetRouteInfoByTopic,
                                protocol::GetRouteHeader{.topic = topic}),
                   lifetime_.guard([this, topic](const Result<protocol::Command>& answer) {
                     take(topic, answer);
                   }));
  }));
}

void Routes::take(const std::string& topic, const Result<protocol::Command>& answer) {
  Entry& entry = topics_.at(topic);
  const std::int64_t now_us = context_.clock.steady_us();
  entry.good_until_us = now_us + (entry.route && answer ? kGoodForUs : kDoubtedForUs);
  if (auto route = registrar_.is_standalone() ? Route() : route_of(answer)) {
    if (entry.route) keep_missing_sets(*entry.route, *route, now_us);
    std::ranges::sort(route->sets, {}, &Route::Set::name);
    entry.route = *std::move(route);
  } else if (!entry.route) {
    entry.route =
        Route{{}, "no NameServer returned a route for the topic: " + route.error().message};
  }
  put_own_set(topic, *entry.route);
  for (auto& then : std::exchange(entry.waiting, {})) then();
  entry.is_asking = false;
  if (entry.route->sets.empty()) topics_.erase(topic);
}

// Updates this broker set's entry in `route` from the local topic configuration, because the
// NameServer's copy may be out of date.
void Routes::put_own_set(const std::string& topic, Route& route) const {
  const std::string& name = context_.config.broker_name;
  auto own = std::ranges::lower_bound(route.sets, name, {}, &Route::Set::name);
  const bool is_listed = own != route.sets.end() && own->name == name;
  const auto queue = resolve_queue(context_, topic);
  if (!queue || queue->is_linked()) {
    // The topic is not in this broker's topic table. Only the leader concludes that its set lacks
    // the topic, because a follower might just not have replicated it yet.
    if (is_listed && context_.storage.leading()) route.sets.erase(own);
    return;
  }
  if (!is_listed) own = route.sets.insert(own, {name});
  own->missing_since_us = 0;
  own->deduplicates = queue->config.deduplicates();
  set_queues(*own, queue->config, queue->config.perm & context_.config.broker_permission);
  // Even for this broker's own set, obey the NameServer's "not writable". If brokers disagreed on
  // the writable queues, they would hash one FIFO message group to different queues.
  if (own->is_closed) own->writable = 0;
}

}  // namespace gantry::broker::grpc

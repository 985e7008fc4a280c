// SPDX-License-Identifier: Apache-2.0
#include "broker/control/registration/namesrv_registrar.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <ranges>

#include "broker/common/topic_slices.h"
#include "logging/log.h"
#include "protocol/name_server_headers.h"
#include "protocol/register_broker.h"
#include "protocol/route_data.h"
#include "protocol/version.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("registrar");
constexpr std::chrono::milliseconds kUnregisterTimeout{1000};
constexpr std::chrono::milliseconds kRetryPeriod{2000};
constexpr int kRivalProbes = 6;  // one per kRetryPeriod
constexpr std::chrono::milliseconds kAskTimeout{1000};
// The response to an admin request waits at most this long for the NameServers to be updated. The
// limit is below every tool's timeout.
constexpr std::chrono::milliseconds kWaitMax{1000};
// A former leader waits this long before it registers as a follower, so that its successor has time
// to register as master.
constexpr std::chrono::milliseconds kStepDownDelay{1000};
constexpr std::size_t kTopicsEncodedOnShardMax = 64;
// If NameServers fail for different reasons, the earliest reason in this list is reported. A wrong
// host name comes first because a person must fix it, whereas an unreachable server may recover.
constexpr std::array kReasonsByPriority{reason::kNameServerUnresolvable, reason::kNameServerRefused,
                                        reason::kNameServerUnreachable,
                                        reason::kRegistrationPending};

}  // namespace

NamesrvRegistrar::NamesrvRegistrar(BrokerContext& context, runtime::Shard& shard)
    : LifecycleListener(context.lifecycle, Stage::kFrontend),
      IterationHook(Phase::kCommit),
      context_(context),
      client_(shard, nullptr, context.member_security),
      address_server_(context.config, shard, [this](const auto& found) { set_addresses(found); }) {
  for (const std::string& address : context.config.namesrv_addr) namesrvs_[address] = {};
  context_.storage.add_listener(this);
  client_.on_lost([this](const std::string& address) { on_lost(address); });
}

NamesrvRegistrar::~NamesrvRegistrar() {
  lifetime_.end();
  context_.loop.unschedule(*this);
  context_.storage.remove_listener(this);
}

void NamesrvRegistrar::on_started() {
  running_ = true;
  register_all();
  address_server_.start();
  const std::int64_t period =
      std::clamp<std::int64_t>(context_.config.register_name_server_period_ms, 10000, 60000);
  timer_ = context_.loop.every(std::chrono::milliseconds(period), [this] { register_all(); });
  // Retries failed registrations, so that a NameServer has the routes soon after it recovers.
  retry_timer_ = context_.loop.every(kRetryPeriod, [this] {
    fork_from_replaced_store();
    for (auto& [address, namesrv] : namesrvs_) {
      if (namesrv.in_flight) continue;
      if (namesrv.probes_left > 0) {
        probe(address);
      } else if (namesrv.follower && context_.storage.raft().is_standby()) {
        namesrv.in_flight = true;
        forget_follower(address, *namesrv.follower);
        namesrv.follower.reset();
      } else if (!namesrv.registered && broker_id()) {
        send_registration(address);
      }
    }
  });
}

void NamesrvRegistrar::on_raft_changed() {
  if (!running_) return;
  const auto id = broker_id();
  const Term term = context_.storage.replica().core().term();
  if (id == registered_id_ && term == registered_term_) return;
  if (context_.storage.replica().leading()) {
    step_down_timer_.reset();
  } else if (registered_id_ == 0) {
    step_down();
  }
  outdate_encodings();
  registered_id_ = id;
  registered_term_ = term;
  all_changed_ = true;
  context_.loop.schedule(*this);
}

void NamesrvRegistrar::step_down() {
  step_down_timer_ = context_.loop.after(kStepDownDelay, [this] {
    step_down_timer_.reset();
    all_changed_ = true;
    context_.loop.schedule(*this);
  });
}

std::optional<std::int64_t> NamesrvRegistrar::broker_id() const {
  const replog::Replica& replica = context_.storage.replica();
  if (replica.leading() || other_site_) return 0;
  if (step_down_timer_) return std::nullopt;
  const raft::Core& core = replica.core();
  const raft::Member* self = core.membership().find(core.self());
  // A broker does not register if it is not a member, or if it is elected but not yet serving.
  if (self == nullptr || core.leading()) return std::nullopt;
  if (core.membership().voter_count() == 1 && self->voter) return std::nullopt;
  return self->number;
}

std::string NamesrvRegistrar::own_address() const {
  if (other_site_) return other_site_->address;
  const std::string& leader = context_.config.leader_advertised_address;
  return leader.empty() || broker_id() != 0 ? context_.address : leader;
}

void NamesrvRegistrar::register_all() {
  if (!broker_id()) return;
  for (const auto& [address, namesrv] : namesrvs_) send_registration(address);
}

void NamesrvRegistrar::set_read_only(bool read_only) {
  if (std::exchange(read_only_, read_only) != read_only) register_all();
}

void NamesrvRegistrar::set_other_site(const std::optional<OtherSite>& leader) {
  if (std::exchange(other_site_, leader) != leader && running_) register_all();
}

void NamesrvRegistrar::set_addresses(const std::vector<std::string>& addresses) {
  const std::set<std::string> wanted(addresses.begin(), addresses.end());
  std::erase_if(namesrvs_, [&](const auto& entry) { return !wanted.contains(entry.first); });
  publish_name_taken();
  for (const std::string& address : wanted) {
    if (namesrvs_.try_emplace(address).second && running_ && broker_id())
      send_registration(address);
  }
}

void NamesrvRegistrar::on_topics_changed(std::span<const std::string> names) {
  if (!running_) return;
  for (const std::string& name : names) changed_.insert(name);
  context_.loop.schedule(*this);
}

void NamesrvRegistrar::on_reload() {
  if (!running_) return;
  all_changed_ = true;
  context_.loop.schedule(*this);
}

void NamesrvRegistrar::on_iteration_end() {
  std::multiset<std::string> responses;
  const auto add_those_in_flight = [&] {
    for (const auto& [address, namesrv] : namesrvs_) {
      if (namesrv.in_flight && !namesrv.warned) responses.insert(address);
    }
  };
  // Collect the responses to wait for. If a registration is already in flight, the changes are sent
  // after it. That NameServer then owes two responses, so it is added twice.
  add_those_in_flight();
  send_changes();
  add_those_in_flight();
  for (auto& done : std::exchange(waiting_for_changes_, {})) wait_for(responses, std::move(done));
}

void NamesrvRegistrar::send_changes() {
  const std::set<std::string> changed = std::exchange(changed_, {});
  std::vector<const protocol::TopicConfig*> topics;
  for (const std::string& name : changed)
    topics.push_back(context_.storage.state().topics().find(name));
  const bool deleted = std::ranges::find(topics, nullptr) != topics.end();
  const bool all = std::exchange(all_changed_, false) || deleted;
  if (!broker_id()) return;
  // REGISTER_TOPIC_IN_NAMESRV cannot carry the queue mapping of a static topic.
  const bool one_by_one =
      context_.config.enable_single_topic_register && !all &&
      std::ranges::none_of(topics, [](const auto* topic) { return bool(topic->mapping); });
  for (auto& [address, namesrv] : namesrvs_) {
    if (all || !namesrv.registered) {
      send_registration(address);
    } else if (one_by_one && !namesrv.is_release_4 &&
               namesrv.encoding == Namesrv::Encoding::kNone) {
      for (const protocol::TopicConfig* topic : topics) send_topic(address, *topic);
    } else {
      namesrv.unsent.want(changed);
      send_unsent(address);
    }
  }
}

void NamesrvRegistrar::send_registration(const std::string& address) {
  namesrvs_[address].unsent.want_round();
  send_unsent(address);
}

void NamesrvRegistrar::send_unsent(const std::string& address) {
  if (!broker_id()) return;  // the next role change registers again
  Namesrv& namesrv = namesrvs_[address];
  if (namesrv.in_flight || namesrv.probes_left > 0 || !namesrv.unsent.pending()) return;
  namesrv.in_flight = true;
  const Identity member = identity(own_address(), *broker_id());
  // A NameServer would keep the routes of a former name, so they are removed first.
  if (const auto former = std::exchange(namesrv.sent_as, member);
      former && (former->name != member.name || former->cluster != member.cluster)) {
    namesrv.unsent.forget();
    namesrv.unsent.want_round();
    return withdraw(address, *former);
  }
  if (!namesrv.is_version_known && broker_id() == 0 &&
      !fit_into(context_.storage.state().topics(), RegistrationParts::kPartBytes))
    return ask_version(address);
  // Remember the follower id, to unregister it if this broker is elected. Do so before sending,
  // because the registration can succeed even if its response is lost.
  if (broker_id() != 0) namesrv.follower = broker_id();
  Registration next = next_registration(namesrv);
  const Sent sent{*broker_id(), own_address(), next.place.has_value()};
  if (!next.needs_all_topics && next.body.topic_configs.topics.size() <= kTopicsEncodedOnShardMax)
    return send_encoded(address, sent, next.encode());
  namesrv.encoding = Namesrv::Encoding::kCurrent;
  if (next.needs_all_topics) return copy_topics(address, sent, std::move(next));
  encode_and_send(address, sent, std::move(next));
}

void NamesrvRegistrar::ask_version(const std::string& address) {
  client_.call(address,
               protocol::Command::request(to_int(protocol::RequestCode::kGetBrokerClusterInfo)),
               std::chrono::milliseconds(context_.config.register_broker_timeout_ms),
               lifetime_.guard([this, address](const Result<protocol::Command>& reply) {
                 if (!reply) return on_registered(address, {}, reply);
                 if (const auto found = namesrvs_.find(address); found != namesrvs_.end())
                   found->second.learn_version(reply->version);
                 on_request_done(address);
               }));
}

void NamesrvRegistrar::Namesrv::learn_version(std::int32_t version) {
  is_version_known = true;
  is_release_4 = protocol::is_release_4(version);
  if (is_release_4) takes_parts = false;
}

void NamesrvRegistrar::send_encoded(const std::string& address, const Sent& sent,
                                    protocol::Command request) {
  client_.call(address, std::move(request),
               std::chrono::milliseconds(context_.config.register_broker_timeout_ms),
               lifetime_.guard([this, address, sent](const Result<protocol::Command>& reply) {
                 on_registered(address, sent, reply);
               }));
}

void NamesrvRegistrar::on_registered(const std::string& address, const Sent& sent,
                                     const Result<protocol::Command>& reply) {
  const auto found = namesrvs_.find(address);
  // The NameServer may have been removed from namesrvAddr while the request was in flight.
  if (found == namesrvs_.end()) return;
  Namesrv& namesrv = found->second;
  if (reply) namesrv.learn_version(reply->version);
  if (sent.is_part && reply &&
      reply->code == to_int(protocol::ResponseCode::kRequestCodeNotSupported)) {
    kLog.info("{} does not support multi-part registration; sending all topics at once if they fit",
              address);
    namesrv.takes_parts = false;
    namesrv.unsent.forget();
    namesrv.unsent.want_round();
    return on_request_done(address);
  }
  std::string error;
  if (!reply) {
    error = reply.error().message;
  } else if (reply->code != 0) {
    error = fmt::format("response code {} {}", reply->code, reply->remark.value_or(""));
  }
  if (!error.empty()) {
    // Only the first failure is logged. The retry timer keeps trying.
    if (!namesrv.warned) kLog.warn("registering at {} failed: {}", address, error);
    namesrv.warned = true;
    namesrv.registered = false;
    namesrv.last_error = error;
    namesrv.refused = reply.has_value();
    if (namesrv.is_name_taken) namesrv.probes_left = kRivalProbes;
    namesrv.unsent.forget();
    return on_request_done(address);
  }
  // The retry timer registers again, so that this broker gets the route soon after the other is
  // gone.
  const bool is_name_taken = reply->find(protocol::kNameTakenField).has_value();
  if (is_name_taken) namesrv.unsent.forget();
  if (!namesrv.registered && !is_name_taken) kLog.info("registered at {}", address);
  namesrv.registered = !is_name_taken;
  namesrv.refused = namesrv.is_name_taken = is_name_taken;
  namesrv.warned = false;
  publish_name_taken();
  if (reply->find(protocol::kReplacesStoreField) && replaced_store_ == ReplacedStore::kNone) {
    replaced_store_ = ReplacedStore::kNeedsFork;
    fork_from_replaced_store();
  }
  // A remark on an accepted registration warns that another broker has the same name.
  std::string remark = reply->remark.value_or("");
  if (!remark.empty() && remark != namesrv.last_error) kLog.warn("{}: {}", address, remark);
  namesrv.last_error = std::move(remark);
  if (!is_name_taken) namesrv.last_success_ms = context_.clock.wall_ms();
  if (sent.broker_id == 0) {
    const auto number = std::exchange(namesrv.follower, std::nullopt);
    if (number && sent.broker_addr != context_.address) return forget_follower(address, *number);
  }
  on_request_done(address);
}

void NamesrvRegistrar::publish_name_taken() {
  const auto namesrvs = std::views::values(namesrvs_);
  context_.is_name_taken = std::ranges::any_of(namesrvs, &Namesrv::is_name_taken) &&
                           std::ranges::none_of(namesrvs, &Namesrv::registered);
}

void NamesrvRegistrar::fork_from_replaced_store() {
  if (replaced_store_ != ReplacedStore::kNeedsFork || !context_.storage.leading()) return;
  replaced_store_ = ReplacedStore::kForking;
  context_.storage.proposals().add_fork(
      {}, context_.storage.log().begin(), lifetime_.guard([this](const Result<void>& done) {
        replaced_store_ = done ? ReplacedStore::kForked : ReplacedStore::kNeedsFork;
        if (done) kLog.warn("this store replaces another: reset consumers that keep their offsets");
      }));
}

void NamesrvRegistrar::on_lost(const std::string& address) {
  const auto found = namesrvs_.find(address);
  if (found == namesrvs_.end() || !running_) return;
  if (found->second.registered) kLog.info("the connection to {} is lost", address);
  found->second.registered = false;
  outdate_encodings();
  found->second.takes_parts = true;
  found->second.is_version_known = false;
  found->second.unsent.forget();
  if (found->second.is_name_taken) found->second.probes_left = kRivalProbes;
}

void NamesrvRegistrar::probe(const std::string& address) {
  namesrvs_[address].in_flight = true;
  client_.call(
      address, protocol::Command::request(to_int(protocol::RequestCode::kGetBrokerClusterInfo)),
      kAskTimeout, lifetime_.guard([this, address](const Result<protocol::Command>& reply) {
        if (const auto found = namesrvs_.find(address); found != namesrvs_.end())
          found->second.probes_left = reply ? found->second.probes_left - 1 : kRivalProbes;
        on_request_done(address);
      }));
}

void NamesrvRegistrar::on_request_done(const std::string& address) {
  const auto found = namesrvs_.find(address);
  if (found == namesrvs_.end()) return;
  found->second.in_flight = false;
  if (running_) send_unsent(address);
  for (auto it = waiters_.begin(); it != waiters_.end();) {
    const auto waiter = it++;
    const auto one = waiter->addresses.find(address);
    if (one != waiter->addresses.end()) waiter->addresses.erase(one);
    if (!found->second.in_flight) waiter->addresses.erase(address);
    if (waiter->addresses.empty()) release(waiter);
  }
}

void NamesrvRegistrar::after_registrations(std::move_only_function<void()> done) {
  std::multiset<std::string> addresses;
  for (const auto& [address, namesrv] : namesrvs_) {
    if (namesrv.in_flight) addresses.insert(address);
  }
  wait_for(std::move(addresses), std::move(done));
}

void NamesrvRegistrar::after_routes_are_updated(std::move_only_function<void()> done) {
  if (!running_ || namesrvs_.empty()) return done();
  waiting_for_changes_.push_back(std::move(done));
  context_.loop.schedule(*this);
}

void NamesrvRegistrar::wait_for(std::multiset<std::string> addresses,
                                std::move_only_function<void()> done) {
  if (addresses.empty()) return done();
  waiters_.push_front({std::move(addresses), std::move(done), nullptr});
  const auto waiter = waiters_.begin();
  waiter->timer = context_.loop.after(kWaitMax, [this, waiter] { release(waiter); });
}

void NamesrvRegistrar::release(std::list<Waiter>::iterator waiter) {
  auto done = std::move(waiter->done);
  waiters_.erase(waiter);
  done();
}

// Unregisters the follower id that this broker had before its election. A failure is harmless,
// because the entry expires. The next registration waits, so as not to overtake this request.
void NamesrvRegistrar::forget_follower(const std::string& address, std::int64_t number) {
  withdraw(address, identity(context_.address, number));
}

void NamesrvRegistrar::withdraw(const std::string& address, const Identity& member) {
  client_.call(address, unregister_request(member), kUnregisterTimeout,
               lifetime_.guard([this, address](const Result<protocol::Command>&) {
                 on_request_done(address);
               }));
}

NamesrvRegistrar::Identity NamesrvRegistrar::identity(const std::string& broker_addr,
                                                      std::int64_t broker_id) const {
  return {context_.config.broker_cluster_name, context_.config.broker_name, broker_addr, broker_id};
}

protocol::Command NamesrvRegistrar::unregister_request(const Identity& member) {
  const protocol::BrokerMemberHeader header{
      .who = {.of = {.cluster = member.cluster, .broker = member.name}, .address = member.address},
      .id = member.id};
  return make_request(protocol::RequestCode::kUnregisterBroker, header);
}

// Registers one topic; on failure, falls back to a full registration. A NameServer that has just
// restarted silently ignores the topic until the next full registration, as in RocketMQ.
void NamesrvRegistrar::send_topic(const std::string& address, const protocol::TopicConfig& topic) {
  protocol::TopicRouteData route;
  route.queue_datas.push_back({.broker_name = context_.config.broker_name,
                               .read_queue_nums = topic.read_queue_nums,
                               .write_queue_nums = topic.write_queue_nums,
                               .perm = visible_perm(topic),
                               .topic_sys_flag = topic.sys_flag_in_route()});
  auto request = make_request(protocol::RequestCode::kRegisterTopicInNamesrv,
                              protocol::RegisterTopicHeader{topic.topic_name});
  request.body = route.to_json();
  client_.call(address, std::move(request),
               std::chrono::milliseconds(context_.config.register_broker_timeout_ms),
               lifetime_.guard([this, address](const Result<protocol::Command>& reply) {
                 if (!namesrvs_.contains(address) || !running_) return;
                 if (!reply || reply->code != 0) send_registration(address);
               }));
}

void NamesrvRegistrar::unregister(std::move_only_function<void()> done) {
  running_ = false;
  outdate_encodings();
  timer_.reset();
  retry_timer_.reset();
  if (step_down_timer_) {
    auto later = std::make_shared<std::move_only_function<void()>>(std::move(done));
    step_down_timer_ = context_.loop.after(kStepDownDelay, [this, later] {
      step_down_timer_.reset();
      unregister(std::move(*later));
    });
    return;
  }
  // Send nothing while this broker has no brokerId. Unregistering with a guessed id could remove
  // another member from the route.
  const auto id = broker_id();
  if (namesrvs_.empty() || !id || other_site_) return done();
  auto left = std::make_shared<std::size_t>(namesrvs_.size());
  auto shared_done = std::make_shared<std::move_only_function<void()>>(std::move(done));
  for (const auto& [address, namesrv] : namesrvs_) {
    client_.call(address, unregister_request(identity(own_address(), *id)), kUnregisterTimeout,
                 [left, shared_done](const Result<protocol::Command>&) {
                   if (--*left == 0) (*shared_done)();
                 });
  }
}

void NamesrvRegistrar::ask(protocol::Command request, Answer done) {
  if (namesrvs_.empty()) {
    return done(make_error(ErrorCode::kUnavailable, "namesrvAddr lists no NameServer"));
  }
  request.with(std::string(protocol::kOwnProgramField), "true");
  ask_next(addresses(), std::move(request), std::move(done));
}

std::vector<std::string> NamesrvRegistrar::addresses() const {
  std::vector<std::string> all;
  for (const auto& [address, namesrv] : namesrvs_) all.push_back(address);
  return all;
}

void NamesrvRegistrar::ask_next(std::vector<std::string> addresses, protocol::Command request,
                                Answer done) {
  const std::string address = std::move(addresses.back());
  addresses.pop_back();
  client_.call(address, request, kAskTimeout,
               lifetime_.guard([this, addresses = std::move(addresses), request,
                                done = std::move(done)](Result<protocol::Command> answer) mutable {
                 if (answer || addresses.empty()) return done(std::move(answer));
                 ask_next(std::move(addresses), std::move(request), std::move(done));
               }));
}

std::vector<NamesrvRegistrar::Status> NamesrvRegistrar::status() const {
  std::vector<Status> result;
  for (const auto& [address, namesrv] : namesrvs_) {
    result.push_back({address, namesrv.registered, namesrv.last_success_ms, namesrv.last_error});
  }
  return result;
}

std::string_view NamesrvRegistrar::not_ready_reason(const std::string& address,
                                                    const Namesrv& namesrv) const {
  if (namesrv.last_error.empty()) return reason::kRegistrationPending;
  if (namesrv.refused) return reason::kNameServerRefused;
  return client_.unresolved(address) ? reason::kNameServerUnresolvable
                                     : reason::kNameServerUnreachable;
}

std::optional<NotReady> NamesrvRegistrar::obstacle() const {
  if (!broker_id()) return {};
  if (namesrvs_.empty()) return address_server_.obstacle();
  std::string tried;
  std::size_t worst = kReasonsByPriority.size() - 1;
  for (const auto& [address, namesrv] : namesrvs_) {
    if (namesrv.last_success_ms != 0) return {};
    tried += fmt::format("{}{} ({})", tried.empty() ? "" : ", ", address,
                         namesrv.last_error.empty() ? "no answer yet" : namesrv.last_error);
    const auto rank = std::ranges::find(kReasonsByPriority, not_ready_reason(address, namesrv));
    worst = std::min(worst, static_cast<std::size_t>(rank - kReasonsByPriority.begin()));
  }
  return NotReady{.text = "not yet registered with any NameServer of namesrvAddr: " + tried,
                  .reason = kReasonsByPriority.at(worst)};
}

}  // namespace gantry::broker

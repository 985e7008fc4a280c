// SPDX-License-Identifier: Apache-2.0
// The part of NamesrvRegistrar that builds a registration, and encodes a large one off the shard.
#include <cstdlib>

#include "broker/common/topic_slices.h"
#include "broker/control/registration/namesrv_registrar.h"
#include "logging/log.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("registrar");
constexpr std::int32_t kReadWrite = protocol::kPermRead | protocol::kPermWrite;
constexpr std::size_t kWholeBytesMax = protocol::kFrameBytesMax - (64 << 10);

// The origin covers the other site, whose members are not in the membership.
std::string store_ids_of(const replog::Replica& replica) {
  const raft::Membership& membership =
      replica.is_standby() ? replica.committed_membership() : replica.core().membership();
  std::string ids = membership.origin;
  for (const raft::Member& member : membership.members) ids += (ids.empty() ? "" : ";") + member.id;
  return ids;
}

// RocketMQ's variable. The system property rocketmq.zone has been copied to it.
std::optional<std::string> own_zone() {
  const char* const variable = std::getenv("ROCKETMQ_ZONE");
  const std::string zone = variable == nullptr ? "" : variable;
  return zone.find_first_not_of(" \t") == std::string::npos ? std::nullopt : std::optional(zone);
}

}  // namespace

std::int32_t NamesrvRegistrar::own_perm() const {
  if (other_site_) return other_site_->permission;
  const std::int32_t own = context_.config.broker_permission;
  return read_only_ ? own & ~protocol::kPermWrite : own;
}

std::int32_t NamesrvRegistrar::visible_perm(const protocol::TopicConfig& topic) const {
  const std::int32_t own = own_perm();
  return (own & kReadWrite) == kReadWrite ? topic.perm : topic.perm & own;
}

NamesrvRegistrar::Registration NamesrvRegistrar::next_registration(Namesrv& namesrv) {
  const state::TopicTable& table = context_.storage.state().topics();
  // A follower sends no topics, because NameServers accept them only from the leader.
  if (broker_id() != 0) {
    namesrv.unsent.forget();
    return registration({}, {}, false);
  }
  // With more topics than this, only the changed topics are sent. Sending the whole table would
  // make the cost of creating a topic grow with the number of topics.
  constexpr std::size_t kFewTopics = 64;
  const bool sends_changes = namesrv.is_version_known && namesrv.takes_parts &&
                             namesrv.unsent.has_only_changes() && table.size() > kFewTopics;
  if (!sends_changes && fit_into(table, RegistrationParts::kPartBytes)) {
    namesrv.unsent.note_all_told(table.data_version());
    return registration({table.all().begin(), table.all().end()}, table.data_version(), true);
  }
  if (!namesrv.takes_parts && table.size() < namesrv.too_many_topics) {
    namesrv.unsent.note_all_told(table.data_version());
    Registration whole = registration({}, table.data_version(), true);
    whole.needs_all_topics = true;
    return whole;
  }
  RegistrationParts::Part part = namesrv.unsent.take(table);
  if (!namesrv.takes_parts) {
    static RateLimit limit(3'600'000);
    kLog.warn(limit,
              "the topics do not fit into one registration, so a NameServer that does not support "
              "multi-part registration receives several; it must not enable "
              "deleteTopicWithBrokerRegistration topics={}",
              table.size());
    // The topics are split over several registrations. Each needs a new version, or the NameServer
    // would ignore its changes to known topics.
    part.version.counter += ++parts_as_whole_;
    return registration(part.topics, part.version, false);
  }
  Registration one = registration(part.topics, part.version, true);
  one.place = part.place;
  return one;
}

NamesrvRegistrar::Registration NamesrvRegistrar::registration(
    const std::vector<const protocol::TopicConfig*>& topics, protocol::DataVersion version,
    bool lists_all_topics) const {
  const config::BrokerConfig& c = context_.config;
  protocol::RegisterBrokerHeader header;
  header.broker_name = c.broker_name;
  header.broker_addr = own_address();
  header.cluster_name = c.broker_cluster_name;
  header.ha_server_addr =
      net::HostPort{c.broker_ip2, static_cast<std::uint16_t>(c.raft_listen_port)}.text();
  header.broker_id = broker_id().value_or(0);
  if (!c.leader_external_address.empty()) header.external_addr = c.leader_external_address;
  header.store_ids = store_ids_of(context_.storage.replica());
  header.zone_name = own_zone();
  header.period_ms = c.register_name_server_period_ms;
  if (lists_all_topics) header.lists_all_topics = true;
  protocol::RegisterBrokerBody body;
  // NameServers prefer the master with the higher state version. Using the Raft term keeps a former
  // leader from taking the route back.
  version.state_version = context_.storage.replica().core().term().v;
  if (other_site_) {
    header.external_addr = other_site_->address;
    header.is_for_other_site = true;
    version.state_version = other_site_->term.v;
  }
  // Make the version depend on the broker's permission, which affects every topic's permission. The
  // NameServer ignores an update whose version is unchanged.
  version.timestamp_ms += own_perm() ^ kReadWrite;
  body.topic_configs.data_version = version;
  for (const protocol::TopicConfig* topic : topics) add_topic(body, *topic);
  return {std::move(header), std::move(body), std::nullopt};
}

void NamesrvRegistrar::add_topic(protocol::RegisterBrokerBody& body,
                                 const protocol::TopicConfig& topic) const {
  protocol::TopicConfig& shown =
      body.topic_configs.topics.emplace(topic.topic_name, topic).first->second;
  shown.perm = visible_perm(topic);
  shown.topic_sys_flag = topic.sys_flag_in_route();
  if (topic.mapping) body.topic_configs.mapping_infos.emplace(topic.topic_name, *topic.mapping);
}

protocol::Command NamesrvRegistrar::Registration::encode() const {
  auto request = protocol::make_register_broker_request(header, body, false);
  if (!request) {
    kLog.error("encoding the registration failed: {}", request.error().message);
    return protocol::Command::request(
        static_cast<std::int32_t>(protocol::RequestCode::kRegisterBroker));
  }
  if (place) {
    request->code = to_int(protocol::RequestCode::kRegisterPart);
    protocol::FieldWriter writer(*request);
    protocol::RegistrationPart part = *place;
    protocol::RegistrationPart::fields(writer, part);
  }
  return std::move(*request);
}

// A topic that changes between two slices gives the table a new version, which is sent next.
void NamesrvRegistrar::copy_topics(const std::string& address, const Sent& sent,
                                   Registration empty) {
  Namesrv& namesrv = namesrvs_[address];
  const auto whole = std::make_shared<Registration>(std::move(empty));
  const auto copy = [this, &namesrv, whole, perm = own_perm(), next = std::string(),
                     bytes = std::size_t{0}](WorkBudget& budget) mutable {
    constexpr WorkBudget::Cost kByteCost{4};
    const state::TopicTable& table = context_.storage.state().topics();
    auto at = table.all().lower_bound(next);
    for (; at != table.all().end() && !budget.is_spent(); ++at) {
      add_topic(whole->body, **at);
      bytes += json_bytes(**at);
      budget.spend(kByteCost, json_bytes(**at));
    }
    if (bytes > kWholeBytesMax) namesrv.too_many_topics = table.size();
    if (bytes > kWholeBytesMax || perm != own_perm())
      namesrv.encoding = Namesrv::Encoding::kOutdated;
    if (at == table.all().end() || namesrv.encoding == Namesrv::Encoding::kOutdated) return true;
    next = (*at)->topic_name;
    return false;
  };
  if (!namesrv.copying)
    namesrv.copying = std::make_unique<runtime::Slices>(context_.loop, context_.clock);
  namesrv.copying->start({copy}, [this, &namesrv, address, sent, whole] {
    if (namesrv.encoding == Namesrv::Encoding::kCurrent)
      return encode_and_send(address, sent, std::move(*whole));
    context_.loop.offload([unused = std::move(*whole)] {}, [] {});  // frees it off the shard
    on_encoded(address, sent, {});
  });
}

void NamesrvRegistrar::encode_and_send(const std::string& address, const Sent& sent,
                                       Registration next) {
  const auto request = std::make_shared<protocol::Command>();
  context_.loop.offload([request, next = std::move(next)] { *request = next.encode(); },
                        lifetime_.guard([this, address, sent, request] {
                          on_encoded(address, sent, std::move(*request));
                        }));
}

void NamesrvRegistrar::on_encoded(const std::string& address, const Sent& sent,
                                  protocol::Command request) {
  const auto found = namesrvs_.find(address);
  if (found == namesrvs_.end()) return;
  using enum Namesrv::Encoding;
  const Namesrv::Encoding encoding = std::exchange(found->second.encoding, kNone);
  if (encoding == kNone) return;  // the NameServer was removed and added again
  if (found->second.copying) found->second.copying->stop();
  if (encoding == kCurrent) return send_encoded(address, sent, std::move(request));
  found->second.unsent.forget();
  found->second.unsent.want_round();
  on_request_done(address);
}

void NamesrvRegistrar::outdate_encodings() {
  for (auto& [address, namesrv] : namesrvs_) {
    if (namesrv.encoding != Namesrv::Encoding::kNone)
      namesrv.encoding = Namesrv::Encoding::kOutdated;
  }
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "broker/control/replication/raft_peers.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <random>
#include <set>
#include <utility>

#include "broker/common/memory_budgets.h"
#include "broker/control/security/security.h"
#include "broker/messaging/tier/shared_settings.h"
#include "logging/log.h"
#include "net/connection.h"
#include "runtime/process_limits.h"
#include "tls/layers.h"

namespace gantry::broker {
namespace {
constexpr Logger kLog("group");
constexpr std::chrono::seconds kInvitedFor{60};
constexpr std::chrono::seconds kSecretsPeriod{1};
constexpr std::int64_t kLearnsOfRemovalUs = 3'000'000;

// In permissive TLS mode, a member accepts plaintext but always dials with TLS. That is enough,
// because a peer without TLS dials this member too, and one connection serves both directions.
net::FrameOptions frame_options(const config::BrokerConfig& config, const Security& security) {
  const bool plain_too = config.raft_tls_mode == config::TlsServerMode::kPermissive;
  return {.buffer_bytes_max = member_buffer_bytes(runtime::process_limits().memory_bytes),
          .accepted_layer = tls::server_layer(security.raft_tls, plain_too),
          .dialled_layer = tls::client_layer(security.raft_tls),
          .gate = security.gates.ports};
}

}  // namespace

RaftPeers::RaftPeers(const BrokerContext& context, runtime::Shard& shard, storage::Storage& storage,
                     const Security& security)
    : LifecycleListener(context.lifecycle, Stage::kReplication),
      shard_(shard),
      storage_(storage),
      config_(context.config),
      secrets_(context.config, security, context.files),
      clock_(context.clock),
      transport_(shard,
                 {[this](raft::Message message, std::string_view body) {
                    storage_.replica().receive(std::move(message), body);
                  },
                  [this] { peers_changed(); },
                  // The work is posted, so that this callback does not re-enter the transport.
                  [this](const raft::Membership& newer) {
                    shard_.post(lifetime_.guard([this, newer] { given_up(newer); }));
                  },
                  [this] { return storage_.log().end() - storage_.log().begin(); },
                  [this](const raft::MemberId& sender, const replog::RepairMessage& message,
                         std::string_view body) {
                    storage_.replica().receive_repair(sender, message, body);
                  }},
                 frame_options(context.config, security), context.clock) {
  storage_.log().store_clock().judge_by([this] { return median_wall(); });
}

RaftPeers::~RaftPeers() {
  lifetime_.end();
  storage_.log().store_clock().judge_by({});
}

Result<void> RaftPeers::listen(const std::string& client_address, std::uint16_t http_port) {
  client_address_ = client_address;
  http_port_ = http_port;
  // Validate raftInitialMembers only for an empty store. An existing broker set can briefly have
  // two or four members, which the check would reject.
  if (!config_.raft_initial_members.empty() && storage_.log().end().v == 0) {
    GANTRY_TRY(raft_transport::check_initial_members(config_.raft_initial_members));
  }
  GANTRY_TRY(load_secrets());
  const bool alone = config_.raft_initial_members.empty() && storage_.alone();
  if (!alone) return open();
  return set_address(static_cast<std::uint16_t>(config_.raft_listen_port));
}

Result<void> RaftPeers::load_secrets() {
  GANTRY_TRY(secrets_.load());
  secrets_timer_ = shard_.every(kSecretsPeriod, [this] {
    if (!started_) return;
    secrets_.refresh();
    if (secrets_.has_former() && storage_.replica().formed() && all_voters_connected(false) &&
        transport_.do_all_prefer(secrets_.current())) {
      kLog.info("no voter needs this member's former Raft secret any more");
      secrets_.forget_former();
    }
    if (const auto taken = take_secrets(); !taken) kLog.warn("{}", taken.error().message);
    consider_proofs();
  });
  return take_secrets();
}

Result<void> RaftPeers::take_secrets() {
  transport_.set_secrets(secrets_.all());
  transport_.check_callers(secrets_.source() == MemberSecrets::Source::kDerived);
  replog::HardStateFile& file = storage_.log().hard_state();
  if (secrets_.source() != MemberSecrets::Source::kNone || !file.state().proofs_required) return {};
  kLog.warn(
      "raftSecretFile is no longer set, or access control is off: members that require a secret "
      "may reject this member, and any peer that knows a member's uuid can impersonate it");
  replog::HardState hard = file.state();
  hard.proofs_required = false;
  return file.save(std::move(hard));
}

bool RaftPeers::all_voters_connected(bool with_proof) const {
  const std::vector<raft_transport::Peer> peers = transport_.peers();
  return std::ranges::all_of(known_.members, [&](const raft::Member& member) {
    return !member.voter || member.id == self().member_uuid ||
           std::ranges::any_of(peers, [&](const raft_transport::Peer& peer) {
             return (peer.proven || !with_proof) && peer.hello.member_uuid == member.id;
           });
  });
}

// Decides whether peers must prove that they know the Raft secret. This becomes mandatory for good
// once all voters have done so. Any earlier, it could break the quorum during a rollout. A broker
// that is in no broker set yet always demands the secret of a file.
void RaftPeers::consider_proofs() {
  using enum MemberSecrets::Source;
  const MemberSecrets::Source source = secrets_.source();
  if (source == kNone) return transport_.require_proofs(false);
  replog::HardStateFile& file = storage_.log().hard_state();
  const bool formed = storage_.replica().formed();
  // Below this level, a member may go back to a release that derives no secret.
  const bool can_all_prove =
      source == kFile || storage_.state().feature_level() >= state::kSafeDefaultsLevel;
  if (formed && !file.state().proofs_required && can_all_prove && all_voters_connected(true)) {
    replog::HardState hard = file.state();
    hard.proofs_required = true;
    if (const auto saved = file.save(std::move(hard)); saved) {
      kLog.info("all voters know the Raft secret: peers without it are rejected from now on");
    } else {
      kLog.warn("the Raft secret is not enforced yet: {}", saved.error().message);
    }
  }
  transport_.require_proofs((!formed && source == kFile) || file.state().proofs_required);
}

Result<void> RaftPeers::open() {
  if (open_) return {};
  const auto port =
      transport_.listen(config_.bind_address, static_cast<std::uint16_t>(config_.raft_listen_port));
  if (!port) {
    return make_error(port.error().code, "raftListenPort: " + port.error().message);
  }
  open_ = true;
  GANTRY_TRY(set_address(*port));
  if (!started_) return {};
  kLog.info("members of the broker set can connect now address={}", raft_address_);
  raft_transport::Hello hello = transport_.self();
  hello.address = raft_address_;
  transport_.start(std::move(hello));
  return {};
}

// Computes the Raft and HTTP addresses that this member advertises. `port` is the Raft port; it can
// be 0 while that port is not open.
Result<void> RaftPeers::set_address(std::uint16_t port) {
  std::string host = config_.broker_ip1;
  raft_address_ = net::HostPort{host, port}.text();
  if (!config_.raft_advertised_address.empty()) {
    raft_address_ = config_.raft_advertised_address;
    auto parsed = GANTRY_TRY(net::parse_host_port(raft_address_));
    host = std::move(parsed.host);
  }
  http_address_ = net::HostPort{host, http_port_}.text();
  return {};
}

Result<void> RaftPeers::start() {
  // The replayed log can name other members, which need the Raft port to be open. So do members
  // that a forced recovery has removed: they connect to learn of their removal. A site can gain
  // members while it is a standby.
  const raft::Membership& membership = storage_.replica().core().membership();
  if (membership.members.size() != 1 || !membership.recoveries.empty() ||
      !config_.site_name.empty())
    GANTRY_TRY(open());
  started_ = true;
  is_standby_ = storage_.replica().is_standby();
  raft_transport::Hello hello;
  hello.cluster = config_.broker_cluster_name;
  hello.broker_name = config_.broker_name;
  hello.member_uuid = storage_.log().member_uuid();
  hello.address = raft_address_;
  hello.client_address = client_address_;
  hello.http_address = http_address_;
  hello.file_bytes = storage_.log().file_bytes();
  static_assert(raft_transport::kPeerLevelMin == state::kServingLevel);
  hello.feature_level = static_cast<std::uint32_t>(storage_.state().supported_level());
  hello.max_feature_level = config_.max_feature_level;
  hello.log_end = storage_.log().end().v;
  hello.tier_settings = tier_settings_of(config_).numbers();
  hello.process = (std::uint64_t{std::random_device{}()} << 32) | std::random_device{}();
  hello.start = static_cast<std::uint64_t>(storage_.log().hard_state().state().starts);
  transport_.start(std::move(hello));
  known_ = storage_.replica().core().membership();
  transport_.set_members(known_, storage_.replica().core().given_up());
  if (storage_.replica().core().given_up()) log_given_up(known_);
  consider_proofs();
  if (!storage_.replica().formed()) look_for_set();
  return {};
}

void RaftPeers::look_for_set() {
  update_seeds();
  formation_.reset();
  // Only empty stores form a broker set. A store with data is joining an existing set.
  if (storage_.log().end().v > 0 || is_standby_ || storage_.replica().formed()) return;
  formation_ = std::make_unique<raft_transport::Formation>(
      config_.raft_initial_members, storage_.log().member_uuid(),
      // The work is posted, so that this callback does not re-enter the transport.
      [this](const raft::Membership& initial) {
        shard_.post(lifetime_.guard([this, initial] { formed(initial); }));
      });
  peers_changed();
}

void RaftPeers::announce_tier_settings() {
  transport_.set_tier_settings(tier_settings_of(config_).numbers());
}

void RaftPeers::update_seeds() {
  std::vector<std::string> seeds;
  if (!storage_.replica().formed()) seeds = config_.raft_initial_members;
  for (const auto& [address, timer] : invited_) seeds.push_back(address);
  transport_.set_seeds(std::move(seeds));
}

void RaftPeers::invite(const std::string& address) {
  std::unique_ptr<runtime::Timer>& timer = invited_[address];
  const bool fresh = timer == nullptr;
  timer = shard_.after(kInvitedFor, [this, address] {
    invited_.erase(address);
    update_seeds();
  });
  if (fresh) update_seeds();
}

void RaftPeers::formed(const raft::Membership& membership) {
  // This member might already have received the membership from a leader.
  if (storage_.replica().formed()) return;
  if (const auto done = storage_.replica().form(membership); !done) {
    kLog.error("the broker set cannot be formed: {}", done.error().message);
  }
}

void RaftPeers::given_up(const raft::Membership& newer) {
  if (storage_.replica().give_up(newer)) log_given_up(newer);
}

void RaftPeers::log_given_up(const raft::Membership& newer) const {
  std::vector<std::string> voters;
  for (const raft::Member& member : newer.members) {
    if (member.voter) voters.push_back(fmt::format("{} at {}", member.id, member.address));
  }
  kLog.warn(
      "this member was given up: its broker set was recovered without it and lacks some of this "
      "member's data recovery={} voters=\"{}\" end={}; stop this member, keep its store, and "
      "join with an empty store and those voters in raftInitialMembers",
      newer.recoveries.back().id, fmt::join(voters, ", "), storage_.log().end().v);
}

// Tells the Raft core which membership each peer reports. A peer is trusted if it knows the Raft
// secret. A broker that is still joining also trusts the peers that it dialled.
void RaftPeers::introduce_peers() {
  const bool joining = !storage_.replica().formed();
  std::vector<raft::Introduction> introductions;
  for (raft_transport::Peer& peer : transport_.peers()) {
    if (!peer.hello.formed) continue;
    const bool trusted = peer.proven || (joining && !peer.dialled.empty());
    introductions.push_back(
        {std::move(peer.hello.member_uuid), std::move(peer.hello.membership), trusted});
  }
  storage_.replica().set_introductions(introductions);
}

void RaftPeers::note_arrivals() {
  const auto before = std::exchange(arrived_us_, {});
  for (const raft_transport::Peer& peer : transport_.peers()) {
    const auto known = before.find(peer.hello.member_uuid);
    arrived_us_[peer.hello.member_uuid] =
        known != before.end() ? known->second : clock_.steady_us();
  }
}

void RaftPeers::peers_changed() {
  note_arrivals();
  introduce_peers();
  // The transport calls this function, so the check is posted to avoid re-entering the transport.
  shard_.post(lifetime_.guard([this] { consider_proofs(); }));
  if (formation_ && !storage_.replica().formed()) formation_->update(transport_);
  for (const auto& [watcher, changed] : watchers_) changed();
}

void RaftPeers::on_raft_changed() {
  if (!started_) return;
  if (const bool now = storage_.replica().is_standby(); std::exchange(is_standby_, now) != now)
    look_for_set();
  const raft::Membership& membership = storage_.replica().core().membership();
  if (membership == known_) return;
  known_ = membership;
  transport_.set_members(known_, storage_.replica().core().given_up());
  introduce_peers();
  consider_proofs();
  const std::size_t invited = invited_.size();
  for (const raft::Member& member : known_.members) invited_.erase(member.address);
  if (invited_.size() != invited) update_seeds();
}

std::optional<raft_transport::Hello> RaftPeers::hello_of(const raft::MemberId& uuid) const {
  if (uuid == transport_.self().member_uuid) return transport_.self();
  for (raft_transport::Peer& peer : transport_.peers()) {
    if (peer.hello.member_uuid == uuid) return std::move(peer.hello);
  }
  return std::nullopt;
}

std::optional<raft_transport::Hello> RaftPeers::hello_at(const std::string& address) const {
  if (transport_.own_addresses().contains(address)) return transport_.self();
  for (raft_transport::Peer& peer : transport_.peers()) {
    if (peer.dialled == address || peer.hello.address == address) return std::move(peer.hello);
  }
  return std::nullopt;
}

replog::StoreClock::Median RaftPeers::median_wall() const {
  const std::int64_t now_ms = clock_.wall_ms();
  std::vector<std::optional<std::int64_t>> clocks_ms;
  for (const raft::Member& member : known_.members) {
    if (!member.voter) continue;
    auto& clock_ms = clocks_ms.emplace_back();
    if (member.id == self().member_uuid) {
      clock_ms = now_ms;
    } else if (const auto hello = hello_of(member.id); hello && hello->clock_ms != 0) {
      clock_ms = now_ms + clock_ahead_ms(member.id);
    }
  }
  // Before start(), only this member's own clock is known.
  if (clocks_ms.empty()) clocks_ms.emplace_back(now_ms);
  return replog::StoreClock::Median::of(clocks_ms);
}

std::int64_t RaftPeers::clock_ahead_ms(const raft::MemberId& uuid) const {
  for (const raft_transport::Peer& peer : transport_.peers()) {
    if (peer.hello.member_uuid == uuid) return peer.clock_ahead_ms;
  }
  return 0;
}

std::vector<raft_transport::Hello> RaftPeers::non_members() const {
  std::vector<raft_transport::Hello> result;
  std::set<raft::MemberId> seen;
  for (raft_transport::Peer& peer : transport_.peers()) {
    if (known_.find(peer.hello.member_uuid) != nullptr) continue;
    if (config_.set_removed_store_aside && peer.hello.formed) {
      const auto arrived = arrived_us_.find(peer.hello.member_uuid);
      if (arrived != arrived_us_.end() && clock_.steady_us() - arrived->second < kLearnsOfRemovalUs)
        continue;
    }
    if (seen.insert(peer.hello.member_uuid).second) result.push_back(std::move(peer.hello));
  }
  return result;
}

std::vector<raft_transport::Hello> RaftPeers::trusted_hellos() const {
  std::vector<raft_transport::Hello> result;
  for (raft_transport::Peer& peer : transport_.peers()) {
    if (peer.proven || known_.find(peer.hello.member_uuid) != nullptr) {
      result.push_back(std::move(peer.hello));
    }
  }
  return result;
}

std::string RaftPeers::problem_at(const std::string& address) const {
  const auto it = transport_.problems().find(address);
  return it == transport_.problems().end() ? std::string() : it->second;
}

void RaftPeers::close() {
  last_leader_address_ = leader_client_address();
  lifetime_.end();
  secrets_timer_.reset();
  invited_.clear();
  storage_.log().store_clock().judge_by({});
  transport_.close();
}

std::string RaftPeers::leader_client_address() const {
  if (last_leader_address_) return *last_leader_address_;
  const std::string& leader = storage_.replica().core().leader();
  if (leader.empty() || leader == self().member_uuid) return {};
  const auto hello = hello_of(leader);
  return hello ? hello->client_address : std::string();
}

std::string RaftPeers::leader_http_address() const {
  const std::string& leader = storage_.replica().core().leader();
  if (leader.empty() || leader == self().member_uuid) return {};
  const auto hello = hello_of(leader);
  return hello ? hello->http_address : std::string();
}

std::string RaftPeers::waiting_for() const {
  if (!started_ || storage_.replica().formed()) return {};
  if (!formation_) return "this store is not empty and waits for the leader of its broker set";
  return formation_->waiting_for();
}

}  // namespace gantry::broker

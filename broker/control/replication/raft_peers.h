// SPDX-License-Identifier: Apache-2.0
// This member among the others of its broker set: the transport between them, the forming of the
// set from empty stores, and where each member serves clients and HTTP. A broker that is alone has
// it too, but opens no port until somebody is to join it. Log shard only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/lifetime.h"
#include "base/result.h"
#include "broker/control/context.h"
#include "config/broker_config.h"
#include "raft_transport/formation.h"
#include "raft_transport/tcp_transport.h"
#include "runtime/shard.h"
#include "storage/storage.h"

namespace gantry::broker {

struct Security;

class RaftPeers final : private LifecycleListener {
 public:
  RaftPeers(const BrokerContext& context, runtime::Shard& shard, storage::Storage& storage,
            const Security& security);
  ~RaftPeers() override;

  // Listens, unless this member is alone. `client_address`: where this member serves clients, told
  // to the others, as is the port of its HTTP.
  Result<void> listen(const std::string& client_address, std::uint16_t http_port);
  // The storage has been started: connects, and forms the set if there is none yet.
  Result<void> start();
  // Listens from now on, also if this member is alone: somebody is to join it.
  Result<void> open();

  // After the store is closed. The leader's address stays as it is now.
  void close();
  replog::PeerTransport& transport() { return transport_; }
  const raft_transport::Hello& self() const { return transport_.self(); }
  // What a connected member, or one that wants to be, says of itself.
  std::optional<raft_transport::Hello> hello_of(const raft::MemberId& uuid) const;
  std::optional<raft_transport::Hello> hello_at(const std::string& address) const;
  // Tells the other members, if they have changed.
  void announce_tier_settings();
  // Of the clocks of this member and of those that are connected.
  replog::StoreClock::Median median_wall() const;
  // How far the clock of a connected member is ahead of this one's, if it was not set since it
  // connected.
  std::int64_t clock_ahead_ms(const raft::MemberId& uuid) const;
  // `changed` is called when a connection came or went, or a hello has changed.
  void watch(const void* watcher, std::function<void()> changed) {
    watchers_.emplace_back(watcher, std::move(changed));
  }
  void unwatch(const void* watcher) {
    std::erase_if(watchers_, [&](const auto& entry) { return entry.first == watcher; });
  }
  // Connected, but not members. One that may still set its store aside is left out for a moment.
  std::vector<raft_transport::Hello> strangers() const;
  // Of those that know the secret, or that are members as far as this one knows.
  std::vector<raft_transport::Hello> trusted_hellos() const;
  // Dials `address` for a minute, so that who serves there can be joined.
  void invite(const std::string& address);
  // Why a dialled address is no peer, as far as known; empty: nothing is known.
  std::string problem_at(const std::string& address) const;
  raft_transport::TransportStats stats() const { return transport_.stats(); }
  // Only who knows the secret of the broker set is talked to.
  bool proofs_required() const { return transport_.requires_proofs(); }

  // Where the leader serves clients / HTTP, if it is another member and connected; else empty.
  std::string leader_client_address() const;
  std::string leader_http_address() const;
  // What forming the set waits for; empty: it is formed, or this member has joined one.
  std::string waiting_for() const;

 private:
  void on_raft_changed() override;
  Result<void> set_address(std::uint16_t port);
  void peers_changed();
  void introduce_peers();
  void note_arrivals();
  Result<void> load_secrets();
  bool all_voters_proven() const;
  void consider_proofs();
  void formed(const raft::Membership& membership);
  void update_seeds();
  void given_up(const raft::Membership& newer);
  void log_given_up(const raft::Membership& newer) const;

  runtime::Shard& shard_;
  storage::Storage& storage_;
  const config::BrokerConfig& config_;
  const Security& security_;
  Clock& clock_;
  raft_transport::TcpTransport transport_;
  std::unique_ptr<runtime::Timer> secrets_timer_;
  std::string client_address_, http_address_, raft_address_;
  std::uint16_t http_port_ = 0;
  bool open_ = false;                                               // listens
  std::map<std::string, std::unique_ptr<runtime::Timer>> invited_;  // addresses, until when
  std::map<raft::MemberId, std::int64_t> arrived_us_;               // of all who are connected
  std::unique_ptr<raft_transport::Formation> formation_;
  std::optional<std::string> last_leader_address_;  // from close() on
  raft::Membership known_;                          // what the transport was told
  bool started_ = false;
  std::vector<std::pair<const void*, std::function<void()>>> watchers_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

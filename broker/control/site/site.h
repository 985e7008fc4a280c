// SPDX-License-Identifier: Apache-2.0
// Runs this member's part in a pair of sites (ADR 0054). It is idle without siteName.
//   site.cc           decides on the role, the site's front and the source to follow
//   site_status.cc    describes this member to peers, NameServers and tools
//   site_commands.cc  checks and begins a switch, a promotion or a rejoin
// Log shard only.
#pragma once

#include "broker/common/refusal.h"
#include "broker/control/replication/raft_peers.h"
#include "broker/control/site/feed_follower.h"
#include "broker/control/site/site_repair.h"
#include "broker/messaging/tier/staged_upload.h"

namespace gantry::broker {

class Site final : private LifecycleListener {
 public:
  Site(BrokerContext& context, runtime::Shard& shard, storage::Storage& storage,
       const RaftPeers& raft_peers, NamesrvRegistrar& registrar, const StagedUpload& staged);
  ~Site() override { lifetime_.end(); }

  bool is_running() const { return timer_ != nullptr; }
  const protocol::SiteMember& own() const { return own_.member; }
  // This member, and then the set's other responding members at this site.
  protocol::SiteMembers local_members() const;
  // Whether this log has records that the primary lacks.
  bool is_fenced() const { return follower_.fork() || role().is_fenced(); }
  // Fails if this standby must neither serve nor forward the request.
  Verdict admit(protocol::RequestCode code) const;
  // Where a standby forwards requests; empty if it must not.
  const std::string& leader_address() const { return leader_address_; }
  bool is_remote(const std::string& address) const { return peers_.is_remote(address); }
  std::optional<NotReady> obstacle() const;

  const protocol::SiteStatus& exchange(protocol::SiteStatus theirs);
  using Changed = std::function<void(Result<protocol::SiteMember>)>;
  void change(const protocol::ChangeSiteHeader& wanted, const Changed& done);
  FeedSource& feeds() { return feeds_; }
  SiteRepair& repair() { return repair_; }
  const Surplus& surplus() const { return surplus_; }

 private:
  replog::SiteRole role() const { return replog::SiteRole(storage_.replica()); }
  const raft::Membership& lineage() const { return storage_.replica().lineage(); }
  bool is_standby() const { return storage_.replica().is_standby(); }

  void on_started() override;
  void on_stopping() override;
  void on_raft_changed() override { step_soon(); }
  void on_leading(Term /*term*/) override { step_soon(); }
  void step_soon();
  void step();
  void act_as_primary();
  void name_era();
  void campaign();
  void act_as_standby();
  bool should_found_set() const;
  void enter(const raft::Membership& membership);
  void choose_front();
  const SitePeer* choose_source() const;
  void adopt_consent();
  FeedFollower::Consent consent_for(const SitePeer& source) const;
  void publish();
  void note_access_checks();
  bool has_weaker_access() const;
  bool has_current_state() const;
  // These return null if there is no such reachable member.
  const SitePeer* leader() const;
  const SitePeer* front(bool is_local) const;

  void describe();
  void describe_lag();
  std::string_view state() const;
  std::string problem() const;
  std::string link_problem() const;
  std::string corruption_problem() const;
  bool has_whole_copy() const;
  std::vector<const SitePeer*> team() const;
  static raft::Membership voters_of(const std::vector<const SitePeer*>& team);

  raft::Era next_era(raft::Era::Kind kind, std::string site) const;
  Result<void> hand_over(const protocol::ChangeSiteHeader& wanted);
  Result<void> check_takeover(const SitePeer& front, bool gives_up_missing) const;
  Result<void> check_promotion(bool is_drill) const;
  Result<void> promote(const protocol::ChangeSiteHeader& wanted);
  Result<void> rejoin(const protocol::ChangeSiteHeader& wanted);

  BrokerContext& context_;
  storage::Storage& storage_;
  const RaftPeers& raft_peers_;
  NamesrvRegistrar& registrar_;
  const StagedUpload& staged_;
  SitePeer own_;
  Freshness fresh_;
  SitePeers peers_;
  FeedSource feeds_{context_, storage_, fresh_};
  Surplus surplus_{context_};
  FeedFollower follower_;
  SiteRepair repair_;
  bool is_front_ = false, is_step_posted_ = false;
  // Orders the claims to be the front, and the labels of their pods.
  std::int64_t front_term_ = 0;
  std::string leader_address_, announced_, logged_problem_;
  // When each condition last held, by the steady clock.
  std::int64_t started_us_ = 0, era_changed_us_ = 0, was_fittest_us_ = 0, leader_seen_us_ = 0,
               polled_us_ = 0;
  std::int64_t campaign_until_us_ = 0;
  std::int64_t spent_consent_ms_ = 0, noted_access_checks_ = -1;
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/raft_metrics.h"

#include "broker/control/replication/raft_peers.h"
#include "broker/control/replication/state_comparison.h"
#include "broker/control/site/site.h"
#include "broker/frontend/http/dedup_metrics.h"
#include "broker/frontend/http/quota_metrics.h"
#include "broker/frontend/http/samples.h"
#include "broker/frontend/http/tier_metrics.h"
#include "broker/frontend/remoting/leader_forwarder.h"

namespace gantry::broker {
namespace {

using metrics::MetricSpec;
using metrics::MetricType;
using metrics::Sink;

double bytes_of(LogPosition position) { return static_cast<double>(position.v); }

void histogram(Sink& sink, const MetricSpec& spec, const replog::Durations& durations) {
  metrics::HistogramSnapshot snapshot;
  snapshot.counts.assign(durations.counts.begin(), durations.counts.end());
  snapshot.sum = static_cast<double>(durations.sum_us) / 1e6;
  sink.histogram(spec, {}, std::move(snapshot));
}

void collect_log(storage::StoreView& storage, const replog::Log& log, Sink& sink) {
  static constexpr MetricSpec kBegin{.name = "gantry_log_begin_position",
                                     .help = "Start position of the log"};
  static constexpr MetricSpec kWritten{.name = "gantry_log_written_position",
                                       .help = "End of the log in the page cache"};
  static constexpr MetricSpec kDurable{.name = "gantry_log_durable_position",
                                       .help = "End of the log on disk"};
  static constexpr MetricSpec kCommit{.name = "gantry_log_commit_position",
                                      .help = "Commit position of the log"};
  static constexpr MetricSpec kApplied{
      .name = "gantry_log_applied_position",
      .help = "Log position below which all records are applied and visible"};
  static constexpr MetricSpec kSyncSeconds{.name = "gantry_log_sync_seconds",
                                           .type = MetricType::kHistogram,
                                           .help = "Duration of syncs of the log",
                                           .buckets = replog::Durations::kBounds};
  static constexpr MetricSpec kCommitSeconds{
      .name = "gantry_log_commit_seconds",
      .type = MetricType::kHistogram,
      .help = "Time from the append on the leader until the record is committed and visible there",
      .buckets = replog::Durations::kBounds};
  sink.sample(kBegin, {}, bytes_of(log.begin()));
  sink.sample(kWritten, {}, bytes_of(log.written()));
  sink.sample(kDurable, {}, bytes_of(log.durable()));
  sink.sample(kCommit, {}, bytes_of(log.committed()));
  sink.sample(kApplied, {}, bytes_of(storage.state().applied()));
  histogram(sink, kSyncSeconds, log.stats().syncs);
  histogram(sink, kCommitSeconds, log.stats().commits);
}

void collect_raft(const storage::StoreView& storage, Sink& sink) {
  static constexpr MetricSpec kTerm{.name = "gantry_raft_term", .help = "Current Raft term"};
  static constexpr MetricSpec kLeader{.name = "gantry_raft_is_leader",
                                      .help = "1 on the leader of a broker set"};
  static constexpr MetricSpec kHasLeader{.name = "gantry_raft_has_leader",
                                         .help = "1 while this member knows a leader"};
  static constexpr MetricSpec kRecovering{.name = "gantry_raft_recovering",
                                          .help =
                                              "1 while this member is recovering: it is catching "
                                              "up, and its vote does not count alone"};
  static constexpr MetricSpec kMembers{.name = "gantry_raft_members",
                                       .help = "Members of the broker set"};
  static constexpr MetricSpec kElections{.name = "gantry_raft_elections_total",
                                         .type = MetricType::kCounter,
                                         .help = "Elections in which this member was a candidate"};
  static constexpr MetricSpec kChanges{.name = "gantry_raft_leader_changes_total",
                                       .type = MetricType::kCounter,
                                       .help = "Leader changes seen by this member"};
  static constexpr MetricSpec kMatch{.name = "gantry_raft_match_position",
                                     .help = "Written position of a member, known to the leader"};
  static constexpr MetricSpec kMemberLag{
      .name = "gantry_raft_lag_bytes",
      .help = "Replication lag of a member behind the end of the leader's log"};
  static constexpr MetricSpec kMemberInfo{.name = "gantry_raft_member_info",
                                          .help = "Always 1; the label is this member's uuid"};
  const replog::RaftStatus status = storage.raft();
  sink.sample(kMemberInfo, {{"member", status.self()}}, 1);
  sink.sample(kTerm, {}, static_cast<double>(status.term().v));
  sink.sample(kLeader, {}, storage.leading() ? 1 : 0);
  sink.sample(kHasLeader, {}, status.leader().empty() ? 0 : 1);
  sink.sample(kRecovering, {}, status.recovering() ? 1 : 0);
  const auto voters = status.membership().voter_count();
  sink.sample(kMembers, {{"kind", "voter"}}, static_cast<double>(voters));
  sink.sample(kMembers, {{"kind", "learner"}},
              static_cast<double>(status.membership().members.size() - voters));
  sink.sample(kElections, {}, static_cast<double>(status.stats().elections));
  sink.sample(kChanges, {}, static_cast<double>(status.stats().leader_changes));
  if (!status.is_elected()) return;
  for (const auto& follower : status.followers()) {
    sink.sample(kMatch, {{"member", follower.id}}, bytes_of(follower.written));
    sink.sample(kMemberLag, {{"member", follower.id}}, static_cast<double>(follower.lag_bytes));
  }
}

void collect_peers(const RaftPeers& peers, const LeaderForwarder& forwarder, Sink& sink) {
  static constexpr MetricSpec kConnected{
      .name = "gantry_peer_connected_members",
      .help = "Members and joining brokers connected to this member"};
  static constexpr MetricSpec kBytes{.name = "gantry_peer_bytes_total",
                                     .type = MetricType::kCounter,
                                     .help = "Bytes transferred between members"};
  static constexpr MetricSpec kDropped{.name = "gantry_peer_dropped_messages_total",
                                       .type = MetricType::kCounter,
                                       .help =
                                           "Messages to members dropped because the connection was "
                                           "down or full; Raft retransmits them"};
  static constexpr MetricSpec kReconnects{.name = "gantry_peer_reconnects_total",
                                          .type = MetricType::kCounter,
                                          .help = "Reconnections to members"};
  static constexpr MetricSpec kRefused{
      .name = "gantry_peer_refused_total",
      .type = MetricType::kCounter,
      .help = "Rejected peers that do not belong to this broker set"};
  static constexpr MetricSpec kStale{
      .name = "gantry_stale_route_requests_total",
      .type = MetricType::kCounter,
      .help = "Requests for the leader that reached another member, by outcome"};
  static constexpr MetricSpec kWaiting{
      .name = "gantry_stale_route_waiting",
      .help = "Requests held until the next leader can handle them"};
  const raft_transport::TransportStats stats = peers.stats();
  sink.sample(kConnected, {}, static_cast<double>(stats.connected_peers));
  sink.sample(kBytes, {{"direction", "in"}}, static_cast<double>(stats.bytes_in));
  sink.sample(kBytes, {{"direction", "out"}}, static_cast<double>(stats.bytes_out));
  sink.sample(kDropped, {}, static_cast<double>(stats.dropped_messages));
  sink.sample(kReconnects, {}, static_cast<double>(stats.reconnects));
  sink.sample(kRefused, {}, static_cast<double>(stats.refused));
  sink.sample(kStale, {{"outcome", "forwarded"}}, static_cast<double>(forwarder.stats().forwarded));
  sink.sample(kStale, {{"outcome", "refused"}}, static_cast<double>(forwarder.stats().refused));
  sink.sample(kWaiting, {}, static_cast<double>(forwarder.waiting()));
}

void collect_site(const Site& site, Sink& sink) {
  static constexpr MetricSpec kStandby{.name = "gantry_site_is_standby",
                                       .help = "1 on the members of a standby"};
  static constexpr MetricSpec kFenced{.name = "gantry_site_fenced",
                                      .help = "1 while this member needs a rejoin"};
  static constexpr MetricSpec kProblem{.name = "gantry_site_problem",
                                       .help = "1 while `gantry standby status` names a problem"};
  static constexpr MetricSpec kDifference{
      .name = "gantry_standby_difference",
      .help = "1 for each setting in which the standby falls short of its primary"};
  static constexpr MetricSpec kLagSeconds{
      .name = "gantry_standby_lag_seconds",
      .help = "Age of the standby's copy, reported at both sites"};
  static constexpr MetricSpec kLagBytes{
      .name = "gantry_standby_lag_bytes",
      .help = "Committed bytes that the standby lacks, as far as it knows"};
  if (!site.is_running()) return;
  const protocol::SiteMember& own = site.own();
  sink.sample(kStandby, {{"site", own.site}}, own.is_standby() ? 1 : 0);
  sink.sample(kFenced, {{"site", own.site}}, site.is_fenced() ? 1 : 0);
  sink.sample(kProblem, {{"site", own.site}}, own.problem.empty() ? 0 : 1);
  std::set<std::string_view> settings;
  for (const protocol::SiteDifference& difference : own.differences) {
    if (settings.insert(difference.setting).second)
      sink.sample(kDifference, {{"site", own.site}, {"setting", difference.setting}}, 1);
  }
  if (own.lag_ms >= 0)
    sink.sample(kLagSeconds, {{"site", own.site}}, static_cast<double>(own.lag_ms) / 1000);
  if (own.lag_bytes >= 0)
    sink.sample(kLagBytes, {{"site", own.site}}, static_cast<double>(own.lag_bytes));
}

void collect_state(const state::StateMachine& state, const StateComparison& comparison,
                   Sink& sink) {
  static constexpr MetricSpec kLevel{.name = "gantry_state_feature_level",
                                     .help = "Feature level of the broker set"};
  static constexpr MetricSpec kComparisons{
      .name = "gantry_state_comparisons_total",
      .type = MetricType::kCounter,
      .help = "Comparisons of this member's replicated state with the leader's"};
  static constexpr MetricSpec kDifferences{
      .name = "gantry_state_differences_total",
      .type = MetricType::kCounter,
      .help = "Comparisons that found this member's replicated state to differ"};
  sink.sample(kLevel, {}, static_cast<double>(state.feature_level()));
  sink.sample(kComparisons, {}, static_cast<double>(comparison.comparisons()));
  sink.sample(kDifferences, {}, static_cast<double>(comparison.differences()));
}

}  // namespace

void collect_raft_metrics(const MetricSources& sources, Sink& sink) {
  storage::StoreView& storage = sources.context.storage;
  collect_log(storage, storage.log(), sink);
  if (!storage.raft().is_standby()) collect_raft(storage, sink);
  collect_site(sources.site, sink);
  collect_peers(sources.peers, sources.forwarder, sink);
  collect_state(storage.state(), sources.comparison, sink);
  collect_tier_metrics(sources.context.messaging.tiering, sink);
  collect_dedup_metrics(sources.context, sink);
  static constexpr metrics::MetricSpec kDroppedRows{
      .name = "gantry_history_dropped_rows_total",
      .type = metrics::MetricType::kCounter,
      .help = "Rows of the message history that could not be stored"};
  sink.sample(kDroppedRows, {}, number(sources.context.messaging.deliveries.dropped_rows()));
  collect_quota_metrics(sources.context, sink);
}

}  // namespace gantry::broker

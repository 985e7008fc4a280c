// SPDX-License-Identifier: Apache-2.0
#include "operator/reconciler.h"

#include <fmt/core.h>
#include <pthread.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/clock.h"
#include "json/fields.h"
#include "json/parse.h"
#include "kube/stuck_pods.h"
#include "logging/log.h"
#include "operator/resources/group_kind.h"
#include "operator/resources/topic_kind.h"
#include "operator/resources/user_kind.h"

namespace gantry::ops {
namespace {

using std::chrono::milliseconds;
using Json = nlohmann::json;

constexpr Logger kLog("operator");
constexpr milliseconds kSoon{2000};              // retry delay after an incomplete pass
constexpr milliseconds kReportInterval{10'000};  // rates and lags change all the time
constexpr const char* kUidsSuffix = ".uids";
constexpr const char* kDeleting = "deleting";  // a status field of GantryCluster

// The cluster operator cannot report its own absence, and its last condition would seem to describe
// the new spec. Returns the resource's version, which keeps the patch from replacing a newer one.
std::string add_unseen_edit(const kube::CopyView& clusters, CustomResource& own,
                            std::vector<Condition>& conditions) {
  const auto stored = clusters.objects.find(own.name);
  if (stored == clusters.objects.end()) return {};
  const auto now = parse_custom_resource(*stored->second);
  if (!now || !now->has_spec || number_at(now->status, "/observedGeneration") >= now->generation)
    return {};
  own.generation = now->generation;
  conditions.push_back(
      {"Reconciled", Truth::kNo, "Pending",
       "the cluster operator has not seen this spec yet: check that it is running"});
  return stored->second->version;
}

}  // namespace

Reconciler::Reconciler(const config::OperatorConfig& config, const kube::ServiceAccount& account,
                       Place place, const net::ClientSecurity& security,
                       metrics::Registry& registry)
    : config_(config),
      place_(std::move(place)),
      metrics_(registry),
      client_(account, operator_api_options()),
      events_(client_, place_.name_space, {.component = kFieldManager, .pod = place_.pod}),
      clusters_(client_, cluster_kind(), place_.name_space),
      connections_({.security = security}),
      names_(connections_, config_.namesrv_addr),
      status_(config_, place_.name_space, client_, events_, connections_, names_),
      new_sets_(connections_),
      placement_(connections_, system_clock()),
      switchover_reconciler_(config_, client_, events_, connections_, place_.name_space),
      all_clusters_(std::make_unique<kube::ObjectCopy>(
          kube::ApiClient(account, operator_api_options()), cluster_kind(), place_.name_space,
          [this] { wake_if_clusters_differ(); }, kube::ObjectCopy::Options())),
      backups_(std::make_unique<kube::ObjectCopy>(
          kube::ApiClient(account, operator_api_options()), backup_kind(), place_.name_space, [] {},
          kube::ObjectCopy::Options())),
      switchovers_(std::make_unique<kube::ObjectCopy>(
          kube::ApiClient(account, operator_api_options()), switchover_kind(), place_.name_space,
          [this] { wake(); }, kube::ObjectCopy::Options())),
      lease_(kube::ApiClient(account, operator_api_options()), place_.name_space,
             {.name = config_.cluster_resource + "-operator", .holder = place_.pod},
             [this] { wake(); }) {
  client_.observe([this](const kube::Attempt& attempt) { metrics_.attempted(attempt); });
  // Users come first: clients begin to use a broker set as soon as it has their topics.
  manage(std::make_unique<UserKind>(client_, security.sign != nullptr), account);
  manage(std::make_unique<TopicKind>(placement_), account);
  manage(std::make_unique<GroupKind>(
             GroupScaling(client_, connections_,
                          ScalerAccess{.address = config_.scaler_address,
                                       .encrypted = !config_.scaler_tls_path.empty(),
                                       .ca_secret = config_.scaler_tls_secret,
                                       .ca_file = config_.scaler_tls_path + "/ca.crt"},
                          lags_)),
         account);
}

void Reconciler::manage(std::unique_ptr<ManagedKind> kind, const kube::ServiceAccount& account) {
  Managed managed;
  managed.resources = std::make_unique<ResourceCopies>(
      account, kind->object(), place_.name_space, config_.allowed_namespaces, [this] { wake(); });
  managed.reconciler =
      std::make_unique<ResourceReconciler>(*kind, client_, events_, connections_, names_);
  managed.kind = std::move(kind);
  managed_.push_back(std::move(managed));
}

void Reconciler::start() {
  all_clusters_->start();
  backups_->start();
  switchovers_->start();
  for (const Managed& managed : managed_) managed.resources->start();
  lease_.start();
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void Reconciler::stop() {
  thread_.request_stop();
  all_clusters_->request_stop();
  backups_->request_stop();
  switchovers_->request_stop();
  for (const Managed& managed : managed_) managed.resources->request_stop();
  if (thread_.joinable()) thread_.join();
  // Release the lease only after the thread has ended, so that two operators never act at once.
  lease_.stop();
  all_clusters_->stop();
  backups_->stop();
  switchovers_->stop();
  for (const Managed& managed : managed_) managed.resources->stop();
}

kube::CopyView Reconciler::groups() const { return managed_.back().resources->view(); }

milliseconds Reconciler::busy_for() const {
  const std::int64_t since_us = busy_since_us_;
  return milliseconds(since_us == 0 ? 0 : (system_clock().steady_us() - since_us) / 1000);
}

void Reconciler::wake() {
  const std::lock_guard lock(mutex_);
  wake_ = true;
  woken_.notify_all();
}

// Ignores status changes, which happen all the time and include this operator's own.
void Reconciler::wake_if_clusters_differ() {
  std::string seen;
  for (const auto& [name, object] : all_clusters_->view().objects) {
    const auto resource = parse_custom_resource(*object);
    seen += name + (resource && resource->paused ? " paused" : "") +
            (resource && resource->dry_run ? " dry-run;" : ";") +
            (resource ? resource->transfers : "");
  }
  if (seen.empty() || std::exchange(clusters_seen_, seen) != seen) wake();
}

void Reconciler::run(const std::stop_token& stop) {
  pthread_setname_np(pthread_self(), "reconciler");
  std::int64_t compare_us = 0;  // when to compare everything again
  milliseconds again = kSoon;   // retry delay after an incomplete pass
  for (;;) {
    const std::int64_t left_us = compare_us - system_clock().steady_us();
    bool woken = false;
    {
      std::unique_lock lock(mutex_);
      const milliseconds delay(std::max<std::int64_t>(0, left_us / 1000 + 1));
      woken_.wait_for(lock, stop, std::min(delay, kReportInterval), [this] { return wake_; });
      woken = std::exchange(wake_, false);
    }
    if (stop.stop_requested()) return;
    const std::int64_t now_us = system_clock().steady_us();
    busy_since_us_ = now_us;
    const bool compare = woken || now_us >= compare_us;
    const bool settled = pass(compare, stop);
    busy_since_us_ = 0;
    if (!compare) continue;
    const milliseconds check(config_.check_interval_ms);
    const milliseconds next = settled ? check : std::min(check, again);
    again = settled ? kSoon : std::min(again * 2, kReportInterval);
    compare_us = system_clock().steady_us() + std::chrono::microseconds(next).count();
  }
}

bool Reconciler::pass(bool compare, const std::stop_token& stop) {
  metrics_.leads(lease_.held());
  if (!lease_.held()) {
    own_.reset();
    metrics_.observed({});
    take_deleted(nullptr);  // the leading operator has seen these deletions
    return true;
  }
  const kube::CopyView clusters = all_clusters_->view();
  if (!clusters.complete || clusters.no_such_kind) return true;
  const auto stored = clusters.objects.find(config_.cluster_resource);
  if (!own_ || stored == clusters.objects.end() || stored->second->uid != own_->uid)
    begin_to_lead(stop);
  if (!own_) return false;
  const ClusterView cluster = look_at_cluster(clusters);
  take_deleted(&cluster);
  if (cluster.site.has_other_primary()) leave_to_primary(cluster.site);
  if (std::exchange(role_, cluster.site.role) != cluster.site.role) {
    kLog.info("site {} has the role {}", cluster.site.name, to_string(role_));
    report_due_us_ = 0;
    wake();
  }
  switchovers_->take_deleted();
  bool settled = switchover_reconciler_.pass(switchovers_->view(), cluster, stop);
  report(cluster, stop);  // records pending deletions before they are carried out
  if (!compare) return true;
  const std::vector<BrokerSet> admitted =
      cluster.site.is_active() && !cluster.paused && !cluster.dry_run
          ? new_sets_.admit(cluster.sets)
          : cluster.sets;
  for (Managed& managed : managed_) {
    if (stop.stop_requested() || !lease_.held()) return false;
    const bool done = managed.kind->thing() == "topic"
                          ? reconcile_topics(managed, cluster, admitted, stop)
                          : reconcile(managed, cluster, stop);
    settled = settled && done;
  }
  metrics_.passed(settled);
  if (doomed_json() != told_doomed_) report(cluster, stop);
  return settled;
}

bool Reconciler::reconcile(Managed& managed, const ClusterView& cluster,
                           const std::stop_token& stop) {
  const kube::CopyView resources = managed.resources->view();
  take_deleted(&cluster);  // so that no deletion in that view counts as unseen
  // If the view still shows a deleted resource, wait for the pass that the deletion has triggered.
  const auto is_deleted = [&](const auto& entry) {
    return managed.deletions.uids.contains(entry.second->uid);
  };
  return std::ranges::none_of(resources.objects, is_deleted) &&
         managed.reconciler->pass(
             resources, managed.kind->grants_access() ? with_leaving_sets(cluster) : cluster,
             managed.deletions, stop);
}

bool Reconciler::reconcile_topics(Managed& topics, const ClusterView& cluster,
                                  const std::vector<BrokerSet>& admitted,
                                  const std::stop_token& stop) {
  if (cluster.sets.empty()) return reconcile(topics, cluster, stop);
  // A draining set has the offsets of its topics' groups, so it counts even while it restarts.
  std::vector<BrokerSet> sets = admitted;
  for (const std::string& name : leaving_names(config_)) {
    if (status_.leaving().drained().contains(name)) continue;
    const auto found = find_sets(names_, cluster.at_brokers, {name});
    sets.push_back(found ? found->front() : BrokerSet{.name = name});
    sets.back().is_draining = true;
  }
  placement_.read(std::move(sets));
  const kube::CopyView resources = topics.resources->view();
  if (cluster.paused || cluster.dry_run || !resources.complete)
    return reconcile(topics, cluster, stop);
  const Claimed claimed = topics.reconciler->claimed(resources, cluster);
  const bool are_reconciled = reconcile(topics, cluster, stop);
  // A pass that was skipped says nothing about the draining sets.
  if (are_reconciled || placement_.has_judged())
    status_.leaving().keep_open(placement_.needing_draining_sets());
  // The resources' pass may have created and deleted topics.
  if (new_sets_.equipped().size() < admitted.size()) placement_.read_again();
  const NewSets::Extended extended = new_sets_.extend(admitted, placement_.placer(), claimed);
  for (const std::string& remark : extended.remarks) {
    post_event(events_, cluster_kind(), *own_,
               {kube::EventType::kNormal, "TopicsNotExtended", remark}, stop);
  }
  return placement_.watch_others(claimed) && are_reconciled && extended.is_complete;
}

ClusterView Reconciler::look_at_cluster(const kube::CopyView& clusters) {
  ClusterView cluster{.name = config_.cluster_resource,
                      .name_space = place_.name_space,
                      .at_brokers = config_.broker_cluster_name,
                      .dry_run = config_.dry_run};
  for (const auto& [name, object] : clusters.objects) cluster.clusters.push_back(name);
  if (const auto own = clusters.objects.find(cluster.name); own != clusters.objects.end()) {
    const auto resource = parse_custom_resource(*own->second);
    cluster.paused = resource && resource->paused;
    if (resource) cluster.transfers = resource->transfers;
    cluster.dry_run = cluster.dry_run || (resource && resource->dry_run);
  }
  cluster.site = find_site(connections_, config_);
  if (!cluster.site.is_active()) return cluster;
  auto sets = find_sets(names_, cluster.at_brokers, config_.broker_names);
  if (sets) {
    cluster.sets = *std::move(sets);
  } else {
    cluster.problem = sets.error().message;
  }
  return cluster;
}

// The primary's operator deletes topics and initializes new sets. Record that as done, so that this
// operator does not repeat it after a switchover.
void Reconciler::leave_to_primary(const SiteView& site) {
  for (Managed& managed : managed_) managed.deletions = {};
  Names equipped = new_sets_.equipped();
  for (const client::SiteSet& set : site.sets) {
    if (std::ranges::any_of(set.members, has_copy)) equipped.insert(set.name);
  }
  new_sets_.restore(std::move(equipped));
}

// Consumers still read from a set that is being drained, so its users must stay current.
ClusterView Reconciler::with_leaving_sets(ClusterView cluster) {
  if (config_.leaving_brokers.empty() || cluster.sets.empty()) return cluster;
  for (BrokerSet& set : find_sets(names_, cluster.at_brokers, leaving_names(config_))
                            .value_or(std::vector<BrokerSet>())) {
    if (!set.leader.empty()) cluster.sets.push_back(std::move(set));
  }
  return cluster;
}

// A report-only GantryCluster is owned by a ConfigMap of the release, and is deleted with it.
kube::ApiResult<kube::Object> Reconciler::create_report(const std::stop_token& stop) {
  Json metadata{{"name", config_.cluster_resource}};
  if (!config_.owner_config_map.empty()) {
    kube::Objects maps(client_, {.kind = "ConfigMap", .plural = "configmaps"}, place_.name_space);
    const auto owner = maps.get(config_.owner_config_map, stop);
    if (owner) {
      metadata["ownerReferences"] = Json::array({{{"apiVersion", "v1"},
                                                  {"kind", "ConfigMap"},
                                                  {"name", owner->name},
                                                  {"uid", owner->uid}}});
    } else {
      kLog.warn("the GantryCluster will outlive its release: {}", owner.error().describe());
    }
  }
  const Json wanted{
      {"apiVersion", kApiVersion}, {"kind", cluster_kind().kind}, {"metadata", metadata}};
  return clusters_.apply(config_.cluster_resource, wanted.dump(), kFieldManager, stop);
}

void Reconciler::begin_to_lead(const std::stop_token& stop) {
  own_.reset();
  const auto made =
      config_.managed ? clusters_.get(config_.cluster_resource, stop) : create_report(stop);
  auto resource = made ? parse_custom_resource(*made) : Result<CustomResource>();
  if (!made || !resource) {
    kLog.warn("cannot create or read GantryCluster {}: {}", config_.cluster_resource,
              made ? resource.error().message : made.error().describe());
    return;
  }
  for (Managed& managed : managed_) {
    const auto stored = [&](const char* suffix) {
      const std::string at =
          fmt::format("/{}/{}{}", kDeleting, managed.kind->object().plural, suffix);
      Names texts;
      for (const Json& text : array_at(resource->status, at.c_str()))
        texts.insert(text_at(text, ""));
      return texts;
    };
    managed.deletions = {stored(""), stored(kUidsSuffix)};
  }
  told_doomed_ = doomed_json();
  Names equipped;
  if (const auto sets = resource->status.find("brokerSets"); sets != resource->status.end()) {
    for (const Json& set : *sets) {
      if (flag_at(set, "/equipped").value_or(false)) {
        equipped.insert(text_at(set, "/name"));
      }
    }
  }
  new_sets_.restore(std::move(equipped));
  own_ = *std::move(resource);
}

void Reconciler::take_deleted(const ClusterView* cluster) {
  for (Managed& managed : managed_) {
    for (const auto& object : managed.resources->take_deleted()) {
      if (cluster != nullptr && !cluster->site.has_other_primary())
        managed.reconciler->note_deleted(*object, *cluster, managed.deletions);
    }
  }
}

Json Reconciler::doomed_json() const {
  Json doomed = Json::object();
  for (const Managed& managed : managed_) {
    if (managed.deletions.names.empty()) continue;
    doomed[managed.kind->object().plural] = managed.deletions.names;
    doomed[managed.kind->object().plural + kUidsSuffix] = managed.deletions.uids;
  }
  return doomed;
}

void Reconciler::report(const ClusterView& cluster, const std::stop_token& stop) {
  const std::int64_t now_us = system_clock().steady_us();
  Json doomed = doomed_json();
  if (now_us < report_due_us_ && doomed == told_doomed_) return;
  report_due_us_ = now_us + std::chrono::microseconds(kReportInterval).count();
  if (!config_.managed && !config_.release_name.empty() && !cluster.paused && !cluster.dry_run) {
    if (const auto pods =
            kube::replace_stuck_pods(client_, place_.name_space, config_.release_name, stop);
        !pods) {
      static RateLimit limit(600'000);
      kLog.warn(limit, "cannot replace the pods that fail to start: {}", pods.error().describe());
    }
  }
  backups_->take_deleted();
  auto [conditions, more, gauges] = status_.observe(*own_, cluster, backups_->view(), stop);
  metrics_.observed(std::move(gauges));
  for (Json& set : more["brokerSets"]) {
    set["equipped"] = new_sets_.equipped().contains(text_at(set, "/name"));
  }
  if (!doomed.empty()) more[kDeleting] = doomed;
  const std::string version =
      config_.managed ? add_unseen_edit(all_clusters_->view(), *own_, conditions) : "";
  auto status = new_status(*own_, conditions, more, system_clock().wall_ms());
  if (!status) return;
  if (config_.managed) status->erase("observedGeneration");  // owned by the cluster operator
  Json patch = parse_json(status_patch(cluster_kind(), own_->name, *status));
  if (!version.empty()) patch["metadata"]["resourceVersion"] = version;
  const auto told = clusters_.apply_status(own_->name, patch.dump(), kFieldManager, stop);
  if (!told) {
    kLog.warn("the status of GantryCluster {} cannot be updated: {}", own_->name,
              told.error().describe());
    return;
  }
  told_doomed_ = std::move(doomed);
  if (auto resource = parse_custom_resource(*told)) own_ = *std::move(resource);
}

}  // namespace gantry::ops

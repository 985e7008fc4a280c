// SPDX-License-Identifier: Apache-2.0
#include "sidecar/app.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "http/health.h"
#include "http/http_server.h"
#include "http/metrics_endpoint.h"
#include "logging/log.h"
#include "metrics/metrics.h"
#include "sidecar/events/event_reporter.h"
#include "sidecar/external_address/external_address_loop.h"
#include "sidecar/leader_label/label_loop.h"
#include "sidecar/leader_label/leader_watch.h"
#include "sidecar/set_watch.h"

namespace gantry::sidecar {
namespace {

using std::chrono::milliseconds;

constexpr Logger kLog("sidecar");
// Longer than any request with its pauses takes: a thread that is busy for so long hangs.
constexpr std::int64_t kHangUs = 90'000'000;
// For the last change of the label, when the API server does not answer at the end.
constexpr milliseconds kLastChangeMax{5000};

struct PodName {
  std::string name, name_space, uid;
};

Result<PodName> find_pod(const kube::Environment& environment,
                         const kube::ServiceAccount& account) {
  PodName pod{environment("POD_NAME"), environment("POD_NAMESPACE"), environment("POD_UID")};
  if (pod.name_space.empty()) pod.name_space = account.name_space;
  const auto bad = [](const std::string& what, const std::string& value, const char* field) {
    return make_error(ErrorCode::kInvalidArgument,
                      "environment variable " + what + " has the value \"" + value +
                          "\": expected the pod's " + field + " (downward API)");
  };
  if (!kube::is_object_name(pod.name)) return bad("POD_NAME", pod.name, "metadata.name");
  if (!kube::is_object_name(pod.name_space)) {
    return bad("POD_NAMESPACE", pod.name_space, "metadata.namespace");
  }
  return pod;
}

http::CheckResult check_progress(const ProgressMonitor& progress) {
  const std::int64_t silent_us = progress.silent_us();
  if (silent_us < kHangUs) return std::nullopt;
  return NotReady{.text = "no progress for " + std::to_string(silent_us / 1'000'000) + " s",
                  .reason = reason::kEventLoopHangs};
}

}  // namespace

class SidecarApp::Impl {
 public:
  Impl(config::SidecarConfig config, kube::Environment environment)
      : config_(std::move(config)), environment_(std::move(environment)) {}

  Result<void> start();
  void stop();
  void halt();
  std::uint16_t http_port() const { return http_port_; }

 private:
  Result<void> start_http();
  std::unique_ptr<ExternalAddressLoop> external_address_loop(const kube::ServiceAccount& account,
                                                             const std::string& broker);
  std::string own_uid() const;
  http::Response node() const;

  const config::SidecarConfig config_;
  const kube::Environment environment_;
  PodName pod_;
  std::unique_ptr<metrics::Registry> registry_;
  std::unique_ptr<LabelLoop> labels_;
  std::unique_ptr<LeaderWatch> watch_;
  std::unique_ptr<EventReporter> events_;
  std::unique_ptr<SetWatch> set_;                  // null if membership is not managed
  std::unique_ptr<ExternalAddressLoop> external_;  // null: not asked for
  http::HealthChecks health_;
  std::unique_ptr<http::HttpServer> http_;
  std::atomic<bool> stopping_ = false;
  std::uint16_t http_port_ = 0;
};

Result<void> SidecarApp::Impl::start() {
  const auto broker = config::host_port_of(config_.broker_http_address);
  if (!broker) {
    return make_error(broker.error().code, "brokerHttpAddress: " + broker.error().message);
  }
  const auto account =
      GANTRY_TRY(kube::find_service_account(config_.service_account_path, environment_));
  pod_ = GANTRY_TRY(find_pod(environment_, account));
  registry_ = std::make_unique<metrics::Registry>(
      metrics::Labels{{"node_type", "sidecar"}, {"node_id", pod_.name}});
  const kube::ApiClientOptions options{.user_agent = "gantry-sidecar/" GANTRY_VERSION};
  const kube::ObjectReference pod_reference{
      .name = pod_.name, .name_space = pod_.name_space, .uid = pod_.uid};
  const EventOptions events{.delay = milliseconds(config_.event_delay_ms),
                            .interval = milliseconds(config_.event_interval_ms)};
  const auto uid = [this] { return own_uid(); };
  auto refusals = std::make_unique<WaitingReport>(kube::ApiClient(account, options), pod_reference,
                                                  "LeaderLabelRefused", Cause::kChangePending, uid,
                                                  events, *registry_);
  labels_ = std::make_unique<LabelLoop>(
      kube::ApiClient(account, options), pod_.name_space,
      PodIdentity{.name = pod_.name, .uid = pod_.uid}, LeaderLabel(config_.leader_label),
      milliseconds(config_.pod_check_interval_ms), std::move(refusals), *registry_);
  watch_ = std::make_unique<LeaderWatch>(
      *broker,
      LeaderWatchOptions{.poll_interval = milliseconds(config_.poll_interval_ms),
                         .broker_timeout = milliseconds(config_.broker_timeout_ms)},
      *registry_,
      [this](std::optional<bool> leads, std::int64_t term) { labels_->want(leads, term); });
  events_ =
      std::make_unique<EventReporter>(kube::ApiClient(account, options), BrokerClient(*broker),
                                      pod_reference, uid, events, *registry_);
  if (config_.manage_members) {
    if (const auto place = kube::parse_pod_name(pod_.name)) {
      set_ = std::make_unique<SetWatch>(account, options, pod_reference, *place, *broker, uid,
                                        events, *registry_);
    } else {
      kLog.warn("pod {} is not named like a StatefulSet pod: membership is not managed", pod_.name);
    }
  }
  if (!config_.external_service.empty()) external_ = external_address_loop(account, *broker);
  GANTRY_TRY(start_http());
  if (external_) external_->start();
  labels_->start();
  watch_->start();
  events_->start();
  if (set_) set_->start();
  kLog.info("managing the leader label pod={}/{} label={} broker={} http_port={}", pod_.name_space,
            pod_.name, config_.leader_label, *broker, http_port_);
  return {};
}

std::unique_ptr<ExternalAddressLoop> SidecarApp::Impl::external_address_loop(
    const kube::ServiceAccount& account, const std::string& broker) {
  const milliseconds check_interval(config_.pod_check_interval_ms);
  return std::make_unique<ExternalAddressLoop>(
      kube::ApiClient(account, {.user_agent = "gantry-sidecar/" GANTRY_VERSION}),
      BrokerClient(broker),
      std::make_unique<WaitingReport>(
          kube::ApiClient(account, {.user_agent = "gantry-sidecar/" GANTRY_VERSION}),
          kube::ObjectReference{.name = pod_.name, .name_space = pod_.name_space, .uid = pod_.uid},
          "NoExternalAddress", Cause::kNoExternalAddress, [this] { return own_uid(); },
          EventOptions{.delay = milliseconds(config_.event_delay_ms),
                       .interval = milliseconds(config_.event_interval_ms)},
          *registry_),
      ExternalAddressOptions{.source = {.name_space = pod_.name_space,
                                        .service = config_.external_service,
                                        .address = config_.external_address,
                                        .host_ip = environment_("HOST_IP"),
                                        .node_name = environment_("NODE_NAME"),
                                        .node_address_type = config_.external_node_address},
                             .check_interval = check_interval},
      *registry_);
}

// Empty: not known yet, or the pod is gone.
std::string SidecarApp::Impl::own_uid() const {
  const LabelStatus labels = labels_->status();
  return labels.lost ? std::string() : labels.uid;
}

// The probes ignore the broker and the API server: their failure must not restart a working sidecar
// or make its pod unready.
Result<void> SidecarApp::Impl::start_http() {
  health_.add(http::Probe::kLive, "leader-watch",
              [this] { return check_progress(watch_->progress()); });
  health_.add(http::Probe::kLive, "leader-label",
              [this] { return check_progress(labels_->progress()); });
  if (set_) {
    health_.add(http::Probe::kLive, "set-keeper",
                [this] { return check_progress(set_->progress()); });
  }
  const auto running = [this]() -> http::CheckResult {
    return stopping_ ? http::CheckResult(NotReady{.text = "stopping", .reason = reason::kStopping})
                     : std::nullopt;
  };
  health_.add(http::Probe::kReady, "sidecar", running);
  health_.add(http::Probe::kStartup, "sidecar", running);
  auto https = GANTRY_TRY(
      tls::optional_server_context({config_.tls_server_cert_path, config_.tls_server_key_path}));
  http_ = std::make_unique<http::HttpServer>(http::HttpServerOptions{.tls = std::move(https)});
  health_.mount(*http_);
  http::mount_metrics(*http_, *registry_);
  http_->get("/v1/node", [this](const http::Request&) { return node(); });
  if (set_) set_->mount(*http_);
  const auto port = http_->listen(config_.http_address, config_.http_port);
  if (!port) {
    return make_error(port.error().code, port.error().message + " (keys httpAddress, httpPort)");
  }
  http_port_ = static_cast<std::uint16_t>(*port);
  return {};
}

http::Response SidecarApp::Impl::node() const {
  const LabelStatus labels = labels_->status();
  nlohmann::json body = {{"kind", "sidecar"},
                         {"version", GANTRY_VERSION},
                         {"pod", pod_.name},
                         {"namespace", pod_.name_space},
                         {"podUid", labels.uid},
                         {"broker", watch_->last_seen()},
                         {"leaderLabel", config_.leader_label},
                         {"inStep", labels.in_step},
                         {"obstacle", labels.obstacle}};
  body["leads"] = labels.leads ? nlohmann::json(*labels.leads) : nlohmann::json(nullptr);
  if (external_) {
    const ExternalAddressStatus external = external_->status();
    body["external"] = {{"address", external.address}, {"obstacle", external.obstacle}};
  }
  return {.body = body.dump() + "\n"};
}

void SidecarApp::Impl::stop() {
  stopping_ = true;
  events_->request_stop();
  const milliseconds timeout(config_.stop_timeout_ms);
  const std::int64_t asked = labels_->look_now();
  const auto looked = [asked](const LabelStatus& s) { return s.last_look >= asked || s.lost; };
  labels_->wait_until(looked, std::min(timeout, kLastChangeMax));
  const auto pod_stays = [](const LabelStatus& s) { return s.lost || s.deleting == false; };
  const LabelStatus now = labels_->status();
  // Outlive the broker: its preStop hook needs this process, and so does the broker set while it
  // leads. A denied request counts as deletion, because helm uninstall revokes permissions first.
  const bool may_end =
      set_ && (now.deleting == true || now.refused)
          ? watch_->wait_until_gone(timeout)
          : labels_->wait_until(
                [&](const LabelStatus& s) { return s.leads != true || pod_stays(s); }, timeout);
  if (!may_end) {
    kLog.warn("exiting although the broker is still running after {} ms", config_.stop_timeout_ms);
  } else if (!labels_->wait_until(
                 [](const LabelStatus& s) { return s.in_step || s.lost || !s.leads.has_value(); },
                 kLastChangeMax)) {
    kLog.warn("exiting although the leader label is out of date: {}", labels_->status().obstacle);
  }
  halt();
}

void SidecarApp::Impl::halt() {
  stopping_ = true;
  if (external_) external_->request_stop();
  if (events_) events_->request_stop();
  if (set_) set_->request_stop();
  if (watch_) watch_->stop();
  if (events_) events_->stop();
  if (set_) set_->stop();
  if (external_) external_->stop();
  if (labels_) labels_->stop();
  if (http_) http_->stop();
}

SidecarApp::SidecarApp(config::SidecarConfig config, kube::Environment environment)
    : impl_(std::make_unique<Impl>(std::move(config), std::move(environment))) {}

SidecarApp::~SidecarApp() { halt(); }

Result<void> SidecarApp::start() { return impl_->start(); }
void SidecarApp::stop() { impl_->stop(); }
void SidecarApp::halt() { impl_->halt(); }
std::uint16_t SidecarApp::http_port() const { return impl_->http_port(); }

}  // namespace gantry::sidecar

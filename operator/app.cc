// SPDX-License-Identifier: Apache-2.0
#include "operator/app.h"

#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "access/signature.h"
#include "http/health.h"
#include "http/http_client.h"
#include "http/http_server.h"
#include "http/metrics_endpoint.h"
#include "kube/pods.h"
#include "logging/log.h"
#include "metrics/metrics.h"
#include "operator/autoscaling/lag_watch.h"
#include "operator/autoscaling/scaler.h"
#include "operator/reconciler.h"
#include "tls/layers.h"

namespace gantry::ops {
namespace {

constexpr Logger kLog("operator");
// Longer than a pass over thousands of resources takes, even with a slow API server.
constexpr std::chrono::minutes kHang{10};

constexpr metrics::MetricSpec kGroupLag{
    "gantry_operator_group_lag_messages", metrics::MetricType::kGauge,
    "Consumer lag of a consumer group with spec.scaling, in messages"};
constexpr metrics::MetricSpec kGroupArrivals{
    "gantry_operator_group_arrivals_per_second", metrics::MetricType::kGauge,
    "Messages that became ready for a group with spec.scaling, over the last minute"};
constexpr metrics::MetricSpec kGroupWanted{
    "gantry_operator_group_wanted_replicas", metrics::MetricType::kGauge,
    "Replicas that a group with spec.scaling needs, within its limits"};
constexpr metrics::MetricSpec kGroupConsumers{"gantry_operator_group_consumers",
                                              metrics::MetricType::kGauge,
                                              "Online consumers of a group with spec.scaling"};

// Reads the remoting client's settings. They also select HTTP or HTTPS for requests to brokers.
Result<net::ClientSecurity> read_security(const config::OperatorConfig& config) {
  auto credentials = GANTRY_TRY(access::follow_credentials(
      "innerClientAuthenticationCredentials", config.inner_client_authentication_credentials));
  auto tokens = GANTRY_TRY(http::tokens_of_environment());
  if (tokens.empty() && !credentials.empty()) {
    const std::string& place = config.inner_client_authentication_credentials;
    tokens = GANTRY_TRY(http::Tokens::from(access::files_of_credentials(place), [place] {
      return access::read_credentials("innerClientAuthenticationCredentials", place)
          .transform([](const access::Credentials& own) {
            return std::vector{http::token_of_user(own.user, own.password)};
          });
    }));
  }
  http::show_token(std::move(tokens));
  net::ClientSecurity security{.sign = access::signer(std::move(credentials))};
  if (config.tls_client_trust_cert_path.empty()) return security;
  const tls::Trust trust{config.tls_client_trust_cert_path, config.tls_client_server_name};
  auto context = GANTRY_TRY(tls::client_context(trust));
  security.layer = tls::client_layer(std::move(context));
  http::use_tls(trust);
  return security;
}

}  // namespace

class OperatorApp::Impl {
 public:
  Impl(config::OperatorConfig config, kube::Environment environment)
      : config_(std::move(config)), environment_(std::move(environment)) {}

  Result<void> start();
  void stop();
  std::uint16_t http_port() const { return http_port_; }

 private:
  Result<void> start_http();
  void count_lags(metrics::Sink& sink) const;
  http::Response lag(const std::string& group) const;

  const config::OperatorConfig config_;
  const kube::Environment environment_;
  Place place_;
  std::unique_ptr<metrics::Registry> registry_;
  std::unique_ptr<Reconciler> reconciler_;
  std::unique_ptr<LagWatch> lag_watch_;
  std::shared_ptr<void> lag_metrics_;
  std::unique_ptr<Scaler> scaler_;
  http::HealthChecks health_;
  std::unique_ptr<http::HttpServer> http_;
  std::uint16_t http_port_ = 0;
};

Result<void> OperatorApp::Impl::start() {
  const auto account =
      GANTRY_TRY(kube::find_service_account(config_.service_account_path, environment_));
  place_ = {.name_space = environment_("POD_NAMESPACE"), .pod = environment_("POD_NAME")};
  if (place_.name_space.empty()) place_.name_space = account.name_space;
  if (!kube::is_object_name(place_.name_space) || !kube::is_object_name(place_.pod)) {
    return make_error(ErrorCode::kInvalidArgument,
                      "environment variables POD_NAME \"" + place_.pod + "\" and POD_NAMESPACE \"" +
                          place_.name_space +
                          "\": expected the pod's name and namespace (downward API)");
  }
  const auto security = GANTRY_TRY(read_security(config_));
  registry_ = std::make_unique<metrics::Registry>(
      metrics::Labels{{"node_type", "operator"}, {"node_id", place_.pod}});
  reconciler_ = std::make_unique<Reconciler>(config_, account, place_, security, *registry_);
  lag_watch_ = std::make_unique<LagWatch>(
      config_, place_.name_space, security, [this] { return reconciler_->groups(); },
      reconciler_->lags());
  lag_metrics_ = registry_->add_collector([this](metrics::Sink& sink) { count_lags(sink); });
  GANTRY_TRY(start_http());
  scaler_ = std::make_unique<Scaler>(reconciler_->lags());
  if (const auto port =
          scaler_->start(config_.http_address, config_.scaler_port, config_.scaler_tls_path);
      !port) {
    return make_error(port.error().code,
                      port.error().message + " (keys httpAddress, scalerPort, scalerTlsPath)");
  }
  reconciler_->start();
  lag_watch_->start();
  kLog.info("managing GantryCluster {}/{} http_port={}", place_.name_space,
            config_.cluster_resource, http_port_);
  return {};
}

// The probes ignore the API server and the brokers, so their outages do not restart a healthy pod.
Result<void> OperatorApp::Impl::start_http() {
  const auto check_progress = [this]() -> http::CheckResult {
    const auto busy = reconciler_->busy_for();
    if (busy < kHang) return std::nullopt;
    return NotReady{.text = "one reconciliation takes " + std::to_string(busy.count()) + " ms",
                    .reason = reason::kEventLoopHangs};
  };
  for (const http::Probe probe : {http::Probe::kLive, http::Probe::kReady, http::Probe::kStartup}) {
    health_.add(probe, "reconciler", check_progress);
  }
  auto https = GANTRY_TRY(
      tls::optional_server_context({config_.tls_server_cert_path, config_.tls_server_key_path}));
  http_ = std::make_unique<http::HttpServer>(http::HttpServerOptions{.tls = std::move(https)});
  health_.mount(*http_);
  http::mount_metrics(*http_, *registry_);
  http_->get("/v1/node", [this](const http::Request&) {
    const nlohmann::json body{{"kind", "operator"},
                              {"version", GANTRY_VERSION},
                              {"pod", place_.pod},
                              {"namespace", place_.name_space},
                              {"cluster", config_.cluster_resource},
                              {"leads", reconciler_->leads()}};
    return http::Response{.body = body.dump() + "\n"};
  });
  http_->get("/v1/groups/{name}/lag",
             [this](const http::Request& request) { return lag(request.params.at("name")); });
  http_->get("/v1/groups/{namespace}/{name}/lag", [this](const http::Request& request) {
    return lag(request.params.at("namespace") + "/" + request.params.at("name"));
  });
  const auto port = http_->listen(config_.http_address, config_.http_port);
  if (!port) {
    return make_error(port.error().code, port.error().message + " (keys httpAddress, httpPort)");
  }
  http_port_ = static_cast<std::uint16_t>(*port);
  return {};
}

void OperatorApp::Impl::count_lags(metrics::Sink& sink) const {
  for (const auto& [group, entry] : reconciler_->lags().all()) {
    if (!entry.problem.empty()) continue;
    sink.sample(kGroupLag, {{"resource", group}}, static_cast<double>(entry.figures.lag));
    const metrics::Labels labels{{"resource", group}, {"consumer_group", entry.group}};
    sink.sample(kGroupArrivals, labels, entry.figures.arrivals);
    sink.sample(kGroupWanted, labels, static_cast<double>(entry.wanted.replicas));
    sink.sample(kGroupConsumers, labels, static_cast<double>(entry.figures.consumers));
  }
}

// Serves scalers that poll a JSON endpoint, such as KEDA's metrics-api.
http::Response OperatorApp::Impl::lag(const std::string& group) const {
  const auto entry = reconciler_->lags().get(group);
  if (!entry) {
    return {.status = entry.error().code == ErrorCode::kNotFound ? 404 : 503,
            .body = nlohmann::json{{"error", entry.error().message}}.dump() + "\n"};
  }
  const GroupFigures& figures = entry->figures;
  std::int64_t queues = figures.lite_topics.value_or(figures.queues);
  if (figures.is_throttled) queues = std::min(queues, std::max<std::int64_t>(figures.consumers, 1));
  nlohmann::json body{{"messages", figures.lag},
                      {"queues", queues},
                      {"lagPerReplica", entry->lag_per_replica},
                      {"lag", entry->metric(entry->lag_per_replica)},
                      {"consumers", figures.consumers},
                      {"wantedReplicas", entry->wanted.replicas},
                      {"limitedBy", to_string(entry->wanted.limited_by)}};
  body["arrivalsPerSecond"] = figures.arrivals;
  return {.body = body.dump() + "\n"};
}

void OperatorApp::Impl::stop() {
  if (scaler_) scaler_->stop();
  if (lag_watch_) lag_watch_->stop();
  if (reconciler_) reconciler_->stop();
  if (http_) http_->stop();
}

OperatorApp::OperatorApp(config::OperatorConfig config, kube::Environment environment)
    : impl_(std::make_unique<Impl>(std::move(config), std::move(environment))) {}

OperatorApp::~OperatorApp() { stop(); }

Result<void> OperatorApp::start() { return impl_->start(); }
void OperatorApp::stop() { impl_->stop(); }
std::uint16_t OperatorApp::http_port() const { return impl_->http_port(); }

}  // namespace gantry::ops

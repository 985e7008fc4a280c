// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/app.h"

#include <algorithm>
#include <utility>

#include "http/health.h"
#include "http/http_server.h"
#include "http/metrics_endpoint.h"
#include "json/fields.h"
#include "kube/pods.h"
#include "logging/log.h"
#include "metrics/metrics.h"
#include "operator/clusters/cluster_manager.h"

namespace gantry::ops {
namespace {

using metrics::MetricSpec;
using metrics::MetricType;

constexpr Logger kLog("operator");
constexpr MetricSpec kLeadsMetric{"gantry_cluster_operator_leads", MetricType::kGauge,
                                  "1 while this operator holds the leader lease"};
constexpr MetricSpec kHelmRunsMetric{"gantry_cluster_operator_helm_runs_total",
                                     MetricType::kCounter, "Runs of Helm, including dry runs"};
constexpr MetricSpec kReconciledMetric{"gantry_cluster_operator_reconciled", MetricType::kGauge,
                                       "1 while a GantryCluster matches its spec"};

bool is_reconciled(const CustomResource& cluster) {
  return std::ranges::any_of(
      array_at(cluster.status, "/conditions"), [&](const nlohmann::json& condition) {
        return text_at(condition, "/type") == "Reconciled" &&
               text_at(condition, "/status") == "True" &&
               number_at(condition, "/observedGeneration") == cluster.generation;
      });
}

}  // namespace

struct ClusterOperatorApp::Running {
  Running(const config::ClusterOperatorConfig& config, const kube::ServiceAccount& account,
          const std::string& pod, const std::string& chart)
      : helm(config, account),
        dependencies{config,
                     account,
                     helm,
                     pod,
                     yaml_text(chart, {"version"}),
                     yaml_text(chart, {"appVersion"})},
        manager(dependencies, account.name_space),
        registry(metrics::Labels{{"node_type", "cluster-operator"}, {"node_id", pod}}),
        collector(registry.add_collector([this](metrics::Sink& sink) { collect(sink); })) {}

  void collect(metrics::Sink& sink) const {
    sink.sample(kLeadsMetric, {}, manager.leads() ? 1 : 0);
    sink.sample(kHelmRunsMetric, {{"result", "success"}}, static_cast<double>(helm.runs(true)));
    sink.sample(kHelmRunsMetric, {{"result", "failure"}}, static_cast<double>(helm.runs(false)));
    for (const auto& [reference, cluster] : manager.clusters().value_or(Clusters())) {
      if (!cluster.has_spec) continue;
      sink.sample(kReconciledMetric, {{"resource", reference.name_space + "/" + reference.name}},
                  is_reconciled(cluster) ? 1 : 0);
    }
  }

  HelmProgram helm;
  ClusterDependencies dependencies;
  ClusterManager manager;
  metrics::Registry registry;
  std::shared_ptr<void> collector;
  http::HealthChecks health;
  http::HttpServer http{http::HttpServerOptions{}};
};

ClusterOperatorApp::ClusterOperatorApp(config::ClusterOperatorConfig config,
                                       kube::Environment environment)
    : config_(std::move(config)), environment_(std::move(environment)) {}

ClusterOperatorApp::~ClusterOperatorApp() { stop(); }

Result<void> ClusterOperatorApp::start() {
  const auto account =
      GANTRY_TRY(kube::find_service_account(config_.service_account_path, environment_));
  const std::string pod = environment_("POD_NAME");
  if (!kube::is_object_name(pod) || !kube::is_object_name(account.name_space)) {
    return make_error(
        ErrorCode::kInvalidArgument,
        "expected the pod's name in the variable POD_NAME, and a service account with a namespace");
  }
  for (const std::string& name_space : config_.namespaces) {
    if (!kube::is_object_name(name_space))
      return make_error(ErrorCode::kInvalidArgument,
                        "key \"namespaces\": \"" + name_space + "\" is not a namespace");
  }
  const auto chart = kube::read_small_file(config_.chart_path + "/Chart.yaml");
  if (!chart) return make_error(chart.error().code, chart.error().message + " (key chartPath)");
  running_ = std::make_unique<Running>(config_, account, pod, *chart);
  running_->health.add(http::Probe::kReady, "resources", [this]() -> http::CheckResult {
    if (running_->manager.clusters()) return std::nullopt;
    return NotReady{.text = "the GantryClusters are not listed yet; see the log",
                    .reason = reason::kStarting};
  });
  running_->health.mount(running_->http);
  http::mount_metrics(running_->http, running_->registry);
  const auto port = running_->http.listen(config_.http_address, config_.http_port);
  if (!port)
    return make_error(port.error().code, port.error().message + " (keys httpAddress, httpPort)");
  http_port_ = static_cast<std::uint16_t>(*port);
  running_->manager.start();
  kLog.info("managing GantryClusters chart={} http_port={}", running_->dependencies.chart_version,
            http_port_);
  return {};
}

void ClusterOperatorApp::stop() {
  if (!running_) return;
  running_->manager.stop();
  running_->http.stop();
}

}  // namespace gantry::ops

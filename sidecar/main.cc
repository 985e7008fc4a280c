// SPDX-License-Identifier: Apache-2.0
// gantry-sidecar: the process around the sidecar, and the preStop hook that lets a broker drain.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "config/sidecar_config.h"
#include "http/http_client.h"
#include "process/server.h"
#include "sidecar/app.h"
#include "sidecar/common/pause.h"
#include "sidecar/hooks/grow_volumes.h"
#include "sidecar/hooks/make_certificates.h"
#include "sidecar/hooks/make_secret.h"
#include "sidecar/hooks/pair_node_ports.h"
#include "sidecar/hooks/release_replicas.h"
#include "sidecar/hooks/replace_pods.h"
#include "sidecar/shutdown/drain.h"
#include "sidecar/shutdown/stop_permit_waiter.h"

namespace {

using gantry::Cause;
using gantry::config::SidecarConfig;
using gantry::process::Server;
using gantry::sidecar::Drained;
using gantry::sidecar::DrainOptions;
using gantry::sidecar::DrainOutcome;
using gantry::sidecar::Leaving;
using gantry::sidecar::ShutdownDecision;
using gantry::sidecar::SidecarApp;
using gantry::sidecar::StopPermitWaiter;

constexpr std::chrono::milliseconds kLastWords{500};

struct DrainArguments {
  std::string broker_http_address = SidecarConfig{}.broker_http_address;
  std::string sidecar_http_address{};  // empty: nobody is asked
  double timeout_s = 30, linger_s = 0;
  int wait_s = 0;
};

void say(const std::string& text) {
  std::printf("gantry-sidecar: %s\n", text.c_str());
  std::fflush(stdout);
}

// A preStop hook must never hold up the end of its pod: whatever the broker's side of a connection
// does, the process ends with the timeout, and with 0.
void transfer_leadership(const Server& server, std::string broker, double timeout_s,
                         double linger_s) {
  DrainOptions options;
  options.host_port = std::move(broker);
  // What it says itself at its end is better than what is said for it.
  const auto timeout = std::chrono::milliseconds(static_cast<std::int64_t>(timeout_s * 1000));
  options.timeout = timeout - std::min(kLastWords, timeout / 10);
  options.linger = std::chrono::milliseconds(static_cast<std::int64_t>(linger_s * 1000));
  // The thread may hang in a question for longer than anybody waits.
  const auto promise = std::make_shared<std::promise<DrainOutcome>>();
  auto outcome = promise->get_future();
  std::thread([options, promise] { promise->set_value(gantry::sidecar::drain(options)); }).detach();
  const bool in_time = outcome.wait_for(timeout) == std::future_status::ready;
  const DrainOutcome done =
      in_time ? outcome.get()
              : DrainOutcome{Drained::kTimedOut, "the broker's response is incomplete"};
  if (done.drained == Drained::kMoved) {
    say("drained: " + done.text);
  } else {
    server.fail(
        Cause::kUnavailable,
        (done.drained == Drained::kTimedOut ? "not drained in time: " : "nothing to wait for: ") +
            done.text);
  }
}

int run_drain(const Server& server, const DrainArguments& arguments) {
  const auto address = [&](const char* option,
                           const std::string& url) -> std::optional<std::string> {
    auto host_port = gantry::config::host_port_of(url);
    if (host_port) return *std::move(host_port);
    server.fail(Cause::kBadUsage,
                std::string(option) + " " + url + ": " + host_port.error().message);
    return std::nullopt;
  };
  const auto broker = address("--broker-http-address", arguments.broker_http_address);
  if (!broker) return Server::kUsageError;
  std::string sidecar;
  if (!arguments.sidecar_http_address.empty()) {
    const auto given = address("--sidecar-http-address", arguments.sidecar_http_address);
    if (!given) return Server::kUsageError;
    sidecar = *given;
  }
  StopPermitWaiter waiter(sidecar, gantry::membership_client::SetClient(*broker),
                          std::chrono::seconds(arguments.wait_s));
  const ShutdownDecision may = waiter.wait_for(Leaving::kDrains);
  if (!sidecar.empty()) say((may.go ? "may drain: " : "draining, the wait timed out: ") + may.why);
  if (may.drain) {
    transfer_leadership(server, *broker, arguments.timeout_s, arguments.linger_s);
    const ShutdownDecision last = waiter.wait_for(Leaving::kStops);
    if (!sidecar.empty())
      say((last.go ? "may stop: " : "stopping, the wait timed out: ") + last.why);
  } else if (may.linger) {
    const double seconds = std::min(arguments.linger_s, arguments.timeout_s);
    gantry::sidecar::pause(std::chrono::milliseconds(static_cast<std::int64_t>(seconds * 1000)));
  }
  std::_Exit(0);  // a thread may still hang in a question
}

// What a hook of the chart does, once, with the rights of its own service account.
int run_hook(
    const Server& server,
    const std::function<gantry::Result<std::string>(const gantry::kube::ServiceAccount&)>& hook) {
  const auto account = gantry::kube::find_service_account(gantry::kube::kServiceAccountPath,
                                                          gantry::kube::process_environment());
  if (!account) return server.fail(Cause::kBadConfiguration, account.error().message);
  const auto done = hook(*account);
  if (!done) return server.fail(Cause::kKubernetesRefuses, done.error().message);
  say(*done);
  return 0;
}

// The sidecar and its preStop hook read the same variables as `gantry`.
gantry::Result<void> secure_requests_to_brokers() {
  auto tokens = GANTRY_TRY(gantry::http::tokens_of_environment());
  gantry::http::show_token(std::move(tokens));
  const auto variable = gantry::kube::process_environment();
  if (variable("GANTRY_TLS").empty()) return {};
  const auto trust = gantry::tls::Trust::of(variable("GANTRY_TLS"), variable("GANTRY_TLS_NAME"));
  GANTRY_TRY(gantry::tls::client_context(trust));  // a wrong file is told now, not at each request
  gantry::http::use_tls(trust);
  return {};
}

CLI::App* add_drain(Server& server, DrainArguments& arguments) {
  CLI::App* drain = server.command_line().add_subcommand(
      "drain", "Transfer the broker's leadership and wait for it, as a preStop hook; exits with 0");
  drain
      ->add_option("--broker-http-address", arguments.broker_http_address,
                   "http://HOST:PORT of the broker")
      ->capture_default_str();
  drain->add_option(
      "--sidecar-http-address", arguments.sidecar_http_address,
      "http://HOST:PORT of the sidecar, which says when the broker may drain and stop");
  drain
      ->add_option("--wait", arguments.wait_s,
                   "Seconds to wait for the sidecar's permission, in addition to the timeout")
      ->check(CLI::Range(0, 86400))
      ->capture_default_str();
  drain
      ->add_option("--timeout", arguments.timeout_s,
                   "Timeout of the leadership transfer, in seconds")
      ->check(CLI::Range(0.001, 86400.0))
      ->capture_default_str();
  drain
      ->add_option(
          "--linger", arguments.linger_s,
          "Seconds that the broker keeps serving while Services catch up, within the timeout")
      ->check(CLI::Range(0.0, 86400.0))
      ->capture_default_str();
  return drain;
}

}  // namespace

int main(int argc, char** argv) {
  Server server("gantry-sidecar",
                "Gantry sidecar: keeps the leader label of its broker's pod up to date",
                "sidecar.yaml");
  DrainArguments arguments;
  const CLI::App* drain = add_drain(server, arguments);
  std::vector<std::string> secret_names, secret_keys{"secret"};
  CLI::App* make_secret = server.command_line().add_subcommand(
      "make-secret", "Create a Kubernetes Secret unless it already exists");
  make_secret->add_option("--name", secret_names, "Name of the Secret; may be repeated")
      ->allow_extra_args(false)
      ->required();
  make_secret
      ->add_option("--key", secret_keys, "KEY=VALUE, or KEY for a random value; may be repeated")
      ->allow_extra_args(false)
      ->capture_default_str();
  gantry::sidecar::MakeCertificatesOptions certificates;
  CLI::App* certify = server.command_line().add_subcommand(
      "make-certificates", "Create and renew Kubernetes Secrets with TLS certificates");
  certify
      ->add_option("--authority", certificates.authority,
                   "Secret of the CA that signs the certificates")
      ->required();
  certify->add_option("--days", certificates.valid_days, "Validity of the certificates")
      ->check(CLI::Range(1, 36500))
      ->capture_default_str();
  certify->add_option("certificates", certificates.certificates, "SECRET=NAME,NAME,…")->required();
  std::vector<std::string> growing;
  CLI::App* grow = server.command_line().add_subcommand(
      "grow-volumes",
      "Expand the volumes of StatefulSets, then delete the StatefulSets (not their pods) so that "
      "they can be recreated");
  grow->add_option("stateful-sets", growing, "NAME=SIZE, e.g. mq-broker-0=40Gi")->required();
  std::vector<std::string> services;
  CLI::App* pair = server.command_line().add_subcommand(
      "pair-node-ports",
      "Set the node port `fast` of Services to the node port `remoting` minus 2");
  pair->add_option("services", services, "Names of the Services")->required();
  std::vector<std::string> workloads;
  CLI::App* release = server.command_line().add_subcommand(
      "release-replicas", "Let Helm 4 set the replicas of workloads after `kubectl scale`");
  release->add_option("workloads", workloads, "statefulsets/NAME or deployments/NAME")->required();
  std::string release_name;
  CLI::App* replace = server.command_line().add_subcommand(
      "replace-stuck-pods", "Delete outdated pods of a Helm release that cannot start");
  replace->add_option("release", release_name, "Name of the release")->required();
  if (const auto exit_code = server.parse(argc, argv)) return *exit_code;
  if (const auto secured = secure_requests_to_brokers(); !secured) {
    return server.fail(Cause::kBadConfiguration, secured.error().message);
  }
  if (certify->parsed()) {
    return run_hook(server, [&](const auto& account) {
      return gantry::sidecar::make_certificates(account, certificates);
    });
  }
  if (make_secret->parsed()) {
    return run_hook(server, [&](const auto& account) {
      return gantry::sidecar::make_secrets(account, secret_names, secret_keys);
    });
  }
  if (grow->parsed()) {
    return run_hook(server, [&](const auto& account) {
      return gantry::sidecar::grow_volumes(account, growing);
    });
  }
  if (pair->parsed()) {
    return run_hook(server, [&](const auto& account) {
      return gantry::sidecar::pair_node_ports(account, services);
    });
  }
  if (release->parsed()) {
    return run_hook(server, [&](const auto& account) {
      return gantry::sidecar::release_replicas(account, workloads);
    });
  }
  if (replace->parsed()) {
    return run_hook(server, [&](const auto& account) {
      return gantry::sidecar::replace_pods(account, release_name);
    });
  }
  if (drain->parsed()) return run_drain(server, arguments);
  return server.run(
      [&] { return gantry::config::load_sidecar_config(server.inputs()); },
      &SidecarConfig::http_address,
      [](SidecarConfig config) { return std::make_unique<SidecarApp>(std::move(config)); },
      &SidecarApp::http_port);
}

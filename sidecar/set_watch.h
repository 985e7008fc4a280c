// SPDX-License-Identifier: Apache-2.0
// Owns two parts of the sidecar that are enabled together: one makes the Raft membership match the
// StatefulSet, and the other decides when this pod's broker is allowed to stop.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "http/http_server.h"
#include "kube/service_account.h"
#include "metrics/metrics.h"
#include "sidecar/events/event_reporter.h"
#include "sidecar/events/waiting_report.h"
#include "sidecar/membership/membership_reconciler.h"
#include "sidecar/membership/wanted_set.h"
#include "sidecar/shutdown/shutdown_coordinator.h"

namespace gantry::sidecar {

class SetWatch {
 public:
  // `broker` is the broker's HTTP host:port. `uid` returns the pod's uid, or an empty string if the
  // pod is unknown or has been replaced.
  SetWatch(const kube::ServiceAccount& account, const kube::ApiClientOptions& api,
           const kube::ObjectReference& pod, const kube::PodOrdinal& place,
           const std::string& broker, const std::function<std::string()>& uid, EventOptions events,
           metrics::Registry& registry);

  // Serves GET /v1/departure?broker=drains|stops&leftSeconds=N, with which the preStop hook asks
  // whether the broker can stop now. Requests from outside this pod are refused.
  void mount(http::HttpServer& server);
  void start() { reconciler_.start(); }
  void request_stop() { reconciler_.request_stop(); }
  void stop() { reconciler_.stop(); }
  const ProgressMonitor& progress() const { return reconciler_.progress(); }

 private:
  WantedSet wanted_;
  WaitingReport set_report_, shutdown_report_;
  MembershipReconciler reconciler_;
  ShutdownCoordinator coordinator_;
};

}  // namespace gantry::sidecar

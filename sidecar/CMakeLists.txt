# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME sidecar_app
  SRCS
    app.cc
    set_watch.cc
    common/broker_client.cc
    common/pause.cc
    common/sidecar_metrics.cc
    events/event_plan.cc
    events/event_reporter.cc
    events/readiness_problem.cc
    events/waiting_report.cc
    external_address/external_address.cc
    external_address/external_address_loop.cc
    hooks/grow_volumes.cc
    hooks/make_certificates.cc
    hooks/make_secret.cc
    hooks/pair_node_ports.cc
    hooks/release_replicas.cc
    hooks/replace_pods.cc
    leader_label/label_loop.cc
    leader_label/leader_judgement.cc
    leader_label/leader_label.cc
    leader_label/leader_label_reconciler.cc
    leader_label/leader_watch.cc
    leader_label/stale_labels.cc
    membership/lost_volume.cc
    membership/membership_reconciler.cc
    membership/set_plan.cc
    membership/spare_node.cc
    membership/wanted_set.cc
    shutdown/drain.cc
    shutdown/shutdown_coordinator.cc
    shutdown/shutdown_rules.cc
    shutdown/stop_permit_waiter.cc
  DEPS base errors logging json metrics config http kube membership_client secrets tls
  LINK Threads::Threads)
target_include_directories(gantry_sidecar_app PUBLIC "${PROJECT_SOURCE_DIR}")
target_compile_definitions(gantry_sidecar_app PRIVATE GANTRY_VERSION="${PROJECT_VERSION}")

gantry_executable(NAME gantry-sidecar SRCS main.cc DEPS sidecar_app process)

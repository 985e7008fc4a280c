# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME sidecar_app
  SRCS app.cc broker_client.cc departure.cc departure_rules.cc drain.cc event_loop.cc event_plan.cc
       external_address.cc external_address_loop.cc grow_volumes.cc label_keeper.cc label_loop.cc
       leader_judgement.cc leader_label.cc leader_watch.cc lost_volume.cc make_certificates.cc make_secret.cc
       pair_node_ports.cc pause.cc set_keeper.cc set_plan.cc
       set_watch.cc sidecar_metrics.cc stale_labels.cc trouble.cc turn.cc waiting_report.cc wanted_set.cc
  DEPS base errors log json metrics config http kube members secrets tls
  LINK Threads::Threads)
target_include_directories(gantry_sidecar_app PUBLIC "${PROJECT_SOURCE_DIR}")
target_compile_definitions(gantry_sidecar_app PRIVATE GANTRY_VERSION="${PROJECT_VERSION}")

gantry_executable(NAME gantry-sidecar SRCS main.cc DEPS sidecar_app process)

# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME sidecar_test LABEL unit
  SRCS app_test.cc broker_client_test.cc shutdown_coordinator_test.cc drain_test.cc event_reporter_test.cc event_plan_test.cc
       external_address_test.cc grow_volumes_test.cc
       leader_label_reconciler_test.cc leader_judgement_test.cc leader_watch_test.cc lost_volume_test.cc membership_reconciler_test.cc
       make_certificates_test.cc pair_node_ports_test.cc set_plan_test.cc stale_labels_test.cc readiness_problem_test.cc
  DEPS sidecar_app
  LINK PkgConfig::HTTPLIB OpenSSL::SSL OpenSSL::Crypto nlohmann_json::nlohmann_json)
target_compile_definitions(sidecar_test PRIVATE GANTRY_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
set_tests_properties(sidecar_test PROPERTIES COST 90)  # long, so it starts early

# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME operator_test LABEL unit
  SRCS administrator_test.cc
       backup_reconciler_test.cc cluster_report_test.cc group_kind_test.cc group_lag_test.cc
       group_meter_test.cc group_scaling_test.cc
       leaving_sets_test.cc messages_left_test.cc
       new_sets_test.cc placement_test.cc reconciler_test.cc removed_sets_test.cc
       resource_reconciler_test.cc scaler_test.cc
       scaling_spec_test.cc site_view_test.cc topic_kind_test.cc topic_sets_test.cc user_kind_test.cc
       wanted_replicas_test.cc
  DEPS operator_app
  LINK PkgConfig::HTTPLIB OpenSSL::SSL OpenSSL::Crypto nlohmann_json::nlohmann_json)
target_compile_definitions(operator_test PRIVATE GANTRY_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

gantry_test(NAME cluster_operator_test LABEL unit
  SRCS clusters/cluster_reconciler_test.cc clusters/grants_test.cc clusters/helm_test.cc
       clusters/release_plan_test.cc clusters/stuck_pods_test.cc clusters/upgrade_plan_test.cc
       clusters/secret_plan_test.cc
  DEPS cluster_operator_app
  LINK PkgConfig::HTTPLIB OpenSSL::SSL OpenSSL::Crypto nlohmann_json::nlohmann_json)
target_compile_definitions(cluster_operator_test PRIVATE GANTRY_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

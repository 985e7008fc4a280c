# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME operator_test LABEL unit
  SRCS cluster_report_test.cc group_kind_test.cc group_lag_test.cc group_scaling_test.cc
       leaving_sets_test.cc messages_left_test.cc
       new_sets_test.cc reconciler_test.cc resource_keeper_test.cc scaler_test.cc
       scaling_spec_test.cc topic_kind_test.cc user_kind_test.cc
  DEPS operator_app
  LINK PkgConfig::HTTPLIB OpenSSL::SSL OpenSSL::Crypto nlohmann_json::nlohmann_json)
target_compile_definitions(operator_test PRIVATE GANTRY_SOURCE_DIR="${PROJECT_SOURCE_DIR}")

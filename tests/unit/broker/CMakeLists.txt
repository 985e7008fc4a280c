# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME broker_parts_test LABEL unit SRCS assignment_test.cc backlog_test.cc held_requests_test.cc leadership_cache_test.cc parts_test.cc
            scheduler_test.cc site_machine_test.cc site_rules_test.cc stats_test.cc subscription_replicator_test.cc timer_window_test.cc token_bucket_test.cc transaction_test.cc trend_table_test.cc
            wake_schedule_test.cc DEPS broker_app sim)

gantry_test(NAME request_codes_test LABEL unit SRCS request_codes_test.cc
            DEPS broker_app namesrv_app config)
target_compile_definitions(request_codes_test PRIVATE
  GANTRY_REQUEST_CODES_PAGE="${PROJECT_SOURCE_DIR}/docs/reference/protocol/request-codes.md")

gantry_test(NAME broker_rig_test LABEL unit
  SRCS access_test.cc bounded_requests_test.cc broker_rig.cc config_change_test.cc exporter_metrics_test.cc
       dedup_test.cc failed_start_test.cc metrics_test.cc
       lite_test.cc new_group_test.cc forwarded_connections_test.cc query_test.cc read_error_test.cc
       registrar_test.cc members_test.cc places_test.cc pop_test.cc replay_test.cc retention_test.cc search_by_time_test.cc store_host_test.cc
       subscriptions_test.cc timers_test.cc topic_expiry_test.cc
  DEPS access broker_app net protocol index)
target_compile_definitions(broker_rig_test PRIVATE
  GANTRY_SOURCE_DIR="${PROJECT_SOURCE_DIR}"
  GANTRY_BROKER_FIXTURES="${CMAKE_CURRENT_SOURCE_DIR}/fixtures")

gantry_test(NAME broker_runs_test LABEL unit SRCS broker_rig.cc runs_test.cc DEPS broker_app net protocol)
target_link_options(broker_runs_test PRIVATE LINKER:--wrap=_Znwm)
gantry_test(NAME broker_diagnosis_test LABEL unit
            SRCS broker_rig.cc diagnosis_rules_test.cc group_explainer_test.cc timeline_test.cc
            DEPS broker_app net protocol)
gantry_test(NAME broker_clock_test LABEL unit SRCS broker_rig.cc clock_set_test.cc store_time_test.cc
            DEPS broker_app net protocol runtime)
gantry_test(NAME broker_group_test LABEL unit
            SRCS ha_status_test.cc leader_forwarder_test.cc lifecycle_test.cc state_comparison_test.cc
            DEPS broker_app net protocol runtime)
# It is the longest and mostly waits, so its two halves start first and run side by side.
add_test(NAME broker_rig_test_2 COMMAND broker_rig_test)
set_tests_properties(broker_rig_test broker_rig_test_2 PROPERTIES COST 100 TIMEOUT 300 LABELS "unit;product")
set_property(TEST broker_rig_test PROPERTY ENVIRONMENT GTEST_TOTAL_SHARDS=2 GTEST_SHARD_INDEX=0)
set_property(TEST broker_rig_test_2 PROPERTY ENVIRONMENT GTEST_TOTAL_SHARDS=2 GTEST_SHARD_INDEX=1)

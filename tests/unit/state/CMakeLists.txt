# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME state_test LABEL unit
  SRCS apache_config_test.cc clock_steps_test.cc fork_table_test.cc lites_test.cc name_rules_test.cc offset_manager_test.cc pops_test.cc proposals_test.cc
       quotas_test.cc room_test.cc snapshot_store_test.cc snapshot_test.cc state_encoder_test.cc state_machine_test.cc system_topics_test.cc
       sorted_window_test.cc topic_begins_test.cc topic_rules_test.cc transactions_test.cc
  DEPS state)
target_compile_definitions(state_test PRIVATE
  GANTRY_STATE_FIXTURES="${CMAKE_CURRENT_SOURCE_DIR}/fixtures")

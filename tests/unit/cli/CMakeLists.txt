# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME cli_test LABEL unit
            SRCS bench_test.cc dlq_commands_test.cc fake_cluster.cc group_commands_test.cc latency_histogram_test.cc
                 conventions_test.cc doctor_rules_test.cc lite_commands_test.cc migrate_test.cc standby_test.cc
                 log_commands_test.cc member_name_test.cc message_commands_test.cc places_test.cc plain_acl_test.cc
                 produce_consume_test.cc recovery_plan_test.cc table_test.cc text_test.cc timer_commands_test.cc
                 top_test.cc topic_commands_test.cc up_test.cc usage_test.cc
            DEPS cli)

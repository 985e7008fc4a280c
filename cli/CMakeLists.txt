# SPDX-License-Identifier: Apache-2.0
# All of the tool but its process, so that tests can run whole commands.
gantry_library(NAME cli
               SRCS acl_commands.cc backup_commands.cc bench_commands.cc bench_report.cc broker_set.cc catch_up.cc cluster_command.cc command_line.cc
                    completion_command.cc console.cc console_command.cc console_logins.cc console_questions.cc
                    demo_service.cc demo_shop.cc
                    doctor_command.cc doctor_rules.cc doctor_survey.cc
                    confirm.cc consume_command.cc consume_load.cc context.cc dead_letters.cc dlq_commands.cc
                    explain_command.cc group_create_command.cc
                    failure.cc find_messages.cc group_commands.cc group_data.cc group_description.cc group_pop_command.cc
                    latency_histogram.cc lite_commands.cc log_commands.cc
                    mirror.cc mirror_command.cc mirror_queue.cc mirror_topic.cc
                    members_commands.cc message_commands.cc new_password.cc message_output.cc offline_log.cc places.cc
                    plain_acl.cc plain_acl_file.cc escaped_output.cc
                    pop_load.cc produce_command.cc produce_load.cc progress.cc pull_loop.cc recover_command.cc
                    recovery_plan.cc replier.cc request_load.cc reset_offset.cc rocksdb_values.cc run.cc stored_acl.cc table.cc text.cc
                    timer_commands.cc top_command.cc top_data.cc top_view.cc topic_commands.cc topic_data.cc
                    trace_command.cc up_command.cc user_commands.cc
               DEPS access backup base errors log json config http io runtime protocol net client process replog state members
                    secrets tls broker_app namesrv_app
               LINK CLI11::CLI11 yaml-cpp)
if(GANTRY_SANITIZE)
  # Half of a build with sanitizers would go into the option parser and JSON.
  target_compile_options(gantry_cli PRIVATE -O0)
endif()
gantry_uses_stable_sort(gantry_cli)
target_include_directories(gantry_cli PUBLIC "${PROJECT_SOURCE_DIR}")
target_compile_definitions(gantry_cli PRIVATE GANTRY_VERSION="${PROJECT_VERSION}")

# The files of the console become string literals, as they are.
file(GLOB console_files CONFIGURE_DEPENDS RELATIVE "${CMAKE_CURRENT_SOURCE_DIR}/console" console/*.html console/*.css console/*.js)
foreach(name IN LISTS console_files)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS console/${name})
  file(READ console/${name} text)
  string(APPEND console_literals "{\"${name}\", R\"console(${text})console\"},\n")
endforeach()
file(CONFIGURE OUTPUT console_files.inc CONTENT "@console_literals@" @ONLY)
target_include_directories(gantry_cli PRIVATE "${CMAKE_CURRENT_BINARY_DIR}")

gantry_executable(NAME gantry SRCS main.cc terminal_screen.cc DEPS cli)

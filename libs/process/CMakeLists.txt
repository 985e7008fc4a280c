# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME process
  SRCS crash_report.cc external_security.cc java_defaults.cc open_files.cc rocketmq_flags.cc rocketmq_sources.cc
       server.cc signals.cc subprocess.cc threads.cc version.cc
  DEPS base errors logging config
  LINK CLI11::CLI11 nlohmann_json::nlohmann_json)
target_compile_definitions(gantry_process PRIVATE GANTRY_VERSION="${PROJECT_VERSION}")

set(commit_source "${CMAKE_CURRENT_BINARY_DIR}/commit.cc")
add_custom_target(gantry_write_commit BYPRODUCTS "${commit_source}"
  COMMAND "${CMAKE_COMMAND}" "-DSOURCE=${PROJECT_SOURCE_DIR}" "-DOUTPUT=${commit_source}" -P "${PROJECT_SOURCE_DIR}/cmake/WriteCommit.cmake"
  COMMENT "Looking up the commit")
add_library(gantry_commit STATIC "${commit_source}")
target_link_libraries(gantry_process PUBLIC gantry_commit)

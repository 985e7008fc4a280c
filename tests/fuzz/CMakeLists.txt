# SPDX-License-Identifier: Apache-2.0
# libFuzzer targets; part of the dev preset (clang). How to run them: docs/testing.md.
# gantry_fuzzer(NAME n SRCS ... DEPS our libs... LINK third-party targets...)
#   Corpus: tests/fuzz/corpus/<n>/, if there is one. The test <n>_smoke replays it and then tries
#   random inputs for a few seconds.
set(GANTRY_FUZZ_SMOKE_SECONDS 10 CACHE STRING "How long <fuzzer>_smoke looks for new inputs")

function(gantry_fuzzer)
  cmake_parse_arguments(A "" "NAME" "SRCS;DEPS;LINK" ${ARGN})
  add_executable(${A_NAME} ${A_SRCS})
  target_include_directories(${A_NAME} PRIVATE "${PROJECT_SOURCE_DIR}" "${PROJECT_SOURCE_DIR}/libs")
  _gantry_link(${A_NAME} DEPS ${A_DEPS} LINK ${A_LINK})
  target_compile_options(${A_NAME} PRIVATE -fsanitize=fuzzer)
  target_link_options(${A_NAME} PRIVATE -fsanitize=fuzzer)
  # New inputs go to the build directory, never into the source tree.
  set(found "${CMAKE_CURRENT_BINARY_DIR}/found/${A_NAME}")
  file(MAKE_DIRECTORY "${found}")
  set(corpus "${CMAKE_CURRENT_SOURCE_DIR}/corpus/${A_NAME}")
  if(NOT EXISTS "${corpus}")
    set(corpus "")
  endif()
  add_test(NAME ${A_NAME}_smoke
    COMMAND ${A_NAME} -max_total_time=${GANTRY_FUZZ_SMOKE_SECONDS} -max_len=4096 -timeout=5 -detect_leaks=0
            "-artifact_prefix=${found}/crash-" "${found}" ${corpus})
  set_tests_properties(${A_NAME}_smoke PROPERTIES LABELS fuzz TIMEOUT 300)
endfunction()

gantry_fuzzer(NAME remoting_json_fuzz SRCS remoting_json_fuzz.cc
              DEPS protocol LINK nlohmann_json::nlohmann_json)
gantry_fuzzer(NAME remoting_binary_fuzz SRCS remoting_binary_fuzz.cc DEPS protocol)
gantry_fuzzer(NAME remoting_body_fuzz SRCS remoting_body_fuzz.cc DEPS protocol)
gantry_fuzzer(NAME peer_codec_fuzz SRCS peer_codec_fuzz.cc DEPS peer raft)
gantry_fuzzer(NAME properties_fuzz SRCS properties_fuzz.cc DEPS config)
gantry_fuzzer(NAME batch_fuzz SRCS batch_fuzz.cc DEPS protocol)
gantry_fuzzer(NAME compression_fuzz SRCS compression_fuzz.cc DEPS protocol)
gantry_fuzzer(NAME record_fuzz SRCS record_fuzz.cc DEPS protocol)
gantry_fuzzer(NAME recovery_fuzz SRCS recovery_fuzz.cc DEPS replog protocol io)
gantry_fuzzer(NAME pop_fuzz SRCS pop_fuzz.cc DEPS protocol)
gantry_fuzzer(NAME state_fuzz SRCS state_fuzz.cc DEPS state)
gantry_fuzzer(NAME sql_fuzz SRCS sql_fuzz.cc DEPS filter)
gantry_fuzzer(NAME access_fuzz SRCS access_fuzz.cc ../../cli/plain_acl.cc ../../cli/stored_acl.cc
              DEPS access json protocol LINK fmt::fmt yaml-cpp)
gantry_fuzzer(NAME tls_fuzz SRCS tls_fuzz.cc DEPS sim tls)
gantry_fuzzer(NAME http_request_fuzz SRCS http_request_fuzz.cc DEPS http)
gantry_fuzzer(NAME http2_fuzz SRCS http2_fuzz.cc DEPS http2)
# These need whole servers with sanitizers, so only `./dev test full` builds them.
foreach(name grpc_admin_fuzz grpc_port_fuzz grpc_request_fuzz request_fuzz)
  gantry_fuzzer(NAME ${name} SRCS ${name}.cc DEPS broker_app namesrv_app)
endforeach()

# What the fuzz suite builds.
add_custom_target(fuzzers DEPENDS access_fuzz batch_fuzz compression_fuzz http2_fuzz http_request_fuzz pop_fuzz sql_fuzz
                  peer_codec_fuzz properties_fuzz record_fuzz recovery_fuzz remoting_binary_fuzz
                  remoting_body_fuzz remoting_json_fuzz state_fuzz tls_fuzz)

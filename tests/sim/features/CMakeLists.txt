# SPDX-License-Identifier: Apache-2.0
gantry_executable(NAME feature_sim
                  SRCS admin.cc audit.cc capacity.cc copies.cc disasters.cc faults.cc features.cc history_audit.cc
                       ledger.cc load_audit.cc main.cc operator.cc run.cc scenario.cc sites.cc workload.cc
                       clients/banned_consumer.cc clients/grpc.cc clients/intruder.cc clients/listener.cc clients/pop_consumer.cc
                       clients/producer.cc clients/pull_consumer.cc clients/remoting.cc clients/send_protocols.cc
                       platform/fiber.cc platform/frame_sockets.cc platform/grpc_channel.cc platform/pipe.cc platform/process.cc
                       platform/remoting_sockets.cc platform/socket_threads.cc platform/stream_sockets.cc
                       servers/cluster.cc servers/name_server.cc servers/recorded_history.cc servers/settings.cc
                       ../object_store.cc
                  DEPS broker_app namesrv_app process sim LINK CLI11::CLI11)
# platform/process.cc replaces the clocks, the random device, the process id, and the machine's limits and memory.
foreach(symbol _ZNSt6chrono3_V212steady_clock3nowEv _ZNSt6chrono3_V212system_clock3nowEv _ZNSt13random_device9_M_getvalEv getpid
               _ZN6gantry7runtime14process_limitsEv _ZN6gantry6memory12this_processEv)
  target_link_options(feature_sim PRIVATE LINKER:--wrap=${symbol})
endforeach()
# Another fiber changes the conditions of loops, and the simulated sockets leave some members of the real headers unused.
target_compile_options(feature_sim PRIVATE $<$<CXX_COMPILER_ID:Clang>:-Wno-for-loop-analysis -Wno-unused-private-field>)

if(GANTRY_SANITIZE)
  add_test(NAME feature_sim COMMAND feature_sim --seeds 12 --sets 2 --no-shrink)
else()
  add_test(NAME feature_sim COMMAND feature_sim --seeds 20 --list "${CMAKE_CURRENT_SOURCE_DIR}/regression_seeds.txt")
endif()
gantry_count_test(feature_sim sim product)
set_tests_properties(feature_sim PROPERTIES TIMEOUT 900 COST 950)
if(GANTRY_SANITIZE)
  return()
endif()
add_test(NAME feature_sim_coverage COMMAND feature_sim --seeds 500 --sets 60 --coverage
                                          --list "${CMAKE_CURRENT_SOURCE_DIR}/regression_seeds.txt")
add_test(NAME feature_sim_fresh COMMAND feature_sim --seeds 0 --fresh 100)
set_tests_properties(feature_sim_coverage feature_sim_fresh PROPERTIES LABELS "fresh;product" TIMEOUT 3600 COST 950)

# SPDX-License-Identifier: Apache-2.0
gantry_executable(NAME raft_sim SRCS clock_faults.cc cluster.cc consumers.cc expected_queues.cc ledger.cc lite_clients.cc main.cc node.cc operator.cc
                       node_corruption.cc object_store.cc offloading.cc orderly_clients.cc pod.cc pod_churn.cc producers.cc retrying_producers.cc
                       scenario.cc set_api.cc stranger.cc takers.cc
                  DEPS broker_app sidecar_app sim LINK CLI11::CLI11)
set(raft_seeds 20)
set(more_raft_seeds 100)
set(pod_seeds 200)
set(tier_seeds 10)
set(raft_timeout 900)
if(GANTRY_SANITIZE)
  set(raft_seeds 100)
  set(more_raft_seeds 0)  # raft_sim already runs them
  set(pod_seeds 50)
  set(tier_seeds 5)
  set(raft_timeout 1800)
endif()
add_test(NAME raft_sim COMMAND raft_sim --seeds ${raft_seeds} --list "${CMAKE_CURRENT_SOURCE_DIR}/regression_seeds.txt")
gantry_count_test(raft_sim sim product)
# It is the longest test, above all with sanitizers, so it starts first.
set_tests_properties(raft_sim PROPERTIES TIMEOUT ${raft_timeout} COST 1000)
add_test(NAME pod_churn_sim COMMAND raft_sim --generation 100 --seeds ${pod_seeds})
add_test(NAME tier_sim COMMAND raft_sim --generation 101 --seeds ${tier_seeds})
add_test(NAME dedup_sim COMMAND raft_sim --generation 102 --seeds ${tier_seeds})
set_tests_properties(pod_churn_sim tier_sim dedup_sim PROPERTIES LABELS "sim;product" TIMEOUT 900 COST 900)
# More seeds, and some that differ from run to run: only in ./dev test full.
add_test(NAME raft_sim_fresh COMMAND raft_sim --seeds ${more_raft_seeds} --fresh 20)
add_test(NAME pod_churn_sim_more COMMAND raft_sim --generation 100 --seeds 1000)
add_test(NAME tier_sim_more COMMAND raft_sim --generation 101 --seeds 30)
add_test(NAME dedup_sim_more COMMAND raft_sim --generation 102 --seeds 30)
set_tests_properties(raft_sim_fresh pod_churn_sim_more tier_sim_more dedup_sim_more
                     PROPERTIES LABELS "fresh;product" TIMEOUT ${raft_timeout} COST 800)

# ThreadSanitizer is not told about its fibers, and it has only one thread.
if(NOT GANTRY_SANITIZE MATCHES thread)
  add_subdirectory(features)
endif()

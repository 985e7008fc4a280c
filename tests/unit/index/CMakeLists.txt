# SPDX-License-Identifier: Apache-2.0

gantry_test(NAME consume_queue_test LABEL unit SRCS consume_queue_test.cc queue_bounds_test.cc queue_damage_test.cc queue_slices_test.cc tag_search_test.cc DEPS index sim)

gantry_test(NAME key_index_test LABEL unit
  SRCS
    apache_index_test.cc
    key_index_hash_test.cc
    key_index_model_test.cc
    key_index_run_test.cc
    key_index_test.cc
    key_index_test_util.cc
  DEPS index)
target_compile_definitions(key_index_test PRIVATE
  GANTRY_APACHE_INDEX_FIXTURES="${CMAKE_CURRENT_SOURCE_DIR}/fixtures/apache_index")

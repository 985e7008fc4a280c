# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME index
  SRCS
    apache_index.cc
    consume_queue.cc
    consume_queue_repair.cc
    key_index.cc
    key_index_buffer.cc
    key_index_format.cc
    key_index_hash.cc
    key_index_merge.cc
    key_index_reader.cc
    key_index_run.cc
    key_index_runs.cc
    key_index_worker.cc
    open_files.cc
    queue_bounds_file.cc
    queue_check.cc
    queue_store.cc
    queue_view.cc
    tag_search.cc
  DEPS base logging protocol io runtime replog)

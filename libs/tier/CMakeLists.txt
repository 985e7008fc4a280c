# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME tier
  SRCS fetch_cache.cc history.cc log_upload.cc message_search.cc ownership.cc segment_builder.cc
       segment_format.cc segment_reader.cc
       parallel_puts.cc piece_store.cc
  DEPS base bucket errors index logging protocol raft replog runtime state)

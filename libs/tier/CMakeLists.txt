# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME tier
  SRCS erased_segments.cc fetch_cache.cc heartbeat.cc offloaded_messages.cc log_upload.cc message_search.cc ownership.cc
       parallel_puts.cc piece_store.cc segment_builder.cc segment_copy.cc segment_format.cc segment_reader.cc
       light_queue_search.cc staged_bucket.cc
  DEPS base bucket errors index logging protocol raft lineage replog runtime state)

# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME runtime
               SRCS asio_impl.cc open_files.cc deferred_work_queue.cc process_limits.cc shard.cc time_slice.cc timer.cc worker.cc
               DEPS base logging LINK Boost::headers Threads::Threads)
# Asio is compiled once, in asio_impl.cc; every user of its headers must agree on these.
target_compile_definitions(gantry_runtime PUBLIC BOOST_ASIO_SEPARATE_COMPILATION
                                                 BOOST_ASIO_NO_DEPRECATED)
if(GANTRY_SANITIZE MATCHES "thread")
  # ThreadSanitizer does not know fences; Asio's hand-overs are ordered by its mutexes anyway.
  target_compile_definitions(gantry_runtime PUBLIC BOOST_ASIO_DISABLE_FENCED_BLOCK)
endif()

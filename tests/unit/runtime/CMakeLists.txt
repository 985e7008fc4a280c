# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME shard_test LABEL unit
            SRCS open_files_test.cc deferred_work_queue_test.cc process_limits_test.cc shard_test.cc shard_call_test.cc shard_timer_test.cc slices_test.cc worker_test.cc
            DEPS runtime)

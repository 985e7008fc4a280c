# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME memory SRCS memory_watch.cc process_memory.cc share.cc DEPS base errors logging)

# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME memory SRCS memory_monitor.cc process_memory.cc memory_budget.cc DEPS base errors logging)

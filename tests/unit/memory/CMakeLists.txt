# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME memory_test LABEL unit SRCS memory_monitor_test.cc DEPS memory)

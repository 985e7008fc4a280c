# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME tier_test LABEL unit SRCS catalog_test.cc heartbeat_test.cc point_retention_test.cc segment_test.cc
            DEPS backup tier)
gantry_test(NAME tier_transfer_test LABEL unit SRCS transfer_test.cc DEPS sim tier)

# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME logging_test LABEL unit SRCS line_format_test.cc log_test.cc log_deduplicator_test.cc
            DEPS logging LINK nlohmann_json::nlohmann_json)

# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME logging SRCS line_format.cc log.cc log_deduplicator.cc DEPS base LINK spdlog::spdlog)

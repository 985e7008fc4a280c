# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME url SRCS url.cc DEPS base)
target_link_libraries(gantry_url PRIVATE PkgConfig::CURL)

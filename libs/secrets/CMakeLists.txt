# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME secrets SRCS file_watch.cc secret_text.cc DEPS base logging)

# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME remoting SRCS exchange.cc list_queue.cc size_limits.cc DEPS base errors protocol net runtime)

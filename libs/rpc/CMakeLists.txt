# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME rpc SRCS exchange.cc DEPS base errors protocol net)

# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME membership_client
  SRCS set_client.cc set_state.cc
  DEPS base http json)

# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME membership_client_test LABEL unit
  SRCS set_client_test.cc
  DEPS membership_client LINK nlohmann_json::nlohmann_json)

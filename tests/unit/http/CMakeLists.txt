# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME http_test LABEL unit
  SRCS health_test.cc browser_guard_test.cc http_server_test.cc router_test.cc
  DEPS http
  LINK nlohmann_json::nlohmann_json)

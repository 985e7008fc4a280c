# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME kube_test LABEL unit
  SRCS api_client_test.cc api_error_test.cc events_test.cc leader_elector_test.cc object_copy_test.cc
    objects_test.cc placement_test.cc pods_test.cc retry_test.cc secrets_test.cc
    service_account_test.cc services_test.cc watch_reader_test.cc
  DEPS kube LINK PkgConfig::HTTPLIB OpenSSL::SSL OpenSSL::Crypto nlohmann_json::nlohmann_json)

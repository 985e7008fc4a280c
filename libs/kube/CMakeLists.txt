# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME kube
  SRCS api_client.cc api_error.cc events.cc jobs.cc leader_elector.cc namespaces.cc nodes.cc
       objects.cc object_copy.cc placement.cc pods.cc retry.cc secrets.cc service_account.cc services.cc
       pod_problems.cc stateful_sets.cc stuck_pods.cc token_file.cc volumes.cc watch_reader.cc
  DEPS base logging json url
  LINK Threads::Threads)

# As in libs/http: PRIVATE, so that httplib's classes reach api_client.cc only.
target_link_libraries(gantry_kube PRIVATE PkgConfig::HTTPLIB OpenSSL::SSL OpenSSL::Crypto
                                          nlohmann_json::nlohmann_json)

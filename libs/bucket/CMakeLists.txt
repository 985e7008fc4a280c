# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME bucket
  SRCS bucket.cc credentials.cc directory_bucket.cc http_transfer.cc s3_bucket.cc s3_hosts.cc
       s3_replies.cc s3_text.cc
  DEPS base io json secrets url)
target_link_libraries(gantry_bucket PRIVATE PkgConfig::CURL OpenSSL::Crypto pugixml::pugixml)

// SPDX-License-Identifier: Apache-2.0
// Private to libs/bucket: single HTTP requests, with libcurl. Connections are reused. Any thread.
#pragma once

#include <map>
#include <mutex>

#include "bucket/bucket.h"

namespace gantry::bucket {

using Headers = std::map<std::string, std::string>;  // by lower-case name

struct HttpRequest {
  std::string method, url;
  Headers headers{};
  std::string_view body{};
};

struct HttpResponse {
  int status = 0;
  std::string body;
  std::string bucket_region;  // x-amz-bucket-region
};

class HttpTransfers {
 public:
  // `ca_bundle`: a PEM file; empty: the system's.
  HttpTransfers(std::string ca_bundle, std::chrono::milliseconds timeout, Pause pause);
  ~HttpTransfers();
  HttpTransfers(const HttpTransfers&) = delete;
  HttpTransfers& operator=(const HttpTransfers&) = delete;

  // Any status is a result. kUnavailable: the connection failed. kIo: a retry would not help.
  Result<HttpResponse> send(const HttpRequest& request);

 private:
  const std::string ca_bundle_;
  const std::chrono::milliseconds timeout_;
  const Pause pause_;
  std::mutex mutex_;
  std::vector<void*> idle_;  // libcurl's easy handles
};

}  // namespace gantry::bucket

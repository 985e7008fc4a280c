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
  std::size_t expected_bytes = 0;  // of the response, if known
};

struct HttpResponse {
  int status = 0;
  std::string body;
  Headers headers{};
  std::optional<std::int64_t> date_s{};  // the server's Unix time

  std::string_view header(const std::string& name) const {
    const auto found = headers.find(name);
    return found == headers.end() ? std::string_view() : found->second;
  }
};

class HttpTransfers {
 public:
  // `ca_bundle` is a PEM file. If it is empty, the system's CAs are used.
  HttpTransfers(std::string ca_bundle, std::chrono::milliseconds timeout, Pause pause);
  ~HttpTransfers();
  HttpTransfers(const HttpTransfers&) = delete;
  HttpTransfers& operator=(const HttpTransfers&) = delete;

  // Succeeds for any HTTP status. Fails with kUnavailable if the connection failed, and with kIo if
  // a retry would not help.
  Result<HttpResponse> send(const HttpRequest& request);

 private:
  const std::string ca_bundle_;
  const std::chrono::milliseconds timeout_;
  const Pause pause_;
  std::mutex mutex_;
  std::vector<void*> idle_;  // libcurl's easy handles
};

}  // namespace gantry::bucket

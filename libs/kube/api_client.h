// SPDX-License-Identifier: Apache-2.0
// An in-cluster client of the Kubernetes API: HTTPS with the service account's token and CA,
// timeouts, and retries after transient failures. Each attempt opens a new connection and rereads
// the CA, so that a rotation needs no restart.
//
// Blocking, so it must not be used on a shard. Belongs to one thread, which must have a name.
// Objects are requested by path and returned as text; pods.h and similar headers parse them.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <random>
#include <stop_token>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "kube/api_error.h"
#include "kube/retry.h"
#include "kube/service_account.h"
#include "kube/token_file.h"

namespace gantry::kube {

struct ApiRequest {
  std::string method = "GET";
  std::string path;            // with its query, escaped
  std::string body{};          // empty if there is no body
  std::string content_type{};  // of the body

  // Whether the request is idempotent.
  bool repeatable() const { return method != "POST"; }
};

struct ApiClientOptions {
  std::chrono::milliseconds connect_timeout{2000};
  std::chrono::milliseconds answer_timeout{5000};  // for the whole response
  std::size_t body_bytes_max = 4UL << 20;
  std::string user_agent = "gantry";
  RetryPolicy retry{};
  // The user and group to impersonate. If empty, the client acts as the service account.
  std::string as_user{}, as_group{};
};

// One attempt, for metrics. `code` is the HTTP status, or the failure's name.
struct Attempt {
  std::string_view method;
  std::string_view code;
  bool answered = false;  // the server has responded, with any status
};

class ApiClient {
 public:
  ApiClient(ServiceAccount account, ApiClientOptions options, const Clock& clock = system_clock());

  // Called after each attempt, on the caller's thread.
  void observe(std::function<void(const Attempt&)> observer) { observer_ = std::move(observer); }

  // Returns the body of the 2xx response. `stop` interrupts the pauses between attempts, but not an
  // attempt. If the server asks for a pause, all requests wait until it is over.
  ApiResult<std::string> call(const ApiRequest& request, const std::stop_token& stop = {});

  // Streams a long-running 2xx response to `take` in pieces, until it ends, `take` returns false,
  // or `stop` is requested. Fails if nothing arrives for `silence_max`. Does not retry.
  using Take = std::function<bool(std::string_view piece)>;
  ApiResult<void> stream(const ApiRequest& request, std::chrono::milliseconds silence_max,
                         const Take& take, const std::stop_token& stop);

 private:
  struct Answer {
    int status = 0;
    std::string body;
  };
  // How a response is received. Without `take`, it is buffered and must end within answer_timeout.
  struct Reception {
    const Take* take = nullptr;
    std::chrono::milliseconds silence_max;
    std::stop_token stop{};
  };
  ApiResult<Answer> attempt(const ApiRequest& request, const Reception& reception);
  ApiResult<Answer> attempt_with_fresh_token(const ApiRequest& request, const Reception& reception);
  ApiResult<Answer> exchange(const ApiRequest& request, const std::string& token,
                             const Reception& reception);
  bool pause(std::chrono::milliseconds delay, const std::stop_token& stop);
  std::chrono::milliseconds pause_left() const;

  const ServiceAccount account_;
  const ApiClientOptions options_;
  const Clock& clock_;
  TokenFile token_;
  std::function<void(const Attempt&)> observer_;
  std::minstd_rand random_{std::random_device{}()};
  std::int64_t left_alone_until_us_ = 0;  // steady clock
};

}  // namespace gantry::kube

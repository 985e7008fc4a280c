// SPDX-License-Identifier: Apache-2.0
// The retry policy for requests to the Kubernetes API.
#pragma once

#include <chrono>
#include <optional>
#include <stop_token>

#include "kube/api_error.h"

namespace gantry::kube {

struct RetryPolicy {
  int attempts_max = 4;                        // including the first
  std::chrono::milliseconds first_delay{100};  // doubled after each attempt
  std::chrono::milliseconds delay_max{5000};
  std::chrono::milliseconds retry_after_max{30000};  // caps the server's Retry-After
};

// Returns the exponential backoff after `failures` failures (1 or more). `random`, from 0 to 1,
// adds jitter within the upper half of the delay, so that clients do not retry together.
std::chrono::milliseconds backoff(const RetryPolicy& policy, int failures, double random);

// Returns the pause that the server has requested, or zero.
std::chrono::milliseconds requested_pause(const RetryPolicy& policy, const ApiError& error);

// Returns the pause before the next attempt, or nullopt if the error is final. `failures` attempts
// have failed, the last one with `error`. A request that is not repeatable is retried only if the
// server has certainly not executed it.
std::optional<std::chrono::milliseconds> delay_before_retry(const RetryPolicy& policy,
                                                            const ApiError& error, int failures,
                                                            bool repeatable, double random);

// Returns after `delay`, or as soon as a stop is requested.
void wait_or_stop(std::chrono::milliseconds delay, const std::stop_token& stop);

}  // namespace gantry::kube

// SPDX-License-Identifier: Apache-2.0
// The token of a service account. The kubelet replaces the file long before the token expires, so
// it is read again every minute, and at once when the API server no longer accepts the token.
// Belongs to one thread.
#pragma once

#include <cstdint>
#include <string>

#include "base/clock.h"
#include "base/result.h"

namespace gantry::kube {

class TokenFile {
 public:
  explicit TokenFile(std::string path, const Clock& clock = system_clock());

  // Returns the newest token. If the file cannot be read, returns the last known token, or fails if
  // there is none.
  Result<std::string> get();
  // Call it when the server has rejected the token. The next get() rereads the file.
  void distrust() { read_at_us_ = kNever; }

 private:
  static constexpr std::int64_t kNever = -1;

  Result<std::string> read() const;

  const std::string path_;
  const Clock& clock_;
  std::string token_;
  std::int64_t read_at_us_ = kNever;  // steady clock
};

}  // namespace gantry::kube

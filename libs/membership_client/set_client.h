// SPDX-License-Identifier: Apache-2.0
// Reads and changes the members of a broker set through its leader. Uses the HTTP API of one broker
// of the set, which is the leader or names the leader. Blocks; any thread.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "base/result.h"
#include "http/http_client.h"
#include "membership_client/set_state.h"

namespace gantry::membership_client {

// Returns the reason that a broker gives for rejecting a request.
std::string why_refused(const http::Response& answer);

class SetClient {
 public:
  // The broker responds to a change once it is committed, and waits at most ten seconds for that.
  static constexpr std::chrono::milliseconds kAnswerMax{12'000};

  explicit SetClient(std::string host_port) : host_port_(std::move(host_port)) {}
  const std::string& host_port() const { return host_port_; }

  // All methods fail with kUnavailable if there is no leader or a retry may succeed, kTimeout
  // without a response, and kConflict, kNotFound or kInvalidArgument if rejected. The message says
  // why.
  Result<SetState> state(std::chrono::milliseconds timeout = kAnswerMax) const;
  // Like state(), but returns that broker's own view. Works without a leader.
  Result<SetState> own_state(std::chrono::milliseconds timeout = kAnswerMax) const;
  Result<void> join(const std::string& uuid, const std::string& address) const;
  Result<void> promote(const std::string& uuid) const;
  Result<void> demote(const std::string& uuid) const;
  Result<void> remove(const std::string& uuid) const;
  // Returns once that member is the leader.
  Result<void> transfer_leadership(const std::string& uuid) const;
  // Succeeds if the set can run without that member for a while.
  Result<void> may_stop(const std::string& uuid) const;
  // Reports that the member, although drained, stays available for the next three seconds.
  Result<void> waits(const std::string& uuid) const;
  // Sets SetState::waiting, which users see when they list the members.
  Result<void> tell_waiting(const std::string& text) const;

 private:
  Result<std::string> ask(const std::string& method, const std::string& path,
                          const std::string& body = {},
                          std::chrono::milliseconds timeout = kAnswerMax) const;
  Result<void> change(const std::string& method, const std::string& path,
                      const std::string& body = {}) const;

  const std::string host_port_;
};

}  // namespace gantry::membership_client

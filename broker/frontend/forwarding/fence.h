// SPDX-License-Identifier: Apache-2.0
// Keeps a forwarded request from being served after its forwarder has abandoned it (ADR 0046). The
// first forwarder gives each request a fencing token, further hops leave the token unchanged, and
// the leader checks it just before it serves the request. Log shard only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/string_hash.h"
#include "base/types.h"
#include "protocol/command.h"

namespace gantry::broker {

// The header field that holds the fencing token, "TERM EPOCH FORWARDER". EPOCH is not a log epoch,
// but a counter that the forwarder increments whenever it abandons a request.
inline constexpr std::string_view kFencingToken = "gantryFence";

// Issues the fencing tokens that a broker attaches to the requests it forwards.
class FencingTokens {
 public:
  // `forwarder` identifies this broker, also across restarts. `now_ms` seeds the counter in the
  // tokens, so that the counter keeps growing after a restart.
  FencingTokens(std::string forwarder, std::int64_t now_ms);

  // Returns the newer of `known` and the term that the leader of broker set `set` last reported.
  // For this broker's own set, pass the current Raft term as `known`.
  Term term_of(std::string_view set, Term known) const;
  std::string token(Term term) const;
  // Call this after giving up on a forwarded request that might still be in flight. Later tokens
  // carry a higher counter; once the leader has seen one of them, it rejects the abandoned request.
  void abandon() { ++epoch_; }
  // Returns true if `response` says that the leader has rejected the token. The request may then be
  // repeated with a new token.
  bool learn_from(std::string_view set, const protocol::Command& response);

 private:
  const std::string forwarder_;
  std::int64_t epoch_;
  StringMap<Term> terms_;  // broker set name -> its latest known term
};

// Checks the fencing tokens of forwarded requests at the leader.
class Fence {
 public:
  // Checks the fencing token `text`, given the leader's current `term`. If the token is outdated,
  // the error holds the response to send to the forwarding broker.
  std::expected<void, protocol::Command> admit(std::string_view text, Term term);

 private:
  Term term_;
  StringMap<std::int64_t> epochs_;  // forwarder -> the highest epoch seen from it during term_
};

}  // namespace gantry::broker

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
  // `forwarder` identifies this broker, also across restarts. The first epoch derives from
  // `now_ms`.
  FencingTokens(std::string forwarder, std::int64_t now_ms);

  // The latest known term of `set`. For this broker's own set, `known` is Raft's term.
  Term term_of(std::string_view set, Term known) const;
  std::string token(Term term) const;
  // Call this after giving up on a forwarded request that may still be in flight. Once the leader
  // has seen a token with the new epoch, it rejects the abandoned request.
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
  // Fails with the response to send if the token `text` is outdated in `term`.
  std::expected<void, protocol::Command> admit(std::string_view text, Term term);

 private:
  Term term_;
  StringMap<std::int64_t> epochs_;  // forwarder -> the highest epoch seen from it during term_
};

}  // namespace gantry::broker

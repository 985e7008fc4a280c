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

// The header field with the token: "TERM EPOCH FORWARDER".
inline constexpr std::string_view kFencingToken = "gantryFence";

// The forwarder's side.
class FencingTokens {
 public:
  // `forwarder` stays the same across restarts, and the first epoch follows from `now_ms`.
  FencingTokens(std::string forwarder, std::int64_t now_ms);

  // The latest known term of `set`. For this broker's own set, `known` is Raft's term.
  Term term_of(std::string_view set, Term known) const;
  std::string token(Term term) const;
  // A request may still be in flight, although nobody waits for it. Later ones fence it off.
  void abandon() { ++epoch_; }
  // True: the leader has rejected the token. The request may be repeated with a new one.
  bool learn_from(std::string_view set, const protocol::Command& response);

 private:
  const std::string forwarder_;
  std::int64_t epoch_;
  StringMap<Term> terms_;  // by broker set
};

// The leader's side.
class Fence {
 public:
  // Fails with the response to send if the token `text` is outdated in `term`.
  std::expected<void, protocol::Command> admit(std::string_view text, Term term);

 private:
  Term term_;
  StringMap<std::int64_t> epochs_;  // the highest of each forwarder in term_
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Keeps a forwarded request from being served after its forwarder has abandoned it and moved on
// (ADR 0046). The first forwarder gives each request a fencing token, further hops pass that on
// unchanged, and the leader checks it just before it serves the request. Log shard only.
#pragma once

#include <cstdint>
#include <optional>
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

  // The term in which the leader of `set` is believed to be. `known`: from Raft, for the own set.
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
  // The response to a request whose token `text` is outdated in `term`; nullopt: serve it.
  std::expected<void, protocol::Command> admit(std::string_view text, Term term);

 private:
  Term term_;
  StringMap<std::int64_t> epochs_;  // the highest of each forwarder in term_
};

}  // namespace gantry::broker

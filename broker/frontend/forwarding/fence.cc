// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/forwarding/fence.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/decimal.h"
#include "remoting/exchange.h"

namespace gantry::broker {
namespace {

constexpr std::size_t kForwardersMax = 4096, kForwarderBytesMax = 64;
constexpr std::int64_t kEpochMax = INT64_MAX / 2;
constexpr std::int64_t kEpochsPerMs = 1000;

struct Token {
  Term term;
  std::int64_t epoch = 0;
  std::string_view forwarder;

  std::string text() const { return fmt::format("{} {} {}", term.v, epoch, forwarder); }
};

// Returns term 0 for a malformed fencing token. No leader has that term, so the token is rejected.
Token parse_token(std::string_view text) {
  Token token;
  if (!take_separated(text, token.term.v) || !take_separated(text, token.epoch)) return {};
  token.forwarder = text;
  return token.epoch <= kEpochMax && token.forwarder.size() <= kForwarderBytesMax ? token : Token();
}

}  // namespace

FencingTokens::FencingTokens(std::string forwarder, std::int64_t now_ms)
    : forwarder_(std::move(forwarder)), epoch_(now_ms * kEpochsPerMs) {}

Term FencingTokens::term_of(std::string_view set, Term known) const {
  const auto learned = terms_.find(set);
  return learned == terms_.end() ? known : std::max(known, learned->second);
}

std::string FencingTokens::token(Term term) const { return Token{term, epoch_, forwarder_}.text(); }

bool FencingTokens::learn_from(std::string_view set, const protocol::Command& response) {
  const auto text = response.find(kFencingToken);
  if (!text) return false;
  const Token expected = parse_token(*text);
  terms_.insert_or_assign(std::string(set), expected.term);
  // The leader rejects tokens with a lower epoch_ than it has seen from this broker. That can
  // happen after a restart, because epoch_ starts from the wall clock. Catch up.
  if (expected.epoch > epoch_) epoch_ = expected.epoch + 1;
  return true;
}

std::expected<void, protocol::Command> Fence::admit(std::string_view text, Term term) {
  // Admit requests without a fencing token. They come directly from a client, or from a broker
  // whose release predates these tokens.
  if (text.empty()) return {};
  if (std::exchange(term_, term) != term) epochs_.clear();
  const Token token = parse_token(text);
  std::int64_t highest = token.epoch;
  if (const auto known = epochs_.find(token.forwarder); known != epochs_.end()) {
    highest = known->second = std::max(known->second, token.epoch);
  } else if (epochs_.size() < kForwardersMax) {
    epochs_.emplace(token.forwarder, token.epoch);
  }
  if (token.term == term && token.epoch == highest) return {};
  return std::unexpected(
      remoting::response(protocol::ResponseCode::kServiceNotAvailable, Cause::kNoLeader,
                         "service not available now: the forwarded request is outdated")
          .with(std::string(kFencingToken), Token{term, highest, token.forwarder}.text()));
}

}  // namespace gantry::broker

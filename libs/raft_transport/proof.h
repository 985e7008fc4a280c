// SPDX-License-Identifier: Apache-2.0
// How a member proves that it belongs to its broker set: it knows the secret. Each proof covers the
// first hello of both sides, each with a nonce, and which side has dialled. It is therefore valid
// for one connection and one direction only. Pure, except for the random numbers.
//
// Without TLS (raftTlsMode), traffic is neither encrypted nor signed: an attacker who relays the
// connection of two members can read and change everything that follows the proof.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gantry::raft_transport {

enum class Side : std::uint8_t { kDialled, kListened };
inline Side other(Side side) { return side == Side::kDialled ? Side::kListened : Side::kDialled; }

class Secrets {
 public:
  static constexpr std::size_t kSecretBytesMin = 16;

  Secrets() = default;  // without secrets, no proof is sent or required
  // Parses one secret per line. The first is used for proofs, and all are accepted, so that a
  // secret can be rotated member by member. Fails with kInvalidArgument if there is none or one is
  // too short.
  static Result<Secrets> parse(std::string_view text);

  bool empty() const { return secrets_.empty(); }
  // Returns this member's proof. `side` is its own side; the hellos are given as digests.
  std::string prove(Side side, std::string_view own_hello, std::string_view their_hello) const;
  // Verifies the peer's proof. `side` is the peer's side.
  bool accepts(std::string_view proof, Side side, std::string_view own_hello,
               std::string_view their_hello) const;

 private:
  std::vector<std::string> secrets_;
};

std::string digest_of(std::string_view hello);
std::string make_nonce();

}  // namespace gantry::raft_transport

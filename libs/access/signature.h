// SPDX-License-Identifier: Apache-2.0
// Authentication of RocketMQ's clients: a request names a user, and carries a signature of its
// other fields and its body, keyed with the user's password. Pure functions.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "access/credentials.h"
#include "protocol/command.h"

namespace gantry::access {

// Header fields.
inline constexpr std::string_view kUser = "AccessKey";
inline constexpr std::string_view kSignature = "Signature";

// Must be the last change to the request before it is sent. Does nothing if `credentials` is empty.
void sign(protocol::Command& request, const Credentials& credentials);

// Returns a function that signs each request of a client. Empty if there are no credentials.
std::function<void(protocol::Command&)> signer(Credentials credentials);
std::function<void(protocol::Command&)> signer(LiveCredentials credentials);

bool is_signed_with(const protocol::CommandView& request, std::string_view password);
// Whether the request names that user, and is signed with one of the accepted passwords.
bool is_signed_by(const protocol::CommandView& request, const Credentials& credentials);

// The header `authorization` of a gRPC call. Only the header `x-mq-date-time` is signed.
struct CallSignature {
  std::string_view user;  // empty if the call names no user
  std::string_view hex;

  static CallSignature parse(std::string_view authorization);
  bool is_made_with(std::string_view password, std::string_view date) const;
};

}  // namespace gantry::access

// SPDX-License-Identifier: Apache-2.0
// Authenticates the console's requests (ADR 0025). There are no sessions: each request presents a
// token or a password, so any of several consoles can serve it. Any thread.
#pragma once

#include <cstdint>
#include <expected>
#include <mutex>
#include <optional>
#include <string>

#include "access/credentials.h"
#include "access/login_limit.h"
#include "cli/common/context.h"
#include "http/http_server.h"

namespace gantry::cli {

// The login method.
enum class Login : std::uint8_t {
  kNothing,  // nobody can log in
  kAddress,  // the printed address, which contains a token
  kToken,
  kUser,  // name and password of a user of the brokers
};

struct Viewer {
  bool is_logged_in = false;
  access::Credentials user{};  // if empty, the console's own user (if any)
};

class ConsoleLogins {
 public:
  // Brokers lock out an address after 100 wrong signatures in a minute, and the console may share
  // its address with the operator. Its own limit is therefore much lower, and counts all visitors.
  static constexpr std::uint32_t kWrongPasswordsMax = 20;

  ConsoleLogins(Login login, http::Tokens tokens) : login_(login), tokens_(std::move(tokens)) {}

  Login login() const { return login_; }

  // Verifies a password by asking the brokers through `context`.
  std::expected<Viewer, Failure> viewer_of(const http::Request& request, Context& context);

 private:
  Outcome check_password(const access::Credentials& user, Context& context);
  bool has_tries(const Context& context);
  void count_wrong_password(const Context& context);

  const Login login_;
  const http::Tokens tokens_;
  std::mutex mutex_;
  access::LoginLimit wrong_passwords_{kWrongPasswordsMax};  // guarded by mutex_
};

}  // namespace gantry::cli

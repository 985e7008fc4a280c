// SPDX-License-Identifier: Apache-2.0
// One HTTP request at a time, for tools. Blocks; any thread.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/result.h"
#include "http/http_server.h"

namespace gantry::http {

struct ClientSecurity {
  std::string token{};                // for requests that change something; empty: none
  std::optional<tls::Trust> trust{};  // nullopt: no TLS
};

struct ClientRequest {
  std::string method = "GET";
  std::string host_port;  // "10.0.0.1:5557"
  std::string path;       // with its query
  std::string body{};     // JSON; empty: none
  std::chrono::milliseconds timeout{5000};
  std::optional<ClientSecurity> security{};  // nullopt: that of the process, see below
};

// Follows redirections. Errors: kUnavailable: no connection, e.g. because nobody listens there;
// kTimeout: no connection or no complete answer in time, or the connection was lost;
// kInvalidArgument: not an address.
Result<Response> send(const ClientRequest& request);

// These hold for every send() of the process. Call them before other threads send anything.
// Requests that change something show the first of these tokens.
void show_token(Tokens tokens);
std::string shown_token();  // empty: none
// Requests use HTTPS, except those to 127.0.0.1, which never leave the machine or the pod.
void use_tls(tls::Trust trust);

}  // namespace gantry::http

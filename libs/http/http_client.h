// SPDX-License-Identifier: Apache-2.0
// A blocking HTTP client for tools, which sends one request at a time. Thread-safe.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/result.h"
#include "http/http_server.h"

namespace gantry::http {

struct ClientSecurity {
  std::string token{};                // sent with requests that change state; may be empty
  std::optional<tls::Trust> trust{};  // nullopt disables TLS
};

struct ClientRequest {
  std::string method = "GET";
  std::string host_port;  // "10.0.0.1:5557"
  std::string path;       // with its query
  std::string body{};     // JSON; empty if there is no body
  std::chrono::milliseconds timeout{5000};
  std::optional<ClientSecurity> security{};  // defaults to the process-wide settings below
};

// Follows redirects. Fails with kUnavailable if it cannot connect, for example if nothing listens.
// Fails with kTimeout if connecting or the response takes too long, or if the connection is lost.
// Fails with kInvalidArgument for an invalid address.
Result<Response> send(const ClientRequest& request);

// These settings apply to every send() in the process. Set them before other threads send anything.
// Requests that change state present the first of these tokens.
void show_token(Tokens tokens);
std::string shown_token();  // empty if there is none
// Requests use HTTPS, except those to 127.0.0.1, which never leave the machine or the pod.
void use_tls(tls::Trust trust);

}  // namespace gantry::http

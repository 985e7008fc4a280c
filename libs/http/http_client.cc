// SPDX-License-Identifier: Apache-2.0
#include "http/http_client.h"

#include <httplib.h>

#include <optional>
#include <utility>

#include "http/token.h"
#include "url/url.h"

namespace gantry::http {
namespace {

constexpr int kRedirectsMax = 4;

struct Security {
  Tokens tokens;
  std::optional<tls::Trust> trust;
};

Security& security() {
  static Security of_the_process;
  return of_the_process;
}

// The client chooses the scheme, even after a redirect, so no server can downgrade it from TLS.
std::string origin_of(const std::string& host_port, const ClientSecurity& own) {
  const bool encrypted = own.trust && !host_port.starts_with("127.0.0.1:");
  return (encrypted ? "https://" : "http://") + host_port;
}

Result<httplib::Result> perform(const ClientRequest& request, const ClientSecurity& own,
                                const std::string& origin, const std::string& target) {
  httplib::Client client(origin);
  if (!client.is_valid()) {
    return make_error(ErrorCode::kInvalidArgument, "'" + origin + "' is not an HTTP address");
  }
  if (SSL_CTX* const context = client.ssl_context()) {
    // OpenSSL checks the certificate in the handshake, instead of httplib after it.
    client.enable_server_certificate_verification(false);
    GANTRY_TRY(tls::require_trust(*context, *own.trust));
  }
  client.set_connection_timeout(request.timeout);
  client.set_read_timeout(request.timeout);
  client.set_write_timeout(request.timeout);
  httplib::Request out;
  out.method = request.method;
  out.path = target;
  out.body = request.body;
  if (!request.body.empty()) out.set_header("Content-Type", "application/json");
  if (request.method != "GET" && !own.token.empty()) {
    out.set_header("Authorization", "Bearer " + own.token);
  }
  return client.send(out);
}

}  // namespace

void show_token(Tokens tokens) { security().tokens = std::move(tokens); }
std::string shown_token() {
  return security().tokens.empty() ? std::string() : security().tokens.get().front();
}
void use_tls(tls::Trust trust) { security().trust = std::move(trust); }

// Handles redirects itself, because httplib follows one to another host only for GET.
Result<Response> send(const ClientRequest& request) {
  const ClientSecurity own =
      request.security.value_or(ClientSecurity{shown_token(), security().trust});
  std::string host_port = request.host_port;
  std::string target = request.path;
  for (int redirects = 0; redirects <= kRedirectsMax; ++redirects) {
    const std::string origin = origin_of(host_port, own);
    const auto answer = GANTRY_TRY(perform(request, own, origin, target));
    if (!answer) {
      return make_error(answer.error() == httplib::Error::Connection ? ErrorCode::kUnavailable
                                                                     : ErrorCode::kTimeout,
                        origin + " is unreachable: " + httplib::to_string(answer.error()));
    }
    const httplib::Response& response = answer.value();
    const std::string location = response.get_header_value("Location");
    if (response.status / 100 != 3 || location.empty()) {
      return Response{response.status, response.get_header_value("Content-Type"), response.body,
                      location};
    }
    const auto next = url::parse(location);
    if (!next)
      return make_error(ErrorCode::kInvalidArgument, origin + " redirects to '" + location + "'");
    host_port = next->host_port();
    target = next->query.empty() ? next->path : next->path + '?' + next->query;
  }
  return make_error(ErrorCode::kUnavailable, request.host_port + " redirects in a loop");
}

}  // namespace gantry::http

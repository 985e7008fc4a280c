// SPDX-License-Identifier: Apache-2.0
#include "bucket/credentials.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <nlohmann/json.hpp>

#include "base/ascii.h"
#include "bucket/s3_hosts.h"
#include "bucket/s3_replies.h"
#include "bucket/s3_text.h"
#include "json/parse.h"
#include "secrets/secret_text.h"
#include "url/url.h"

namespace gantry::bucket {
namespace {

using Read = CredentialSource::Read;

// A value, or the file that holds it.
struct Secret {
  std::string value, file;

  Secret(const Variables& variables, const std::string& name)
      : value(first_variable(variables, {name.c_str()})),
        file(first_variable(variables, {(name + "_FILE").c_str()})) {}
  bool is_set() const { return !value.empty() || !file.empty(); }
  Result<std::string> read() const {
    if (file.empty()) return value;
    const auto lines = secrets::read_lines(file);
    if (!lines) return make_error(ErrorCode::kIo, lines.error().message);
    return lines->front();
  }
};

Read keys_from(const Secret& key_id, const Secret& secret, const Secret& token) {
  return [=](HttpTransfers& /*http*/) -> Result<Credentials> {
    const Result<std::string> parts[] = {key_id.read(), secret.read(), token.read()};
    for (const auto& part : parts) GANTRY_TRY(part);
    return Credentials{
        .key_id = *parts[0],
        .secret = *parts[1],
        .token = *parts[2],
        .is_fixed = key_id.file.empty() && secret.file.empty() && token.file.empty()};
  };
}

Result<std::string> ask_service(HttpTransfers& http, const HttpRequest& request) {
  auto response = GANTRY_TRY(http.send(request));
  if (response.status == 200) return std::move(response.body);
  const std::string code = xml_text(response.body, "Code");
  // STS also calls a token invalid if it cannot reach the issuer. An expired token is reread.
  const bool is_transient = is_transient_reply(response.status, code) ||
                            code == "IDPCommunicationError" || code == "InvalidIdentityToken" ||
                            code.starts_with("ExpiredToken");
  return make_error(is_transient ? ErrorCode::kUnavailable : ErrorCode::kIo,
                    fmt::format("{} gives no credentials: {} {} {}", request.url, response.status,
                                code, xml_text(response.body, "Message")));
}

// `field` looks up a field of the service's response.
Result<Credentials> temporary(const std::string& url, const char* token_name, const auto& field) {
  std::tm expiry{};
  const bool has_expiry =
      strptime(field("Expiration").c_str(), "%Y-%m-%dT%H:%M:%S", &expiry) != nullptr;
  Credentials made{field("AccessKeyId"), field("SecretAccessKey"), field(token_name),
                   timegm(&expiry)};
  if (has_expiry && !made.key_id.empty() && !made.secret.empty() && !made.token.empty())
    return made;
  return make_error(ErrorCode::kUnavailable,
                    url + " has responded without keys, their token or their expiry time");
}

Read web_identity(const std::string& url, const std::string& role, const std::string& session,
                  const Secret& token) {
  return [=](HttpTransfers& http) -> Result<Credentials> {
    const auto identity = GANTRY_TRY(token.read());
    const std::string form = fmt::format(
        "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}"
        "&WebIdentityToken={}",
        url::encoded(role), url::encoded(session), url::encoded(identity));
    const auto xml = GANTRY_TRY(ask_service(
        http, {"POST", url + '/', {{"content-type", "application/x-www-form-urlencoded"}}, form}));
    return temporary(url, "SessionToken", [&](const char* name) { return xml_text(xml, name); });
  };
}

Read pod_identity(const std::string& url, const Secret& token) {
  return [=](HttpTransfers& http) -> Result<Credentials> {
    const auto authorization = GANTRY_TRY(token.read());
    const auto text =
        GANTRY_TRY(ask_service(http, {"GET", url, {{"authorization", authorization}}}));
    const nlohmann::json body = parse_json(text);
    return temporary(url, "Token", [&](const char* name) {
      const auto found = body.find(name);
      return found != body.end() && found->is_string() ? found->get<std::string>() : std::string();
    });
  };
}

// As in AWS's SDKs, the token travels unencrypted only to an agent on the same node.
bool is_safe_for_token(std::string_view text) {
  constexpr auto kAgents = std::to_array<std::string_view>(
      {"127.0.0.1", "localhost", "[::1]", "169.254.170.2", "169.254.170.23", "[fd00:ec2::23]"});
  const auto parsed = url::parse(text);
  return parsed && (parsed->scheme == "https" || std::ranges::contains(kAgents, parsed->host));
}

}  // namespace

std::string first_variable(const Variables& variables, std::initializer_list<const char*> names) {
  for (const char* const name : names) {
    const std::string value = variables ? variables(name).value_or("") : "";
    if (const std::string_view text = trim(value); !text.empty()) return std::string(text);
  }
  return {};
}

Result<std::string> endpoint_of(const Variables& variables, const char* name,
                                const std::string& otherwise) {
  if (first_variable(variables, {name}).empty()) name = "AWS_ENDPOINT_URL";
  const std::string url = first_variable(variables, {name});
  if (url.empty()) return otherwise;
  if (const auto parsed = url::parse(url); parsed && parsed->is_origin()) return parsed->origin();
  return make_error(
      ErrorCode::kInvalidArgument,
      fmt::format("{} is '{}'; expected https://HOST[:PORT] or http://HOST[:PORT]", name, url));
}

Result<Read> CredentialSource::choose(const Variables& variables, const std::string& region) {
  const Secret key_id(variables, "AWS_ACCESS_KEY_ID"), secret(variables, "AWS_SECRET_ACCESS_KEY");
  if (key_id.is_set() && secret.is_set()) {
    return keys_from(key_id, secret, {variables, "AWS_SESSION_TOKEN"});
  }
  const Secret identity(variables, "AWS_WEB_IDENTITY_TOKEN");
  if (const std::string role = first_variable(variables, {"AWS_ROLE_ARN"});
      !role.empty() && identity.is_set()) {
    const auto url =
        GANTRY_TRY(endpoint_of(variables, "AWS_ENDPOINT_URL_STS", aws_endpoint("sts", region)));
    const std::string session = first_variable(variables, {"AWS_ROLE_SESSION_NAME"});
    return web_identity(url, role, session.empty() ? "gantry" : session, identity);
  }
  const std::string agent = first_variable(variables, {"AWS_CONTAINER_CREDENTIALS_FULL_URI"});
  if (is_safe_for_token(agent)) {
    return pod_identity(agent, {variables, "AWS_CONTAINER_AUTHORIZATION_TOKEN"});
  }
  return make_error(ErrorCode::kInvalidArgument,
                    agent.empty() ? "a bucket needs the variables AWS_ACCESS_KEY_ID and "
                                    "AWS_SECRET_ACCESS_KEY, a web identity or a pod identity"
                                  : "AWS_CONTAINER_CREDENTIALS_FULL_URI must use https://, unless "
                                    "it names a loopback address or the pod identity agent");
}

Result<Credentials> CredentialSource::get(HttpTransfers& http) {
  const std::scoped_lock lock(mutex_);
  const std::int64_t now_s = std::time(nullptr);
  if (now_s < renew_at_s_) return current_;
  auto fresh = read_(http);
  if (fresh && std::ranges::any_of(fresh->key_id + fresh->token,
                                   [](char c) { return c < ' ' || c > '~'; })) {
    fresh = make_error(ErrorCode::kIo, "the access key id or session token is not printable text");
  }
  if (fresh) current_ = *fresh;
  if (!fresh && now_s >= current_.expires_s) return fresh;
  renew_at_s_ = current_.expires_s > now_s ? now_s + (current_.expires_s - now_s) / 2 : 0;
  return current_;
}

void CredentialSource::invalidate() {
  const std::scoped_lock lock(mutex_);
  renew_at_s_ = 0;
}

}  // namespace gantry::bucket

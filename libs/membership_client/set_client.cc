// SPDX-License-Identifier: Apache-2.0
#include "membership_client/set_client.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "http/http_client.h"
#include "json/fields.h"
#include "json/parse.h"

namespace gantry::membership_client {
namespace {

using Json = nlohmann::json;

ErrorCode code_of(int status) {
  switch (status) {
    case 400:
      return ErrorCode::kInvalidArgument;
    case 404:
      return ErrorCode::kNotFound;
    case 409:
      return ErrorCode::kConflict;
    default:
      return ErrorCode::kUnavailable;
  }
}

}  // namespace

std::string why_refused(const http::Response& answer) {
  const std::string why = text_at(parse_json(answer.body), "/error");
  return why.empty() ? "the broker responded with HTTP status " + std::to_string(answer.status)
                     : why;
}

Result<std::string> SetClient::ask(const std::string& method, const std::string& path,
                                   const std::string& body,
                                   std::chrono::milliseconds timeout) const {
  const auto answer = GANTRY_TRY(http::send(
      {.method = method, .host_port = host_port_, .path = path, .body = body, .timeout = timeout}));
  if (answer.status == 200) return answer.body;
  return make_error(code_of(answer.status), why_refused(answer));
}

Result<void> SetClient::change(const std::string& method, const std::string& path,
                               const std::string& body) const {
  GANTRY_TRY(ask(method, path, body));
  return {};
}

Result<SetState> SetClient::state(std::chrono::milliseconds timeout) const {
  const auto answer = GANTRY_TRY(ask("GET", "/v1/members?leader", {}, timeout));
  return parse_set(answer);
}

Result<SetState> SetClient::own_state(std::chrono::milliseconds timeout) const {
  const auto answer = GANTRY_TRY(ask("GET", "/v1/members", {}, timeout));
  return parse_set(answer);
}

Result<void> SetClient::join(const std::string& uuid, const std::string& address) const {
  Json body{{"address", address}};
  if (!uuid.empty()) body["uuid"] = uuid;
  return change("PUT", "/v1/members", body.dump());
}

Result<void> SetClient::promote(const std::string& uuid) const {
  return change("POST", "/v1/members/" + uuid + "/promote");
}

Result<void> SetClient::demote(const std::string& uuid) const {
  return change("POST", "/v1/members/" + uuid + "/demote");
}

Result<void> SetClient::remove(const std::string& uuid) const {
  return change("DELETE", "/v1/members/" + uuid);
}

Result<void> SetClient::transfer_leadership(const std::string& uuid) const {
  return change("POST", "/v1/raft/transfer?target=" + uuid);
}

Result<void> SetClient::may_stop(const std::string& uuid) const {
  return change("POST", "/v1/members/" + uuid + "/stop");
}

Result<void> SetClient::waits(const std::string& uuid) const {
  return change("POST", "/v1/members/" + uuid + "/wait");
}

Result<void> SetClient::tell_waiting(const std::string& text) const {
  // The text may quote a server's response, so invalid UTF-8 is replaced.
  const Json body{{"text", text}};
  return change("PUT", "/v1/members/waiting",
                body.dump(-1, ' ', false, Json::error_handler_t::replace));
}

}  // namespace gantry::membership_client

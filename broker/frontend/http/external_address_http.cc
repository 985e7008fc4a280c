// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/external_address_http.h"

#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "broker/common/json_text.h"
#include "broker/control/admin/config_admin.h"
#include "broker/frontend/http/answers.h"
#include "json/parse.h"

namespace gantry::broker {
namespace {

using Json = nlohmann::json;

http::Response shown(const HandlerContext& context) {
  return {.body = json_text({{"address", context.config.leader_external_address}})};
}

}  // namespace

ExternalAddressHttp::ExternalAddressHttp(runtime::Shard& shard, http::HttpServer& server)
    : shard_(shard) {
  server.get("/v1/external-address", [this](const http::Request&) { return ask(shown); });
  server.put("/v1/external-address", [this](const http::Request& request) { return put(request); });
}

http::Response ExternalAddressHttp::put(const http::Request& request) {
  const Json json = parse_json(request.body);
  if (!json.is_object() || json.size() != 1 || !json.contains("address") ||
      !json["address"].is_string()) {
    return http_error(400, Cause::kMalformedRequest, R"(body: expected {"address": "host:port"})");
  }
  return ask([address = json["address"].get<std::string>()](HandlerContext& context) {
    const auto changed = set_external_address(context, address);
    return changed ? shown(context)
                   : http_error(400, Cause::kMalformedRequest, changed.error().message);
  });
}

http::Response ExternalAddressHttp::ask(std::function<http::Response(HandlerContext&)> question) {
  auto answer = std::make_shared<std::optional<http::Response>>();
  const bool ran = shard_.call(
      [this, answer, question = std::move(question)] {
        if (context_ != nullptr) *answer = question(*context_);
      },
      kShardTimeout);
  if (!ran || !*answer) return not_serving();
  return std::move(**answer);
}

}  // namespace gantry::broker

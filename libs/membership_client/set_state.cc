// SPDX-License-Identifier: Apache-2.0
#include "membership_client/set_state.h"

#include <nlohmann/json.hpp>

namespace gantry::membership_client {
namespace {

using Json = nlohmann::json;

// A member that lags more is still catching up. This is below the limit for promoting a learner.
constexpr std::int64_t kLagMax = 8 << 20;

SetMember parse_member(const Json& json) {
  SetMember member{.uuid = json.at("uuid"),
                   .number = json.value("number", std::int64_t{0}),
                   .address = json.at("address"),
                   .http_address = json.value("httpAddress", ""),
                   .voter = json.at("voter"),
                   .leader = json.at("leader"),
                   .self = json.at("self"),
                   .connected = json.at("connected")};
  const auto progress = json.find("progress");
  if (progress == json.end()) {
    member.follows = member.leader;
    member.answers = member.connected;
    return member;
  }
  member.lag_bytes = progress->at("lagBytes");
  member.written = progress->value("written", std::int64_t{0});
  member.snapshot_received = progress->value("snapshotReceived", std::int64_t{0});
  member.state = progress->at("state");
  member.answers = progress->at("answers");
  member.follows = member.answers && !progress->at("recovering").get<bool>() &&
                   member.state == "replicate" && *member.lag_bytes <= kLagMax;
  return member;
}

}  // namespace

Result<SetState> parse_set(std::string_view body) {
  try {
    const Json json = Json::parse(body);
    SetState set{.broker_name = json.value("brokerName", ""),
                 .self = json.at("self"),
                 .leader = json.value("leader", ""),
                 .term = json.value("term", std::int64_t{0}),
                 .waiting = json.value("waiting", ""),
                 .is_standby = json.value("standby", false)};
    for (const Json& member : json.at("members")) set.members.push_back(parse_member(member));
    for (const Json& candidate : json.at("candidates")) {
      set.candidates.push_back({candidate.at("uuid"), candidate.at("address")});
    }
    return set;
  } catch (const Json::exception& error) {
    return make_error(ErrorCode::kCorrupt,
                      std::string("the response to /v1/members is invalid: ") + error.what());
  }
}

}  // namespace gantry::membership_client

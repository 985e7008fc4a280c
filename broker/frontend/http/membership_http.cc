// SPDX-License-Identifier: Apache-2.0
#include "broker/frontend/http/membership_http.h"

#include <algorithm>
#include <future>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/clock.h"
#include "broker/control/replication/feature_level.h"
#include "broker/control/replication/raft_status.h"
#include "broker/frontend/http/answers.h"
#include "errors/cause.h"
#include "json/parse.h"

namespace gantry::broker {
namespace {

using Json = nlohmann::json;
using std::chrono::milliseconds;

constexpr milliseconds kCommitTimeout{10000};
constexpr milliseconds kTransferTimeout{5000};
constexpr std::int64_t kWaitingLastsUs = 30'000'000;
constexpr std::size_t kWaitingMax = 1000;

http::Response refused(const Error& why) {
  switch (why.code) {
    case ErrorCode::kInvalidArgument:
      return http_error(400, Cause::kBadValue, why.message);
    case ErrorCode::kNotFound:
      return http_error(404, Cause::kNoBroker, why.message);
    case ErrorCode::kConflict:
      return http_error(409, Cause::kChangeRefused, why.message);
    default:
      return http_error(503, Cause::kChangePending, why.message);
  }
}

std::string query_value(const http::Request& request, const std::string& name) {
  const auto found = request.query.find(name);
  return found == request.query.end() ? std::string() : found->second;
}

// Returns the request's path and query string, for use in a redirect.
std::string target_of(const http::Request& request) {
  std::string target = request.path;
  char separator = '?';
  for (const auto& [name, value] : request.query) {
    target += std::exchange(separator, '&') + name + "=" + value;
  }
  return target;
}

// Redirects to the leader, or responds with 503 if no leader is connected.
http::Response to_leader(const std::string& leader, const http::Request& request) {
  if (leader.empty())
    return http_error(503, Cause::kNoLeader, "the broker set has no leader at the moment");
  http::Response response =
      http_error(307, Cause::kNoLeader, "the leader of the broker set is at " + leader);
  response.location = "http://" + leader + target_of(request);
  return response;
}

struct JoinBody {
  std::string uuid, address;
};

Result<JoinBody> parse_join(const std::string& body) {
  const Json json = parse_json(body);
  if (!json.is_object()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "body: expected a JSON object such as {\"address\": \"host:10912\"}");
  }
  JoinBody join;
  for (const auto& [key, value] : json.items()) {
    if (!value.is_string()) {
      return make_error(ErrorCode::kInvalidArgument, "body: '" + key + "' is not a string");
    }
    if (key == "uuid") {
      join.uuid = value;
    } else if (key == "address") {
      join.address = value;
    } else {
      return make_error(ErrorCode::kInvalidArgument,
                        "body: '" + key + "' is not known; expected uuid and address");
    }
  }
  return join;
}

Result<MembershipManager::Recovery> parse_recovery(const std::string& body) {
  const auto bad = [](std::string why) {
    return make_error(ErrorCode::kInvalidArgument, "body: " + std::move(why));
  };
  const Json json = parse_json(body);
  if (!json.is_object()) return bad("expected a JSON object");
  MembershipManager::Recovery recovery;
  bool accepted = false;
  for (const auto& [key, value] : json.items()) {
    if (key == "acceptLoss") {
      accepted = value.is_boolean() && value.get<bool>();
      continue;
    }
    if (key != "survivors" && key != "givenUp") {
      return bad("'" + key + "' is not known; expected acceptLoss, survivors and givenUp");
    }
    const auto is_text = [](const Json& entry) { return entry.is_string(); };
    if (!value.is_array() || !std::ranges::all_of(value, is_text)) {
      return bad("'" + key + "' is not a list of uuids");
    }
    (key == "survivors" ? recovery.survivors : recovery.given_up) =
        value.get<std::vector<std::string>>();
  }
  if (!accepted)
    return bad("acceptLoss must be true: data that only the other members held is lost");
  return recovery;
}

}  // namespace

MembershipHttp::MembershipHttp(runtime::Shard& shard, http::HttpServer& server) : shard_(shard) {
  mount_members(server);
  mount_raft(server);
  mount_maintenance(server);
}

void MembershipHttp::mount_members(http::HttpServer& server) {
  server.get("/v1/members", [this](const http::Request& request) {
    const auto members = [this](ReplicationSources& s) { return this->members(s); };
    return request.has_query("leader") ? ask_leader(request, members) : ask(members);
  });
  server.put("/v1/members/waiting",
             [this](const http::Request& request) { return note_waiting(request); });
  server.put("/v1/members", [this](const http::Request& request) {
    const auto join = parse_join(request.body);
    if (!join) return http_error(400, Cause::kMalformedRequest, join.error().message);
    return change(request, [join = *join](ReplicationSources& s, MembershipManager::Done done) {
      s.members.join(join.uuid, join.address, std::move(done));
    });
  });
  // Builds the handler for a request about the member whose uuid is in the URL path.
  const auto of_member = [this](auto request_of) {
    return [this, request_of](const http::Request& request) {
      return change(request, [request_of, uuid = request.params.at("uuid")](
                                 ReplicationSources& s, MembershipManager::Done done) {
        if constexpr (std::is_invocable_v<decltype(request_of), MembershipManager&,
                                          raft::MemberId>) {
          done((s.members.*request_of)(uuid));
        } else {
          (s.members.*request_of)(uuid, std::move(done));
        }
      });
    };
  };
  server.post("/v1/members/{uuid}/promote", of_member(&MembershipManager::promote));
  server.post("/v1/members/{uuid}/demote", of_member(&MembershipManager::demote));
  server.post("/v1/members/{uuid}/stop", of_member(&MembershipManager::may_stop));
  server.post("/v1/members/{uuid}/wait", of_member(&MembershipManager::waits));
  server.del("/v1/members/{uuid}", of_member(&MembershipManager::remove));
}

std::string MembershipHttp::members(ReplicationSources& sources) const {
  const bool fresh = system_clock().steady_us() - waiting_since_us_ < kWaitingLastsUs;
  return members_json(sources.context, sources.peers, fresh ? waiting_ : std::string());
}

// Stores a text that says why an automated membership change is delayed. The text expires, so the
// caller must send it again for as long as the delay lasts.
http::Response MembershipHttp::note_waiting(const http::Request& request) {
  const Json json = parse_json(request.body);
  if (!json.is_object() || json.size() != 1 || !json.contains("text") ||
      !json["text"].is_string() ||
      json["text"].get_ref<const std::string&>().size() > kWaitingMax) {
    return http_error(400, Cause::kMalformedRequest,
                      "body: expected {\"text\": …} with at most " + std::to_string(kWaitingMax) +
                          " bytes of text");
  }
  return ask([this, text = json["text"].get<std::string>()](ReplicationSources& sources) {
    waiting_ = text;
    waiting_since_us_ = system_clock().steady_us();
    return members(sources);
  });
}

void MembershipHttp::mount_raft(http::HttpServer& server) {
  server.get("/v1/raft", [this](const http::Request&) {
    return ask([](ReplicationSources& s) { return raft_json(s.context, s.peers); });
  });
  server.post("/v1/raft/transfer",
              [this](const http::Request& request) { return transfer(request); });
  server.post("/v1/raft/finalize",
              [this](const http::Request& request) { return finalize(request, false); });
  server.post("/v1/raft/finalize/check",
              [this](const http::Request& request) { return finalize(request, true); });
  server.post("/v1/raft/recover",
              [this](const http::Request& request) { return recover(request); });
  server.get("/v1/probes/pre_restart", [this](const http::Request&) {
    return ask([](ReplicationSources& s) { return pre_restart_json(s.context); });
  });
  server.get("/v1/probes/post_restart", [this](const http::Request&) {
    return ask(
        [](ReplicationSources& s) { return post_restart_json(s.context, s.peers, s.maintenance); });
  });
}

void MembershipHttp::mount_maintenance(http::HttpServer& server) {
  const auto state = [](ReplicationSources& s) {
    return maintenance_json(s.context, s.maintenance);
  };
  server.get("/v1/maintenance", [this, state](const http::Request&) { return ask(state); });
  server.put("/v1/maintenance", [this, state](const http::Request&) {
    return ask([state](ReplicationSources& s) {
      s.maintenance.begin();
      return state(s);
    });
  });
  server.del("/v1/maintenance", [this, state](const http::Request&) {
    return ask([state](ReplicationSources& s) {
      s.maintenance.end();
      return state(s);
    });
  });
}

http::Response MembershipHttp::ask(std::function<std::string(ReplicationSources&)> question) {
  auto body = std::make_shared<std::optional<std::string>>();
  const bool ran = shard_.call(
      [this, body, question = std::move(question)] {
        if (sources_) *body = question(*sources_);
      },
      kShardTimeout);
  if (!ran || !*body) return not_serving();
  return {200, "application/json", std::move(**body), {}};
}

http::Response MembershipHttp::ask_leader(
    const http::Request& request, std::function<std::string(ReplicationSources&)> question) {
  // Receives the leader's HTTP address, or stays nullopt if this member is the leader.
  auto leader = std::make_shared<std::optional<std::string>>();
  const bool ran = shard_.call(
      [this, leader] {
        if (sources_ && !sources_->context.storage.leading()) {
          *leader = sources_->peers.leader_http_address();
        }
      },
      kShardTimeout);
  if (!ran) return not_serving();
  return *leader ? to_leader(**leader, request) : ask(std::move(question));
}

http::Response MembershipHttp::change(const http::Request& request, Change change) {
  struct Outcome {
    std::promise<Result<void>> result;
    std::string leader;  // the leader's HTTP address; empty if unknown
    bool serving = false, redirect = false;
  };
  auto outcome = std::make_shared<Outcome>();
  auto result = outcome->result.get_future();
  const bool ran = shard_.call(
      [this, outcome, change = std::move(change)] {
        outcome->serving = sources_.has_value();
        if (!outcome->serving) return;
        outcome->redirect = !sources_->context.storage.leading();
        outcome->leader = sources_->peers.leader_http_address();
        if (outcome->redirect) return;
        change(*sources_,
               [outcome](Result<void> done) { outcome->result.set_value(std::move(done)); });
      },
      kShardTimeout);
  if (!ran || !outcome->serving) return not_serving();
  if (outcome->redirect) return to_leader(outcome->leader, request);
  if (result.wait_for(kCommitTimeout) != std::future_status::ready) {
    return http_error(504, Cause::kChangePending,
                      "the change is not committed yet; retry, it is applied only once");
  }
  if (const Result<void> done = result.get(); !done) {
    return refused(done.error());
  }
  return ask([this](ReplicationSources& s) { return members(s); });
}

http::Response MembershipHttp::finalize(const http::Request& request, bool only_checks) {
  http::Response changed =
      change(request, [only_checks](ReplicationSources& s, MembershipManager::Done done) {
        if (only_checks) return done(s.feature_level.check_finalization());
        s.feature_level.finalize(std::move(done));
      });
  if (changed.status != 200) return changed;
  return ask([](ReplicationSources& s) { return raft_json(s.context, s.peers); });
}

http::Response MembershipHttp::transfer(const http::Request& request) {
  struct Outcome {
    std::promise<Result<raft::MemberId>> leader;
    std::string leader_http;
    bool serving = false, leading = false;
  };
  auto outcome = std::make_shared<Outcome>();
  auto leader = outcome->leader.get_future();
  const std::string target = query_value(request, "target");
  const bool ran = shard_.call(
      [this, outcome, target] {
        outcome->serving = sources_.has_value();
        if (!outcome->serving) return;
        outcome->leading = sources_->context.storage.leading();
        outcome->leader_http = sources_->peers.leader_http_address();
        if (!outcome->leading) return;
        sources_->members.transfer_leadership(target, [outcome](Result<raft::MemberId> next) {
          outcome->leader.set_value(std::move(next));
        });
      },
      kShardTimeout);
  if (!ran || !outcome->serving) return not_serving();
  if (!outcome->leading) return to_leader(outcome->leader_http, request);
  if (leader.wait_for(kTransferTimeout) != std::future_status::ready) return not_serving();
  const Result<raft::MemberId> next = leader.get();
  if (!next) return refused(next.error());
  if (!target.empty() && *next != target) {
    return http_error(
        503, Cause::kChangePending,
        "the leadership transfer to the target timed out, member " + *next + " leads");
  }
  return {200, "application/json", Json{{"leader", *next}}.dump(), {}};
}

http::Response MembershipHttp::recover(const http::Request& request) {
  const auto recovery = parse_recovery(request.body);
  if (!recovery) return http_error(400, Cause::kMalformedRequest, recovery.error().message);
  auto outcome = std::make_shared<std::optional<Result<void>>>();
  const bool ran = shard_.call(
      [this, outcome, recovery = *recovery] {
        if (sources_) *outcome = sources_->members.recover(recovery);
      },
      kShardTimeout);
  if (!ran || !*outcome) return not_serving();
  const Result<void>& done = **outcome;
  if (!done) return refused(done.error());
  return ask([](ReplicationSources& s) { return raft_json(s.context, s.peers); });
}

}  // namespace gantry::broker

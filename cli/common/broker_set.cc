// SPDX-License-Identifier: Apache-2.0
#include "cli/common/broker_set.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <chrono>
#include <set>

#include "cli/common/wait.h"
#include "client/broker.h"
#include "http/http_client.h"
#include "membership_client/set_client.h"
#include "protocol/member_headers.h"

namespace gantry::cli {
namespace {

constexpr std::chrono::milliseconds kAskAgain{100};
constexpr std::chrono::milliseconds kReachedWithin{1000};

}  // namespace

std::expected<BrokerSet, Failure> BrokerSet::find(Context& context, const std::string& name) {
  const auto found = GANTRY_TRY(look_up(context, name, 1));
  return of(context, found.front().node, found.front().http_address);
}

// In another network, the HTTP address may belong to a different host. A broker does not forward
// requests for an ordinary user.
BrokerSet BrokerSet::of(Context& context, const BrokerNode& node, std::string http_address) {
  const auto answer =
      http::send({.host_port = http_address, .path = "/v1/members", .timeout = kReachedWithin});
  BrokerSet direct(context, std::move(http_address));
  if (answer) {
    const auto set = membership_client::parse_set(answer->body);
    if (set && set->broker_name == node.name) return direct;
  }
  BrokerSet relayed = direct;
  relayed.relay_ = node.address;
  const auto passed_on = relayed.view_of_one();
  if (passed_on) return relayed;
  direct.why_no_relay_ = passed_on.error().message;
  return direct;
}

Result<http::Response> BrokerSet::send(http::ClientRequest request) const {
  request.timeout = std::chrono::milliseconds(context_->options.timeout_ms);
  if (relay_.empty()) {
    auto answer = http::send(request);
    if (!answer && !why_no_relay_.empty()) {
      answer.error().message += "; forwarding through the broker also failed: " + why_no_relay_;
    }
    return answer;
  }
  const std::string token = request.method == "GET" ? std::string() : http::shown_token();
  auto answer = GANTRY_TRY(context_->broker(relay_).ask_member(
      {request.host_port, request.method, request.path, token}, std::move(request.body)));
  return http::Response{.status = answer.status, .body = std::move(answer.body)};
}

std::expected<std::vector<std::string>, Failure> BrokerSet::http_addresses(
    Context& context, const std::string& name) {
  const auto found = GANTRY_TRY(look_up(context, name, SIZE_MAX));
  std::vector<std::string> addresses;
  for (const Found& member : found) addresses.push_back(member.http_address);
  return addresses;
}

std::expected<std::vector<BrokerSet::Found>, Failure> BrokerSet::look_up(Context& context,
                                                                         const std::string& name,
                                                                         std::size_t count) {
  const auto nodes = GANTRY_TRY(context.brokers());
  std::set<std::string> names;
  for (const BrokerNode& node : nodes) names.insert(node.name);
  if (name.empty() && names.size() > 1) {
    return bad_usage(fmt::format("there are several broker sets: {}", fmt::join(names, ", ")),
                     "Select one with --broker NAME.");
  }
  std::optional<Error> last;
  std::vector<Found> found;
  for (const BrokerNode& node : nodes) {
    if (!name.empty() && node.name != name) continue;
    const auto info = context.broker(node.address).runtime_info();
    if (!info) {
      last = info.error();
      continue;
    }
    const auto http = info->find("gantryHttpAddress");
    if (http == info->end()) {
      return fail(ExitCode::kFailed, Cause::kUnsupported,
                  fmt::format("broker {} at {} is not Gantry: it reports no HTTP address",
                              node.name, node.address));
    }
    found.push_back({node, http->second});
    if (found.size() == count) return found;
  }
  if (!found.empty()) return found;
  if (last) return fail(*last);
  return fail(ExitCode::kNotFound, Cause::kNoBroker,
              name.empty() ? std::string("no broker is registered")
                           : fmt::format("no broker set {} is registered", name),
              "List the brokers with: gantry cluster");
}

Result<std::string> BrokerSet::ask_member(const std::string& http_address,
                                          const std::string& path) const {
  const auto answer = GANTRY_TRY(send({.host_port = http_address, .path = path}));
  if (answer.status != 200)
    return make_error(ErrorCode::kUnavailable, membership_client::why_refused(answer));
  return answer.body;
}

Result<SetState> BrokerSet::view_of_one() const {
  const auto text = GANTRY_TRY(ask_member(http_address_, "/v1/members"));
  return membership_client::parse_set(text);
}

std::expected<SetState, Failure> BrokerSet::view() const {
  auto view = GANTRY_TRY(view_of_one());
  for (const SetMember& member : view.members) {
    if (!member.leader || member.http_address == http_address_ || !member.connected) continue;
    const auto text = ask_member(member.http_address, "/v1/members");
    if (!text) break;
    if (auto of_leader = membership_client::parse_set(*text)) return std::move(*of_leader);
  }
  return view;
}

std::expected<std::string, Failure> BrokerSet::ask(const std::string& method,
                                                   const std::string& path,
                                                   const std::string& body) const {
  const auto deadline =
      std::chrono::steady_clock::now() + std::chrono::milliseconds(context_->options.timeout_ms);
  return ask_while([&] { return std::chrono::steady_clock::now() < deadline; }, method, path, body);
}

std::expected<std::string, Failure> BrokerSet::ask_while(const std::function<bool()>& go_on,
                                                         const std::string& method,
                                                         const std::string& path,
                                                         const std::string& body) const {
  Result<http::Response> answer = make_error(ErrorCode::kUnavailable, "stopped");
  do {
    answer = send({.method = method, .host_port = http_address_, .path = path, .body = body});
    if (answer && answer->status != 503 && answer->status != 504) break;
  } while (go_on() &&
           sleep_until(context_->env.stop, std::chrono::steady_clock::now() + kAskAgain));
  if (!answer) return fail(answer.error());
  if (answer->status == 200) return answer->body;
  return fail(answer->status == 404 ? ExitCode::kNotFound : ExitCode::kFailed,
              Cause::kChangeRefused, membership_client::why_refused(*answer));
}

namespace {
// A mistyped number must not select a member whose uuid happens to begin with it.
constexpr std::size_t kUuidBeginning = 8;
}  // namespace

std::expected<SetMember, Failure> find_member(const SetState& set, const std::string& text) {
  std::vector<SetMember> found;
  for (const SetMember& member : set.members) {
    if (member.address == text || std::to_string(member.number) == text || member.uuid == text) {
      return member;
    }
    if (text.size() >= kUuidBeginning && member.uuid.starts_with(text)) found.push_back(member);
  }
  if (found.size() == 1) return found.front();
  return fail(ExitCode::kNotFound, Cause::kNoBroker,
              found.empty() ? fmt::format("no member of {} matches {}", set.broker_name, text)
                            : fmt::format("{} members of {} begin with {}", found.size(),
                                          set.broker_name, text),
              "List them with: gantry cluster members");
}

}  // namespace gantry::cli

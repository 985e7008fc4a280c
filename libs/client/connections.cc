// SPDX-License-Identifier: Apache-2.0
#include "client/connections.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <utility>

#include "errors/cause.h"
#include "net/remoting_client.h"
#include "protocol/codes.h"
#include "protocol/version.h"

namespace gantry::client {
namespace {

// Our queue ids are those of routes and statistics. In a static topic, a broker would take them for
// logical ids without the field `lo`. Sends and pulls have it already.
bool names_a_queue(std::int32_t code) {
  using enum protocol::RequestCode;
  constexpr std::array kCodes = {
      kQueryConsumerOffset, kUpdateConsumerOffset, kSearchOffsetByTimestamp,
      kGetMaxOffset,        kGetMinOffset,         kGetEarliestMsgStoreTime};
  return std::ranges::count(kCodes, static_cast<protocol::RequestCode>(code)) > 0;
}

bool is_newer_than_release_4(std::int32_t code) {
  constexpr std::int32_t kLastOfRelease4 = 328;
  return code > kLastOfRelease4 || code == to_int(protocol::RequestCode::kGetTimerMetrics);
}

// The message starts with the address, so that callers can put "broker" or "NameServer" before it.
std::unexpected<Error> unreachable_at(const std::string& address, const Error& error) {
  std::string_view why = error.message;
  for (const std::string& prefix : {"cannot connect to " + address + ": ", address + ": "}) {
    if (why.starts_with(prefix)) why.remove_prefix(prefix.size());
  }
  return make_error(error.code, Cause::kUnreachable,
                    why.starts_with("no response from ")
                        ? address + " did not respond in time"
                        : fmt::format("{} is unreachable: {}", address, why));
}

}  // namespace

Connections::Connections(Options options) : options_(std::move(options)) {}
Connections::~Connections() = default;

void Connections::close(const std::string& address) {
  clients_.erase(address);
  versions_.erase(address);
}

Result<protocol::Command> Connections::call(const std::string& address, protocol::Command request,
                                            std::optional<std::chrono::milliseconds> timeout) {
  const bool is_new = is_newer_than_release_4(request.code);
  const auto is_old_peer = [&] {
    return versions_.contains(address) && protocol::is_release_4(versions_.at(address));
  };
  if (!is_new || !is_old_peer()) {
    auto answer = exchange(address, std::move(request), timeout.value_or(options_.call_timeout));
    if (answer || !is_new || answer.error().code != ErrorCode::kTimeout ||
        versions_.contains(address))
      return answer;
    // Every release responds to this request.
    constexpr std::chrono::milliseconds kProbeTimeout{1000};
    auto probe = protocol::Command::request(to_int(protocol::RequestCode::kGetBrokerConfig));
    if (!exchange(address, std::move(probe), std::min(kProbeTimeout, options_.call_timeout)) ||
        !is_old_peer())
      return answer;
  }
  return protocol::Command::response(to_int(protocol::ResponseCode::kRequestCodeNotSupported),
                                     "RocketMQ 4 does not have this request");
}

Result<protocol::Command> Connections::exchange(const std::string& address,
                                                protocol::Command request,
                                                std::chrono::milliseconds timeout) {
  auto known = clients_.find(address);
  if (known == clients_.end()) {
    auto client =
        net::BlockingClient::connect(address, options_.connect_timeout, options_.security);
    if (!client) return unreachable_at(address, client.error());
    known = clients_.emplace(address, std::move(*client)).first;
  }
  if (names_a_queue(request.code)) request.with("lo", "false");
  auto answer = known->second->call(std::move(request), timeout);
  if (!answer) {
    // The peer closed the connection or is unreachable, so the next call reconnects.
    clients_.erase(known);
    return unreachable_at(address, answer.error());
  }
  versions_[address] = answer->version;
  return answer;
}

}  // namespace gantry::client

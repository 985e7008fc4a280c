// SPDX-License-Identifier: Apache-2.0
#include "broker/control/registration/address_server.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/text_file.h"
#include "http/http_client.h"
#include "logging/log.h"
#include "net/connection.h"

namespace gantry::broker {
namespace {

constexpr Logger kAddressLog("registrar");

// Makes a blocking HTTP request. The first line of the response body has the format of namesrvAddr.
Result<std::vector<std::string>> fetch_addresses(const std::string& host_port,
                                                 const std::string& path) {
  constexpr std::size_t kAddressesMax = 64, kShownBytes = 100;
  const auto response = GANTRY_TRY(http::send({.host_port = host_port,
                                               .path = path,
                                               .timeout = std::chrono::seconds(3),
                                               .security = http::ClientSecurity()}));
  if (response.status != 200) {
    return make_error(ErrorCode::kUnavailable, fmt::format("HTTP status {}", response.status));
  }
  const auto lines = split_lines(response.body);
  const std::string line = lines.empty() ? "" : lines.front();
  std::vector<std::string> addresses = config::split_list(line);
  const auto is_address = [](const std::string& one) {
    return net::parse_host_port(one).has_value();
  };
  if (addresses.empty() || addresses.size() > kAddressesMax ||
      !std::ranges::all_of(addresses, is_address)) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("expected 1 to {} host:port items separated by ';', got '{}'",
                                  kAddressesMax, line.substr(0, kShownBytes)));
  }
  return addresses;
}

}  // namespace

AddressServer::AddressServer(const config::BrokerConfig& config, runtime::Shard& shard,
                             OnAddresses on_addresses)
    : config_(config),
      shard_(shard),
      on_addresses_(std::move(on_addresses)),
      host_port_(config.address_server_domain +
                 (config.address_server_domain.contains(':') ? "" : ":8080")),
      path_("/rocketmq/" + config.address_server_sub_group) {}

void AddressServer::start() {
  if (!config_.fetch_namesrv_addr_by_address_server) return;
  fetch();
  timer_ = shard_.every(std::chrono::milliseconds(config_.fetch_namesrv_addr_interval_ms),
                        [this] { fetch(); });
}

void AddressServer::fetch() {
  if (!is_in_use() || std::exchange(is_fetching_, true)) return;
  auto done = lifetime_.guard([this](const auto& addresses) { on_fetched(addresses); });
  worker_.post([&shard = shard_, host_port = host_port_, path = path_, done]() mutable {
    shard.post([done, addresses = fetch_addresses(host_port, path)]() mutable { done(addresses); });
  });
}

void AddressServer::on_fetched(const Result<std::vector<std::string>>& addresses) {
  is_fetching_ = false;
  const std::string before = std::exchange(error_, addresses ? "" : addresses.error().message);
  if (!error_.empty() && error_ != before) {
    kAddressLog.warn("fetching the NameServers from http://{}{} failed: {}", host_port_, path_,
                     error_);
  }
  if (addresses && is_in_use()) on_addresses_(*addresses);
}

std::optional<NotReady> AddressServer::obstacle() const {
  if (!is_in_use()) return std::nullopt;
  return NotReady{
      .text = fmt::format("the address server http://{}{} has named no NameServer yet ({})",
                          host_port_, path_, error_.empty() ? "no response yet" : error_),
      .reason = error_.empty() ? reason::kRegistrationPending : reason::kNameServerUnreachable};
}

}  // namespace gantry::broker

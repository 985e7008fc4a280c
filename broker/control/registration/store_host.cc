// SPDX-License-Identifier: Apache-2.0
#include "broker/control/registration/store_host.h"

#include <chrono>
#include <utility>

#include "logging/log.h"

namespace gantry::broker {
namespace {

constexpr Logger kLog("store-host");
constexpr std::chrono::seconds kRetryAfter{2};

// Returns the address to use as the store host of messages. The configuration is already validated,
// so a parse failure here only means that the address is not set.
net::HostPort wanted_by(const config::BrokerConfig& config, const net::HostPort& own) {
  if (config.store_host_external) {
    if (auto external = net::parse_host_port(config.leader_external_address)) return *external;
  }
  const auto leader = net::parse_host_port(config.leader_advertised_address);
  return leader ? *leader : own;
}

}  // namespace

StoreHost::StoreHost(Lifecycle& lifecycle, runtime::Shard& shard,
                     const config::BrokerConfig& config, std::uint16_t port,
                     const std::string& own_ip)
    : LifecycleListener(lifecycle, Stage::kFrontend),
      shard_(shard),
      config_(config),
      own_{config.broker_ip1, port},

      wanted_(wanted_by(config, own_)),
      lookup_(shard) {
  auto host = protocol::RecordHost::parse(wanted_.host, wanted_.port);
  if (!host) host = protocol::RecordHost::parse(own_ip, port);
  if (host) value_ = *host;
}

void StoreHost::set_own_address(net::HostPort address) {
  own_ = std::move(address);
  look_up();
}

void StoreHost::look_up() {
  retry_timer_.reset();
  wanted_ = wanted_by(config_, own_);
  if (const auto numeric = protocol::RecordHost::parse(wanted_.host, wanted_.port))
    return take(*numeric);
  lookup_.find(wanted_.host, [this, name = wanted_.host](const Result<std::string>& ip) {
    if (name == wanted_.host) on_found(ip);
  });
}

void StoreHost::on_found(const Result<std::string>& ip) {
  auto host = ip ? protocol::RecordHost::parse(*ip, wanted_.port)
                 : Result<protocol::RecordHost>(std::unexpected(ip.error()));
  if (host) return take(*host);
  if (!std::exchange(warned_, true)) {
    kLog.warn("records use {} as their store host until the advertised name resolves: {}",
              value_.text(), host.error().message);
  }
  retry_timer_ = shard_.after(kRetryAfter, [this] { look_up(); });
}

void StoreHost::take(const protocol::RecordHost& host) {
  warned_ = false;
  if (host == value_) return;
  value_ = host;
  kLog.info("records use {} as their store host, resolved from {}", value_.text(), wanted_.host);
}

}  // namespace gantry::broker

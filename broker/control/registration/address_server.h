// SPDX-License-Identifier: Apache-2.0
// Fetches the NameServers' addresses over HTTP (fetchNamesrvAddrByAddressServer), unless
// namesrvAddr is set. If a request fails, the last addresses stay in use. Log shard only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/lifetime.h"
#include "base/not_ready.h"
#include "base/result.h"
#include "config/broker_config.h"
#include "runtime/shard.h"
#include "runtime/worker.h"

namespace gantry::broker {

class AddressServer {
 public:
  using OnAddresses = std::function<void(const std::vector<std::string>&)>;
  AddressServer(const config::BrokerConfig& config, runtime::Shard& shard,
                OnAddresses on_addresses);

  void start();
  bool is_in_use() const {
    return config_.fetch_namesrv_addr_by_address_server && config_.namesrv_addr.empty();
  }
  // Explains, for the readiness probe, why no NameServer address has been fetched. Call it only
  // while none is known. Returns nullopt if no address server is in use.
  std::optional<NotReady> obstacle() const;

 private:
  void fetch();
  void on_fetched(const Result<std::vector<std::string>>& addresses);

  const config::BrokerConfig& config_;
  runtime::Shard& shard_;
  const OnAddresses on_addresses_;
  const std::string host_port_, path_;
  bool is_fetching_ = false;
  // The error of the last HTTP request, if it failed.
  std::string error_;
  std::unique_ptr<runtime::Timer> timer_;
  Lifetime lifetime_;
  runtime::Worker worker_{"address-server"};
};

}  // namespace gantry::broker

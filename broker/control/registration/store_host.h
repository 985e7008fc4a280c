// SPDX-License-Identifier: Apache-2.0
// The address that stands in records and in message ids: tools dial it to look a message up. It is
// the one that the leader registers, or with storeHostExternal the one for clients outside. Either
// may be a name, while a record has room for an address only. Belongs to the log shard.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "broker/common/lifecycle.h"
#include "config/broker_config.h"
#include "net/connection.h"
#include "net/name_lookup.h"
#include "protocol/record.h"
#include "runtime/shard.h"

namespace gantry::broker {

class StoreHost final : private LifecycleListener {
 public:
  // `own_ip` stands for a name as long as that is not known. `changed` runs on the shard.
  StoreHost(Lifecycle& lifecycle, runtime::Shard& shard, const config::BrokerConfig& config,
            std::uint16_t port, const std::string& own_ip);

  const protocol::RecordHost& value() const { return value_; }

  // Call it at the start, when this member begins to lead, and when the configuration changes. A
  // name is looked up until it is known.
  void look_up();
  void set_own_address(net::HostPort address);

 private:
  void on_started() override { look_up(); }
  void on_leading(Term /*term*/) override { look_up(); }
  void on_found(const Result<std::string>& ip);
  void take(const protocol::RecordHost& host);

  runtime::Shard& shard_;
  const config::BrokerConfig& config_;
  net::HostPort own_;
  net::HostPort wanted_;
  protocol::RecordHost value_;
  bool warned_ = false;
  net::NameLookup lookup_;
  std::unique_ptr<runtime::Timer> retry_timer_;
};

}  // namespace gantry::broker

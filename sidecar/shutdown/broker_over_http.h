// SPDX-License-Identifier: Apache-2.0
// Implements OwnBroker with requests to the HTTP port of this pod's broker.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "membership_client/set_client.h"
#include "sidecar/shutdown/shutdown_rules.h"

namespace gantry::sidecar {

using membership_client::SetClient;

class BrokerOverHttp final : public OwnBroker {
 public:
  explicit BrokerOverHttp(SetClient broker) : broker_(std::move(broker)) {}

  Result<SetState> state() override { return broker_.state(); }
  Result<SetState> own_state() override { return broker_.own_state(); }
  Result<SetState> state_at(const SetMember& member) override {
    // The timeout is short because the hook may have to wait for several members in sequence.
    constexpr std::chrono::seconds kAnswerMax{3};
    if (member.connected) return SetClient(member.http_address).state(kAnswerMax);
    // All pods of a StatefulSet have the same ports.
    const std::string& own = broker_.host_port();
    return SetClient(member.address.substr(0, member.address.rfind(':')) +
                     own.substr(own.rfind(':')))
        .state(kAnswerMax);
  }
  Result<void> remove(const std::string& uuid) override { return broker_.remove(uuid); }
  Result<void> may_stop(const std::string& uuid) override { return broker_.may_stop(uuid); }
  Result<void> waits(const std::string& uuid) override { return broker_.waits(uuid); }

 private:
  const SetClient broker_;
};

}  // namespace gantry::sidecar

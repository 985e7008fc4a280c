// SPDX-License-Identifier: Apache-2.0
// Answers the preStop hook of the broker's container, which waits as long as it is told to
// (departure_rules.h). The sidecar outlives the broker. Any thread.
#pragma once

#include <chrono>
#include <mutex>
#include <string>

#include "members/set_client.h"
#include "sidecar/departure_rules.h"
#include "sidecar/waiting_report.h"
#include "sidecar/wanted_set.h"

namespace gantry::sidecar {

using members::SetClient;

class Departure final : private OwnBroker {
 public:
  Departure(WantedSet& wanted, SetClient broker, WaitingReport& report)
      : wanted_(wanted), broker_(std::move(broker)), report_(report) {}

  // `left`: until the pod is ended whatever anybody says.
  DepartureAnswer ask(Leaving leaving, std::chrono::seconds left);

 private:
  Result<SetState> state() override { return broker_.state(); }
  Result<SetState> own_state() override { return broker_.own_state(); }
  Result<SetState> state_at(const SetMember& member) override {
    return SetClient(member.http_address).state();
  }
  Result<void> remove(const std::string& uuid) override { return broker_.remove(uuid); }
  Result<void> may_stop(const std::string& uuid) override { return broker_.may_stop(uuid); }

  WantedSet& wanted_;
  const SetClient broker_;
  std::mutex mutex_;
  WaitingReport& report_;  // guarded by mutex_, as are the rules
  DepartureRules rules_{wanted_.pod(), *this, system_clock()};
};

}  // namespace gantry::sidecar

// SPDX-License-Identifier: Apache-2.0
// Creates the user that the setting initAuthenticationUser describes, as soon as this member leads
// and the feature level supports users. Log shard only.
#pragma once

#include <utility>

#include "access/signature.h"
#include "base/lifetime.h"
#include "broker/control/context.h"

namespace gantry::broker {

class FirstUser final : private LifecycleListener {
 public:
  FirstUser(BrokerContext& context, access::LiveCredentials user);

 private:
  void on_leading(Term term) override;
  void make();

  BrokerContext& context_;
  const access::LiveCredentials user_;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

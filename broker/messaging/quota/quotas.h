// SPDX-License-Identifier: Apache-2.0
// Enforces the quotas of the broker set at this member (docs/internals/adr/0044-quotas.md). Log
// shard only.
#pragma once

#include <string_view>
#include <utility>

#include "broker/messaging/quota/creation_quota.h"
#include "broker/messaging/quota/quota_accounts.h"
#include "broker/messaging/quota/read_quota.h"
#include "broker/messaging/quota/send_quota.h"

namespace gantry::broker {

class Quotas {
 public:
  explicit Quotas(MessagingContext& context)
      : accounts(context),
        sends(context, accounts),
        reads(context, accounts),
        creations(context, accounts),
        table_(context.storage.state().quotas()) {}

  // Whether any quota is defined. If none is, callers skip all checks.
  bool any() const { return table_.size() > 0; }

  // Enforces the user's connection limit. Call it for each request that is not forwarded.
  // `make_is_open()` builds a function that tells whether the connection is still open.
  Verdict admit_connection(std::string_view user, std::uint64_t id, const auto& make_is_open) {
    constexpr auto kLimit = protocol::QuotaLimit::kConnections;
    const auto account = accounts.find(protocol::QuotaKind::kUser, user);
    if (!account || account->quota().limit(kLimit) == 0 || account->knows_connection(id) ||
        account->add_connection(id, make_is_open())) {
      return {};
    }
    return std::unexpected(account->refusal(protocol::ResponseCode::kFlowControl, kLimit));
  }

  QuotaAccounts accounts;
  SendQuota sends;
  ReadQuota reads;
  CreationQuota creations;

 private:
  const state::QuotaTable& table_;
};

}  // namespace gantry::broker

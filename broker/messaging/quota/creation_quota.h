// SPDX-License-Identifier: Apache-2.0
// Limits the number of topics and groups, per user and per name prefix. Retry and dead-letter
// topics that the broker creates do not count. Leader only, log shard only.
#pragma once

#include <list>
#include <optional>
#include <span>
#include <string>

#include "base/lifetime.h"
#include "broker/messaging/quota/quota_accounts.h"

namespace gantry::broker {

class CreationQuota {
 public:
  CreationQuota(MessagingContext& context, QuotaAccounts& accounts)
      : context_(context), accounts_(accounts) {}
  ~CreationQuota() { lifetime_.end(); }

  // Checks whether the quotas let `user` create `names`, which must not exist yet. `kind` is kTopic
  // or kGroup.
  Verdict check(std::string_view user, protocol::QuotaKind kind,
                std::span<const std::string> names);
  // Charges `names` to the quotas. Call it after proposing their creation.
  void note(std::string_view user, protocol::QuotaKind kind, std::span<const std::string> names);

 private:
  struct Pending {
    protocol::QuotaKind kind;
    std::string user;
    std::vector<std::string> names;
  };
  bool counts(protocol::QuotaKind kind, std::string_view name) const;
  bool is_committed(protocol::QuotaKind kind, std::string_view name) const;
  const protocol::Quota* limiting(protocol::QuotaKind of, std::string_view name,
                                  protocol::QuotaKind kind) const;
  std::int64_t created_by(std::string_view user, const protocol::Quota& quota,
                          protocol::QuotaKind kind) const;
  std::int64_t named_like(const protocol::Quota& quota, std::span<const std::string> more) const;

  MessagingContext& context_;
  QuotaAccounts& accounts_;
  std::list<Pending> pending_;  // creations that are proposed but not yet committed
  Lifetime lifetime_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Limits sends: a message is stored at once, and its response waits until the debt is repaid. Only
// a sender that does not wait for responses is refused. Log shard only.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "broker/common/recent_table.h"
#include "broker/messaging/quota/quota_accounts.h"

namespace gantry::broker {

class SendQuota final : private LifecycleListener {
 public:
  // The accounts of the user and the topic; each may be null.
  using Payers = std::array<std::shared_ptr<QuotaAccount>, 2>;

  SendQuota(MessagingContext& context, QuotaAccounts& accounts)
      : LifecycleListener(context.lifecycle), context_(context), accounts_(accounts) {}

  Payers payers(std::string_view user, std::string_view topic);
  Verdict check(const Payers& payers, const protocol::RecordHost& sender) const;
  // Returns when the response is due, by the monotonic clock; 0: at once.
  std::int64_t charge(const Payers& payers, const protocol::RecordHost& sender,
                      std::int64_t messages, std::int64_t bytes);

  // Delays the response to a committed send until `due_us`.
  void respond_at(std::int64_t due_us, runtime::Loop::Task respond);

 private:
  // Sends all delayed responses, and delays no further ones.
  void on_stopping() override;
  void respond_until(std::int64_t until_us);

  MessagingContext& context_;
  QuotaAccounts& accounts_;
  std::multimap<std::int64_t, runtime::Loop::Task> responses_;  // by when they are due
  std::unique_ptr<runtime::Timer> timer_;
  RecentTable<std::int64_t> repaid_us_;  // when a sender's last message to an account is paid for
  bool has_stopped_ = false;
};

}  // namespace gantry::broker

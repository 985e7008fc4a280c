// SPDX-License-Identifier: Apache-2.0
// Limits pulls and pops. A request that has found messages, but no tokens, waits in the line of
// that account, first come, first served. A reader whose request times out keeps its place for its
// next request. Log shard only.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "broker/common/recent_table.h"
#include "broker/common/session_id.h"
#include "broker/messaging/quota/quota_accounts.h"
#include "memory/pool.h"

namespace gantry::broker {

// The quota state of one request.
struct QuotaTicket {
  // A bit for each line that it has stood in. It does not wait there again, or two busy lines could
  // pass it back and forth for ever.
  std::uint8_t passed = 0;
};

class ReadQuota final : private LifecycleListener {
 public:
  struct Line {
    std::shared_ptr<QuotaAccount> account;
    bool is_cold = false;

    // Not by address, so that equal runs serve the lines in the same order.
    bool operator<(const Line& other) const {
      return std::pair(account->number(), is_cold) <
             std::pair(other.account->number(), other.is_cold);
    }
    std::uint8_t bit() const;
  };
  struct Allowance {
    std::array<std::shared_ptr<QuotaAccount>, 3> payers;   // each may be null
    std::int32_t messages = INT32_MAX, bytes = INT32_MAX;  // at least 1
    std::optional<Line> line, cold_line;
    bool has_sources = false;  // the records belong to other topics, which pay too

    // The line in which a request that has found messages must wait, or null if it may proceed.
    const Line* line_for(bool is_cold) const {
      return line ? &*line : is_cold && cold_line ? &*cold_line : nullptr;
    }
  };
  // Identifies successive requests, by hashed_key().
  struct Reader {
    std::uint64_t queue = 0;  // with the group
    std::uint64_t consumer = 0;
  };
  struct Waiter {
    SessionId session = 0;
    Reader reader;
    std::string group;
    std::int64_t deadline_ms = 0;  // by the monotonic clock
    memory::Pool::Claim claim;
    std::move_only_function<void(bool has_turn)> resume;  // false on timeout
  };

  ReadQuota(MessagingContext& context, QuotaAccounts& accounts);

  Allowance allowance(const QuotaTicket& ticket, std::string_view user, std::string_view topic,
                      std::string_view group);
  // Applies the quotas of the topics that a read of a light message queue has found. True: the
  // allowance is lower now, so read again.
  bool limit_by_sources(const QuotaTicket& ticket, std::string_view records, Allowance& allowance);
  void charge(const Allowance& allowance, std::int64_t messages, std::string_view records,
              bool is_cold);

  // Reserves memory for a waiter. If too many wait, counts a rejection and returns null.
  memory::Pool::Claim claim(const Line& line, std::size_t bytes);
  void wait(const Line& line, Waiter waiter);
  // Takes a place in the line without waiting. True: the turn of that place has come.
  bool is_due(const Line& line, Reader reader);

  // The groups that wait, or have waited in the last seconds, with the subject of the quota.
  std::map<std::string, std::string, std::less<>> throttled() const;

 private:
  void on_session_ended(SessionId session) override;
  void on_following() override;
  void on_stopping() override { on_following(); }
  struct Throttling {
    std::string subject;
    std::int64_t last_ms = 0;
  };
  void limit_by(const std::shared_ptr<QuotaAccount>& payer, const QuotaTicket& ticket,
                Allowance& allowance);
  void for_each_source(const Allowance& allowance, std::string_view records, const auto& visit);
  bool has_tokens(const Line& line, std::int64_t now_us) const;
  std::uint64_t place_of(const Line& line, Reader reader);
  bool serve_next(const Line& line);
  void serve_lines();
  void time_out(std::int64_t until_ms);

  MessagingContext& context_;
  QuotaAccounts& accounts_;
  memory::Pool memory_;
  std::map<Line, std::multimap<std::uint64_t, Waiter>> lines_;  // by place
  RecentTable<std::uint64_t> places_;
  std::uint64_t next_place_ = 0;
  std::map<std::string, Throttling, std::less<>> throttled_;  // by group
  std::unique_ptr<runtime::Timer> turn_timer_, timeout_timer_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Limits the rate of pulls and pops with token buckets. Requests that lack tokens wait in line,
// first come, first served. A consumer keeps its place if its request times out. Log shard only.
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

struct QuotaTicket {
  // One bit for each quota that the request has waited for. A request waits only once per quota, so
  // that it cannot alternate between two exhausted quotas forever.
  std::uint8_t passed = 0;
};

class ReadQuota final : private LifecycleListener {
 public:
  struct Line {
    std::shared_ptr<QuotaAccount> account;
    bool is_cold = false;

    // Compares account numbers rather than pointers, so that the serving order is deterministic.
    bool operator<(const Line& other) const {
      return std::pair(account->number(), is_cold) <
             std::pair(other.account->number(), other.is_cold);
    }
    std::uint8_t bit() const;
  };
  struct Allowance {
    // The accounts of the user, the topic and the group. Each may be null.
    std::array<std::shared_ptr<QuotaAccount>, 3> payers;
    // The most that the request may read. Both limits are at least 1.
    std::int32_t messages = INT32_MAX, bytes = INT32_MAX;
    std::optional<Line> line, cold_line;
    // True when reading a light message queue. Each message then also counts against the quota of
    // its source: the topic to which it was sent.
    bool has_sources = false;

    // Returns the exhausted quota that the request must wait for, or null. `is_cold` means that the
    // messages to read are offloaded or too old to be in memory.
    const Line* line_for(bool is_cold) const {
      return line ? &*line : is_cold && cold_line ? &*cold_line : nullptr;
    }
  };
  // Identifies a consumer of a queue across its requests. Both fields are hashed_key() values.
  struct Reader {
    std::uint64_t queue = 0;  // the hash covers the queue and the consumer group
    std::uint64_t consumer = 0;
  };
  struct Waiter {
    SessionId session = 0;
    Reader reader;
    std::string group;
    std::int64_t deadline_ms = 0;  // by the monotonic clock
    memory::Pool::Claim claim;
    // Continues the request. The argument is true if it may read now, and false if it timed out.
    std::move_only_function<void(bool has_turn)> resume;
  };

  ReadQuota(MessagingContext& context, QuotaAccounts& accounts);

  Allowance allowance(const QuotaTicket& ticket, std::string_view user, std::string_view topic,
                      std::string_view group);
  // Messages from a light message queue count against the quotas of their source topics too.
  // Returns true if those quotas lowered `allowance`. The caller must then read again.
  bool limit_by_sources(const QuotaTicket& ticket, std::string_view records, Allowance& allowance);
  void charge(const Allowance& allowance, std::int64_t messages, std::string_view records,
              bool is_cold);

  // Reserves memory for a request that must wait for tokens. Returns null if too many requests are
  // waiting already. Counts the request as delayed or rejected in the quota's statistics.
  memory::Pool::Claim claim(const Line& line, std::size_t bytes);
  void wait(const Line& line, Waiter waiter);
  // A throttled consumer can miss its turn between two requests. Returns true if it can make up for
  // that now, by reading without tokens. Also reserves its place in line.
  bool is_due(const Line& line, Reader reader);

  // Maps each group that a quota has recently delayed to a label of that quota, such as "topic
  // orders".
  std::map<std::string, std::string, std::less<>> throttled() const;
  // That label for one group, or an empty string.
  std::string_view throttling_of(std::string_view group) const;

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
  // For each exhausted quota, the waiting requests in serving order.
  std::map<Line, std::multimap<std::uint64_t, Waiter>> lines_;
  RecentTable<std::uint64_t> places_;
  std::uint64_t next_place_ = 0;
  std::map<std::string, Throttling, std::less<>> throttled_;  // keyed by group name
  std::unique_ptr<runtime::Timer> turn_timer_, timeout_timer_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "namesrv/route/rival_claims.h"

#include <algorithm>
#include <utility>

#include "logging/log.h"

namespace gantry::namesrv {
namespace {
constexpr Logger kLog("route");
}

bool RivalClaims::claimed(const std::string& broker_name, std::int64_t broker_id,
                          const std::string& addr, const std::string& holder, std::int64_t now_ms) {
  expire(now_ms);
  Contest& contest = contests_[{broker_name, broker_id}];
  if (contest.claims.size() >= kRivalsMax && !contest.claims.contains(addr)) return contest.proven;
  Claim& claim = contest.claims.try_emplace(addr, Claim{now_ms, now_ms}).first->second;
  claim.last_ms = now_ms;
  if (now_ms - claim.first_ms >= kProofMs && !std::exchange(contest.proven, true)) {
    kLog.warn(
        "two brokers register with the same brokerName and brokerId, so clients may be routed to "
        "either broker={} id={} addr={} other={}; give each broker set a brokerName of its own",
        broker_name, broker_id, addr, holder);
  }
  return contest.proven;
}

void RivalClaims::settled(const std::string& broker_name, std::int64_t broker_id) {
  contests_.erase({broker_name, broker_id});
}

void RivalClaims::expire(std::int64_t now_ms) {
  for (auto it = contests_.begin(); it != contests_.end();) {
    auto& [place, contest] = *it;
    std::erase_if(contest.claims,
                  [&](const auto& claim) { return now_ms - claim.second.last_ms > kForgottenMs; });
    if (!contest.claims.empty()) {
      ++it;
      continue;
    }
    if (contest.proven) {
      kLog.info("the conflict over a brokerName and brokerId is resolved broker={} id={}",
                place.broker_name, place.broker_id);
    }
    it = contests_.erase(it);
  }
}

std::size_t RivalClaims::open() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(contests_, [](const auto& entry) { return entry.second.proven; }));
}

}  // namespace gantry::namesrv

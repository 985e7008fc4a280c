// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lock/lock_service.h"

#include <fmt/core.h>

#include <optional>
#include <utility>

namespace gantry::broker {
namespace {

using protocol::ResponseCode;

// The most queues that one lock request can name; far more than a real consumer needs.
constexpr std::size_t kQueuesMax = 5000;

Verdict check_queue_count(const QueuesOfClient& asked) {
  if (asked.queues.size() <= kQueuesMax) return {};
  return refuse(ResponseCode::kSystemError, Cause::kRequestTooLarge,
                fmt::format("the request has {} queues, at most {} are allowed at a time",
                            asked.queues.size(), kQueuesMax));
}

// Each lock stores the names of its group, client, topic and broker. Limiting their total length
// bounds the memory of a lock.
Verdict check_name_lengths(const QueuesOfClient& asked) {
  constexpr std::size_t kNameBytesMax = 640;
  for (const protocol::MessageQueue& queue : asked.queues) {
    const std::size_t bytes =
        asked.group.size() + asked.client.size() + queue.topic.size() + queue.broker_name.size();
    if (bytes <= kNameBytesMax) continue;
    return refuse(ResponseCode::kSystemError, Cause::kRequestTooLarge,
                  fmt::format("the names of group, client, topic and broker have {} bytes "
                              "together, at most {} are allowed for a lock",
                              bytes, kNameBytesMax));
  }
  return {};
}

std::vector<state::LockedQueue> locked_queues(const std::vector<protocol::MessageQueue>& queues) {
  std::vector<state::LockedQueue> out;
  out.reserve(queues.size());
  for (const protocol::MessageQueue& queue : queues) out.push_back(locked_queue(queue));
  return out;
}

}  // namespace

void LockService::lock(const QueuesOfClient& wanted, WhenLocked done) {
  if (auto ok = check_queue_count(wanted); !ok) return done(std::unexpected(ok.error()));
  if (auto ok = check_name_lengths(wanted); !ok) return done(std::unexpected(ok.error()));
  const std::int64_t at_ms = now_ms();
  const std::int64_t stamp_ms = locks_.next_stamp(context_.storage.log().store_time_ms());
  auto held = locks_.lock(wanted.group, wanted.client, wanted.queues, at_ms);
  if (held.empty()) return done(std::move(held));
  auto locked = locked_queues(held);
  context_.storage.proposals().lock_queues(
      wanted.group, wanted.client, std::move(locked), stamp_ms, locks_.void_before(at_ms),
      [done = std::move(done), held = std::move(held)](const Result<void>& committed) mutable {
        if (committed) return done(std::move(held));
        done(refuse(ResponseCode::kServiceNotAvailable, Cause::kNoLeader,
                    committed.error().message));
      });
}

void LockService::unlock(const QueuesOfClient& held, WhenDone done) {
  if (auto ok = check_queue_count(held); !ok) return done(ok);
  locks_.unlock(held.group, held.client, held.queues);
  context_.storage.proposals().unlock_queues(
      held.group, held.client, locked_queues(held.queues),
      [done = std::move(done)](const Result<void>& committed) mutable {
        if (committed) return done({});
        done(refuse(ResponseCode::kServiceNotAvailable, Cause::kNoLeader,
                    committed.error().message));
      });
}

}  // namespace gantry::broker

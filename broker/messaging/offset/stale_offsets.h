// SPDX-License-Identifier: Apache-2.0
// Pull consumers keep their offsets in memory. When a queue gives out offsets a second time, after
// a fork or in a recreated topic, a consumer's stale offset would skip new messages (ADR 0045).
// Until a group's stored offset has passed the fork, only offsets that it was served count. Log
// shard only.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <unordered_map>

#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/offset/recreated_topics.h"
#include "broker/messaging/read/pull_request.h"

namespace gantry::broker {

class StaleOffsets {
 public:
  StaleOffsets(MessagingContext& context, const ClientManager& clients)
      : context_(context), recreated_(context, clients) {}

  // The offset at which the consumer must continue, or nullopt if its own is acceptable.
  std::optional<QueueOffset> redirect(const PullRequest& pull);
  // False: the commit is stale, and must be ignored. Leader only.
  bool admit_commit(const PullRequest& pull) {
    return admit({pull.group, pull.topic, pull.queue_id}, pull.commit_offset, pull.session, false);
  }
  // A separate commit may come over another connection than the pulls.
  bool admit_commit(const GroupQueue& queue, QueueOffset offset, SessionId session) {
    return admit(queue, offset, session, true);
  }
  // Only this member knows what it has served, so the consumer must not be sent to another one.
  // That still holds after the group has passed the fork, because followers learn of it later.
  bool is_guarded(const GroupQueue& queue) {
    return has_forks() && (served_.contains(key_of(queue)) || find_guard(queue, 0));
  }

  void note_served(const PullRequest& pull, QueueOffset next);
  // A consumer of a group without an offset was told where to begin; nullopt: it chooses.
  void note_begins(const GroupQueue& queue, std::optional<QueueOffset> offset);
  enum class Told : std::uint8_t {
    kTarget,    // of a search by time or a reset: the client may move any group there
    kQueueEnd,  // clients also poll that, so only a group without an offset may move there
  };
  void note_told(SessionId session, std::string_view topic, std::int32_t queue_id,
                 QueueOffset offset, Told what);

 private:
  // The offsets that were served to a group, or to one of its sessions.
  struct Served {
    QueueOffset end{};
    QueueOffset begins_at{};  // valid for every session of the group
    std::int64_t since_us = 0;
  };
  struct Guard {
    GroupQueue queue;
    SessionId session = 0;
    std::optional<QueueOffset> stored{};
    QueueOffset restart{};    // for a consumer with a stale offset
    QueueOffset valid_to{};   // for this session
    QueueOffset served_to{};  // to any session
    QueueOffset queue_end{};
    bool may_seek = false;  // this session has taken the group past the fork
  };

  bool has_forks() const {
    return !context_.storage.state().forks().empty() || context_.storage.is_recording_fork();
  }
  std::optional<Guard> guard_of(const GroupQueue& queue, SessionId session) {
    return has_forks() ? find_guard(queue, session) : std::nullopt;
  }
  std::optional<Guard> find_guard(const GroupQueue& queue, SessionId session) const;
  std::optional<QueueOffset> next_fork(const GroupQueue& queue, QueueOffset from) const;
  bool is_valid(const Guard& guard, QueueOffset offset) const;
  bool admit(const GroupQueue& queue, QueueOffset offset, SessionId session, bool of_any_session);
  std::uint64_t key_of(const GroupQueue& queue) const;
  std::uint64_t told_key(SessionId session, const GroupQueue& queue, QueueOffset offset,
                         Told what) const;
  Served& served(std::uint64_t key);

  MessagingContext& context_;
  RecreatedTopics recreated_;
  // By a hash, because there may be a queue per device. Forgetting an entry costs only duplicates.
  std::unordered_map<std::uint64_t, Served> served_;
  std::deque<std::uint64_t> oldest_first_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// A protocol-independent pull request. It owns its strings, because it stays in its consumer's
// place.
#pragma once

#include <cstdint>
#include <string>

#include "base/types.h"
#include "broker/common/message_check.h"
#include "broker/common/session_id.h"

namespace gantry::broker {

// Tells the offset guard which consumer has sent a request.
struct Requester {
  // 0 on the VIP channel. Clients pull on another connection than that, so only `host` links their
  // requests.
  SessionId connection = 0;
  std::uint64_t host = 0;  // a hash of the client's IP address
};

struct PullRequest {
  static constexpr std::int32_t kFlagCommitOffset = 1;
  static constexpr std::int32_t kFlagSuspend = 2;
  static constexpr std::int32_t kFlagSubscription = 4;

  std::string group;
  std::string topic;
  std::int32_t queue_id = 0;
  QueueOffset offset;
  std::int32_t max_messages = 0;
  std::int32_t sys_flag = 0;
  QueueOffset commit_offset;
  std::int64_t suspend_timeout_ms = 0;
  std::string subscription;
  std::int64_t sub_version = 0;
  std::string expression_type;
  std::int32_t max_bytes = 0;  // 0 if the client sets no limit

  SessionId session = 0;          // the pull is dropped when this session ends
  bool lite = false;              // sent by a lite pull consumer; unrelated to lite topics
  bool can_go_away = false;       // the client understands GO_AWAY, which makes it reconnect
  bool accepts_uncopied = false;  // the caller can handle PullResponse::uncopied
  std::string user{};             // the user whose quotas apply, or empty
  std::string consumer{};         // for the history; see HistorySource::client
  Requester requester{};          // set only if StaleOffsets::has_forks()
  MessageCheck may_read{};        // see MessageFilter::blind_to_forbidden

  bool has(std::int32_t flag) const { return (sys_flag & flag) != 0; }
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
// Push consumers pull their retries from %RETRY%group. POP and gRPC consumers get theirs from
// %RETRY%group_topic. When a group changes its way of consuming, this service moves the pending
// retries to the topic that the group reads now
// (docs/internals/adr/0055-retries-follow-their-group.md). Leader only, log shard only.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/lifetime.h"
#include "broker/common/recent_table.h"
#include "broker/messaging/append/message_appender.h"
#include "broker/messaging/append/topic_resolver.h"
#include "broker/messaging/client/client_manager.h"
#include "broker/messaging/context.h"
#include "broker/messaging/pop/pop_service.h"
#include "broker/messaging/read/pull_request.h"
#include "protocol/group_topics.h"

namespace gantry::broker {

class RetryMover {
 public:
  RetryMover(MessagingContext& context, const ClientManager& clients, MessageAppender& appender,
             CreationQuota& creations, PopService& pops)
      : context_(context),
        clients_(clients),
        appender_(appender),
        pops_(pops),
        topics_(context, creations, TopicResolver::For::kReturnedMessage) {}

  // A consumer of the group pops from `topic`, or waits to do so.
  void note_pop(std::string_view group, std::string_view topic);
  void note_pull(const PullRequest& pull) {
    if (protocol::is_retry_topic(pull.topic)) note_retry_pull(pull);
  }

 private:
  enum class Toward : std::uint8_t { kPop, kPull };
  struct Move {
    Toward toward;
    std::string group;
    std::string from;   // the retry topic that the group does not read
    std::string topic;  // the topic that the group pops, or has popped
  };
  // The consumer that has pulled a group's retry topic last.
  struct Puller {
    SessionId session = 0;
    bool is_member = false;  // false for a consumer that sends its heartbeats to a proxy
    std::int64_t until_us = 0;
  };

  void note_retry_pull(const PullRequest& pull);
  bool is_pulled(std::string_view group, std::string_view retry_topic) const;
  bool has_backlog(std::string_view group, std::string_view topic) const;
  void start(Move move);
  void take(const Move& move);
  void copy_all(const Move& move, const PopBatch& batch);
  Verdict copy(const Move& move, const protocol::RecordView& record);
  bool is_of_another_group(const Move& move, const protocol::Properties& retry) const;
  TopicResolver::Resolved pop_destination(const Move& move, protocol::Properties& properties);
  std::string light_queue_of(const Move& move, std::string_view origin,
                             const protocol::Properties& properties) const;
  void finish(const Move& move, bool has_moved);

  MessagingContext& context_;
  const ClientManager& clients_;
  MessageAppender& appender_;
  PopService& pops_;
  TopicResolver topics_;
  RecentTable<Puller> pullers_;                           // by group
  RecentTable<std::int64_t> paused_until_us_;             // by group and retry topic
  std::set<std::pair<std::string, std::string>> moving_;  // group and retry topic
  Lifetime lifetime_;
};

}  // namespace gantry::broker

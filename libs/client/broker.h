// SPDX-License-Identifier: Apache-2.0
// Typed requests to one broker. Each call waits for its response. Borrows its connections; cheap to
// create, owned by one thread. Errors: kNotFound if the broker reports it; kUnavailable or kTimeout
// if the broker is unreachable; kCorrupt for a response that does not decode.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "client/message.h"
#include "client/pull_request.h"
#include "protocol/client_connection.h"
#include "protocol/consume_stats.h"
#include "protocol/kv_table.h"
#include "protocol/message_queue.h"
#include "protocol/quota.h"
#include "protocol/subscription_data.h"
#include "protocol/subscription_group_config.h"
#include "protocol/summaries.h"
#include "protocol/tier_status.h"
#include "protocol/timer_bodies.h"
#include "protocol/topic_config.h"
#include "protocol/topic_stats_table.h"

namespace gantry::protocol {
struct AclInfo;
struct AskMemberHeader;
struct Command;
struct ConsumerRunningInfo;
struct LiteGroupInfo;
struct LiteTopicInfo;
struct MessageRequestModeTable;
struct SetMessageRequestMode;
struct UserInfo;
enum class RequestCode : std::int32_t;
}  // namespace gantry::protocol

namespace gantry::client {

class Connections;

// Timestamps that stand for the beginning and the end of a queue.
inline constexpr std::int64_t kEarliestTime = 0;
inline constexpr std::int64_t kLatestTime = -1;

class Broker {
 public:
  // `connections` must outlive this.
  Broker(Connections& connections, std::string address);

  const std::string& address() const { return address_; }

  // Topics.
  // Creates or updates the topic. In `attributes`, `+key=value` sets and `-key` removes.
  Result<void> update_topic(const protocol::TopicConfig& config, std::string_view attributes);
  Result<void> delete_topic(std::string_view topic);
  Result<void> purge_topic(std::string_view topic);
  Result<protocol::TierStatus> tier_status(const protocol::TierStatusHeader& wanted = {});
  Result<void> drop_segment(std::string_view upload);
  Result<void> skip_corrupt();
  Result<protocol::TopicConfig> topic_config(std::string_view topic);
  Result<std::map<std::string, protocol::TopicConfig, std::less<>>> topic_configs();
  Result<protocol::TopicStatsTable> topic_stats(std::string_view topic);
  // Gantry only.
  Result<protocol::Summaries> summaries(const protocol::SummariesHeader& wanted);
  Result<std::vector<std::string>> system_topics();
  Result<std::vector<std::string>> groups_of_topic(std::string_view topic);

  // Quotas. Gantry only.
  // Replaces the subject's quota. Without limits, deletes it.
  Result<void> set_quota(const protocol::QuotaSpec& quota);
  Result<protocol::QuotaList> quotas();
  // Returns the subject of the quota that has recently throttled the group. Empty if there is none,
  // or if the broker has no quotas.
  Result<std::string> throttling_of(std::string_view group);

  // Groups and offsets.
  Result<std::map<std::string, protocol::SubscriptionGroupConfig, std::less<>>> groups();
  // The same, with the topics that groups may not read.
  Result<protocol::SubscriptionGroupTable> group_table();
  // nullopt if it does not exist. Gantry requires Get on the group, or List on all groups.
  Result<std::optional<protocol::SubscriptionGroupConfig>> find_group(std::string_view name);
  Result<void> forbid_reading(std::string_view group, std::string_view topic);
  using Offsets = std::map<std::int32_t, std::int64_t>;
  // By topic and group, then by queue.
  using ConsumerOffsets = std::map<std::pair<std::string, std::string>, Offsets>;
  Result<ConsumerOffsets> consumer_offsets();
  // The next message to deliver, by delay level.
  Result<Offsets> delay_offsets();
  // Creates or updates the group.
  Result<void> update_group(const protocol::SubscriptionGroupConfig& config);
  // Also deletes the group's offsets and the retries that only it would get. Dead letters stay.
  Result<void> delete_group(std::string_view group);
  // Sets whether the group's consumers pull or pop a topic, if they leave that to the broker.
  Result<void> set_request_mode(const protocol::SetMessageRequestMode& mode);
  Result<protocol::MessageRequestModeTable> request_modes();
  // Fails with kNotFound if no member is online.
  Result<protocol::ConsumerConnection> consumers(std::string_view group);
  // The filter with which the group reads the topic. Gantry also knows it for a stopped group, and
  // for a group that has dropped the topic with a backlog.
  Result<std::optional<protocol::SubscriptionData>> subscription(std::string_view group,
                                                                 std::string_view topic);
  // Returns a member's report on itself. The broker asks it, so a slow member delays this call.
  Result<protocol::ConsumerRunningInfo> running_info(std::string_view group,
                                                     std::string_view client_id);
  // An empty `topic` means all topics of the group.
  Result<protocol::ConsumeStats> consume_stats(std::string_view group, std::string_view topic);
  struct Reset {
    std::string group;
    std::string topic;
    std::int64_t timestamp_ms = kLatestTime;  // the first message stored at this time or later
    std::int32_t queue_id = -1;               // -1 for all queues
    std::optional<std::int64_t> offset;       // with a queue id, used instead of the time
  };
  // Returns the new offsets.
  Result<protocol::MessageQueueMap<std::int64_t>> reset_offset(const Reset& reset);
  // Returns nullopt if the group has no offset of its own for that queue.
  Result<std::optional<std::int64_t>> consumer_offset(std::string_view group,
                                                      const protocol::MessageQueue& queue);
  Result<void> commit_offset(std::string_view group, const protocol::MessageQueue& queue,
                             std::int64_t offset);
  // The same for an offset that was chosen, not reached by consuming. It never counts as stale.
  Result<void> set_offset(std::string_view group, const protocol::MessageQueue& queue,
                          std::int64_t offset);

  // Lite topics.
  Result<protocol::LiteTopicInfo> lite_topic(std::string_view topic, std::string_view lite);
  // Returns a group's progress, with the `most` lite topics that have the largest lag.
  Result<protocol::LiteGroupInfo> lite_group(std::string_view group, std::int32_t most);
  // Returns the topic whose lite topics a group consumes, or kInvalidArgument if it is unbound.
  Result<std::string> bound_topic(std::string_view group);

  // Queues.
  // The offsets of a queue that does not exist are 0.
  Result<std::int64_t> max_offset(const protocol::MessageQueue& queue);
  Result<std::int64_t> min_offset(const protocol::MessageQueue& queue);
  // Returns the offset of the first message stored at or after `timestamp_ms`, or the queue's end.
  Result<std::int64_t> offset_by_time(const protocol::MessageQueue& queue,
                                      std::int64_t timestamp_ms);

  // Messages.
  struct Query {
    enum class By : std::uint8_t { kKey, kUniqueId, kTag };
    std::string topic;
    By by = By::kKey;
    std::string value;  // the key, unique id or tag
    int count_max = 32;
    std::int64_t from_ms = 0;
    std::int64_t to_ms = INT64_MAX;
  };
  // Returns the newest matching messages, in the broker's order, or none. Hash collisions are
  // omitted. `after` is the last message of the previous page. Apache RocketMQ's default index has
  // no paging, and returns the first page again.
  Result<std::vector<Message>> query_messages(const Query& query, const Message* after = nullptr);
  Result<Message> message_at(std::int64_t position, std::string_view topic);
  struct Pulled {
    std::vector<Message> messages;  // in the queue's order; it may have gaps
    PullResponse answer;
  };
  // Pulls a queue's messages from `offset` on. Without messages, it is at its end, or see `answer`.
  Result<Pulled> pull(const protocol::MessageQueue& queue, std::int64_t offset, int count_max);
  // Returns the message at that offset of a queue. A kNotFound error lists the existing offsets.
  Result<Message> message_of_queue(const protocol::MessageQueue& queue, std::int64_t offset);

  // Returns the number of pending timers, by topic.
  Result<protocol::TimerMetrics> timer_metrics();

  // Users and their rules.
  Result<void> create_user(const protocol::UserInfo& user);
  // Fields that are not set stay unchanged.
  Result<void> update_user(const protocol::UserInfo& user);
  Result<void> delete_user(std::string_view name);
  Result<std::vector<protocol::UserInfo>> users();
  // Includes the password, if the broker shows it.
  Result<protocol::UserInfo> user(std::string_view name);
  Result<void> put_rules(const protocol::AclInfo& acl);
  // An empty `resource` means all rules of the user. `by_default` selects the policy Default.
  Result<void> delete_rules(std::string_view subject, std::string_view resource,
                            bool by_default = false);
  Result<std::vector<protocol::AclInfo>> rules();

  // The broker itself.
  Result<std::map<std::string, std::string, std::less<>>> runtime_info();
  // The same, at an address that follows the leader, such as a Service. An open connection stays
  // with the member that led when it was made, so this reconnects if a follower responds.
  Result<std::map<std::string, std::string, std::less<>>> leader_runtime_info();
  // Every key with its value, as Java's properties.
  Result<std::string> configuration();
  // Returns the broker's remark.
  Result<std::string> update_configuration(std::string properties);
  // Gantry only: an HTTP request that the broker forwards to a member of its set.
  struct HttpAnswer {
    int status = 0;
    std::string body;
  };
  Result<HttpAnswer> ask_member(const protocol::AskMemberHeader& asked, std::string body);

  // Sends any request. A response code other than success is an error.
  Result<protocol::Command> ask(protocol::Command request);

 private:
  Result<std::int64_t> ask_offset(protocol::Command request);
  template <class Body>
  Result<Body> ask_body(protocol::Command request);
  template <class Page>
  Result<Page> ask_pages(protocol::RequestCode code, std::string_view sequence_field,
                         std::string_view limit_field, std::string_view total_field,
                         std::size_t (*merge)(Page& into, Page&& page));

  Connections& connections_;
  const std::string address_;
  const std::string who_;
};

}  // namespace gantry::client

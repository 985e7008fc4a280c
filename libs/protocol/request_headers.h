// SPDX-License-Identifier: Apache-2.0
// The headers of requests to brokers, by request code. Field names are those of RocketMQ's clients
// and tools. Strings are views into the request.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "protocol/request_fields.h"

namespace gantry::protocol {

// --- topics ---

struct CreateTopicHeader {  // 17
  std::string_view topic;
  std::string_view default_topic;
  std::int32_t read_queue_nums = 0;
  std::int32_t write_queue_nums = 0;
  std::int32_t perm = 0;
  std::string_view filter_type;
  std::int32_t sys_flag = 0;
  bool order = false;
  std::string_view attributes;  // +key=value,-key

  static void fields(auto& f, auto& t) {
    f.may("topic", t.topic);  // an invalid name gets its own response
    f.may("defaultTopic", t.default_topic);
    f.must("readQueueNums", t.read_queue_nums);
    f.must("writeQueueNums", t.write_queue_nums);
    f.must("perm", t.perm);
    f.may("topicFilterType", t.filter_type);
    f.may("topicSysFlag", t.sys_flag);
    f.may("order", t.order);
    f.may("attributes", t.attributes);
  }
};

struct TopicPageHeader {  // 21
  std::optional<std::int64_t> first;

  static void fields(auto& f, auto& t) { f.may("topicSeq", t.first); }
};

struct GroupPageHeader {  // 201
  // Gantry's own field: asks only for this group. Unlike code 352, that never creates the group.
  static constexpr std::string_view kOnlyField = "gantryGroup";

  std::optional<std::int64_t> first;
  std::string_view only{};

  static void fields(auto& f, auto& t) {
    f.may("groupSeq", t.first);
    f.may(kOnlyField, t.only);
  }
};

struct TopicHeader {  // 202, 215, 300, 351
  std::string_view topic;

  static void fields(auto& f, auto& t) { f.may("topic", t.topic); }
};

struct StatsHeader {  // 315
  std::string_view name, key;

  static void fields(auto& f, auto& t) {
    f.may("statsName", t.name);
    f.may("statsKey", t.key);
  }
};

// --- queues ---

struct QueueHeader {  // 30, 31, 32
  std::string_view topic;
  std::int32_t queue_id = 0;

  static void fields(auto& f, auto& t) {
    f.must("topic", t.topic);
    f.must("queueId", t.queue_id);
  }
};

struct SearchOffsetHeader {  // 29
  QueueHeader queue;
  std::int64_t timestamp_ms = 0;
  std::string_view boundary;  // "lower" or "upper", in either case

  static void fields(auto& f, auto& t) {
    QueueHeader::fields(f, t.queue);
    f.must("timestamp", t.timestamp_ms);
    f.may("boundaryType", t.boundary);
  }
};

struct QueryQueueHeader {  // 321
  std::string_view topic;
  std::int32_t queue_id = 0;
  std::int64_t index = 0;
  std::int32_t count = 0;
  std::string_view group;

  static void fields(auto& f, auto& t) {
    f.may("topic", t.topic);
    f.may("queueId", t.queue_id);
    f.may("index", t.index);
    f.may("count", t.count);
    f.may("consumerGroup", t.group);
  }
};

// --- offsets of groups ---

struct GroupQueueHeader {
  std::string_view group;
  QueueHeader queue;

  static void fields(auto& f, auto& t) {
    f.must("consumerGroup", t.group);
    QueueHeader::fields(f, t.queue);
  }
};

struct QueryOffsetHeader {  // 14
  GroupQueueHeader of;
  bool zero_if_not_found = true;

  static void fields(auto& f, auto& t) {
    GroupQueueHeader::fields(f, t.of);
    f.may("setZeroIfNotFound", t.zero_if_not_found);
  }
};

struct UpdateOffsetHeader {  // 15
  GroupQueueHeader of;
  std::int64_t offset = 0;

  static void fields(auto& f, auto& t) {
    GroupQueueHeader::fields(f, t.of);
    f.must("commitOffset", t.offset);
  }
};

struct ResetOffsetHeader {  // 222
  std::string_view topic, group;
  std::int32_t queue_id = -1;  // -1 for all queues
  std::int64_t timestamp_ms = -1;
  std::optional<std::int64_t> offset;
  bool force = false;

  static void fields(auto& f, auto& t) {
    f.may("topic", t.topic);
    f.may("group", t.group);
    f.may("queueId", t.queue_id);
    f.may("timestamp", t.timestamp_ms);
    f.may("offset", t.offset);
    f.may("isForce", t.force);
  }
};

struct CloneOffsetsHeader {  // 314
  std::string_view from, to, topic;

  static void fields(auto& f, auto& t) {
    f.must("srcGroup", t.from);
    f.must("destGroup", t.to);
    f.may("topic", t.topic);
  }
};

struct CorrectionOffsetHeader {  // 308
  std::string_view topic, compare_group, filter_groups;

  static void fields(auto& f, auto& t) {
    f.may("topic", t.topic);
    f.may("compareGroup", t.compare_group);
    f.may("filterGroups", t.filter_groups);
  }
};

// --- groups and clients ---

struct ConsumerGroupHeader {  // 38, 203
  std::string_view group;

  static void fields(auto& f, auto& t) { f.may("consumerGroup", t.group); }
};

struct ProducerGroupHeader {  // 204
  std::string_view group;

  static void fields(auto& f, auto& t) { f.may("producerGroup", t.group); }
};

struct UnregisterClientHeader {  // 35
  std::string_view producer_group, consumer_group;

  static void fields(auto& f, auto& t) {
    f.may("producerGroup", t.producer_group);
    f.may("consumerGroup", t.consumer_group);
  }
};

struct ConsumeStatsHeader {  // 208
  std::string_view group;
  std::string_view topic;
  std::string_view topics;    // separated by ';'
  bool with_lag = false;      // Gantry only
  bool with_readers = false;  // Gantry only

  static void fields(auto& f, auto& t) {
    f.may("consumerGroup", t.group);
    f.may("topic", t.topic);
    f.may("topicList", t.topics);
    f.may("gantryLag", t.with_lag);
    f.flag("gantryReaders", t.with_readers);
  }
};

struct BrokerConsumeStatsHeader {  // 317
  bool ordered = false;

  static void fields(auto& f, auto& t) { f.may("isOrder", t.ordered); }
};

struct DeleteGroupHeader {  // 207
  std::string_view group;
  bool clean_offsets = false;

  static void fields(auto& f, auto& t) {
    f.must("groupName", t.group);
    f.may("cleanOffset", t.clean_offsets);
  }
};

struct GroupHeader {  // 343, 352
  std::string_view group;

  static void fields(auto& f, auto& t) { f.may("group", t.group); }
};

struct GroupTopicHeader {  // 303, 345
  std::string_view group, topic;

  static void fields(auto& f, auto& t) {
    f.may("group", t.group);
    f.may("topic", t.topic);
  }
};

struct ForbiddenHeader {  // 353
  std::string_view group, topic;
  std::optional<bool> readable;  // nullopt only queries the setting

  static void fields(auto& f, auto& t) {
    f.must("group", t.group);
    f.must("topic", t.topic);
    f.may("readable", t.readable);
  }
};

// Requests that the broker forwards to a client.
struct ConsumerStatusHeader {  // 223
  std::string_view topic, group;
  std::string_view client_id;  // if empty, all clients of the group

  static void fields(auto& f, auto& t) {
    f.may("topic", t.topic);
    f.may("group", t.group);
    f.may("clientAddr", t.client_id);
  }
};

struct ConsumeDirectlyHeader {  // 309
  std::string_view group, topic, message_id, broker_name;

  static void fields(auto& f, auto& t) {
    f.may("consumerGroup", t.group);
    f.may("topic", t.topic);
    f.may("msgId", t.message_id);
    f.may("brokerName", t.broker_name);
  }
};

// --- messages ---

struct PullHeader {  // 11, 361
  GroupQueueHeader of;
  std::int64_t offset = 0;
  std::int32_t messages_max = 0;
  std::int32_t sys_flag = 0;
  std::int64_t commit_offset = 0;
  std::int64_t suspend_timeout_ms = 0;
  std::string_view subscription;
  std::int64_t sub_version = 0;
  std::string_view expression_type;
  std::int32_t bytes_max = 0;  // 0 if the client sets no limit
  std::string_view broker_name;

  static void fields(auto& f, auto& t) {
    GroupQueueHeader::fields(f, t.of);
    f.must("queueOffset", t.offset);
    f.must("maxMsgNums", t.messages_max);
    f.must("sysFlag", t.sys_flag);
    f.must("commitOffset", t.commit_offset);
    f.must("suspendTimeoutMillis", t.suspend_timeout_ms);
    f.may("subscription", t.subscription);
    f.must("subVersion", t.sub_version);
    f.may("expressionType", t.expression_type);
    f.may("maxMsgBytes", t.bytes_max);
    f.may("bname", t.broker_name);
  }
};

struct NotificationHeader {  // 200054
  GroupQueueHeader of;       // queueId -1 means any queue
  std::int64_t poll_ms = 0;
  std::int64_t born_ms = 0;
  std::string_view expression_type, expression;
  bool in_order = false;
  std::string_view attempt;
  std::optional<bool> is_lite_consumer;  // from 5.5.1 on
  std::optional<std::string_view> client_id;

  static void fields(auto& f, auto& t) {
    GroupQueueHeader::fields(f, t.of);
    f.may("isLiteConsumer", t.is_lite_consumer);
    f.may("clientId", t.client_id);
    f.must("pollTime", t.poll_ms);
    f.must("bornTime", t.born_ms);
    f.may("expType", t.expression_type);
    f.may("exp", t.expression);
    f.may("order", t.in_order);
    f.may("attemptId", t.attempt);
  }
};

struct PopHeader {  // 200050
  NotificationHeader wanted;
  std::int32_t messages_max = 0;
  std::int64_t invisible_ms = 0;
  std::int32_t init_mode = 0;  // 1: a new group begins with the last message

  static void fields(auto& f, auto& t) {
    NotificationHeader::fields(f, t.wanted);
    f.must("maxMsgNums", t.messages_max);
    f.must("invisibleTime", t.invisible_ms);
    f.must("initMode", t.init_mode);
  }
};

struct AckHeader {  // 200051
  GroupQueueHeader of;
  std::string_view receipt;
  std::int64_t offset = 0;
  std::string_view lite;  // set for the queue of a lite topic

  static void fields(auto& f, auto& t) {
    GroupQueueHeader::fields(f, t.of);
    f.must("extraInfo", t.receipt);
    f.must("offset", t.offset);
    f.may("liteTopic", t.lite);
  }
};

struct ChangeInvisibleTimeHeader {  // 200053
  AckHeader ack;
  std::int64_t invisible_ms = 0;
  bool suspend = false;

  static void fields(auto& f, auto& t) {
    AckHeader::fields(f, t.ack);
    f.must("invisibleTime", t.invisible_ms);
    f.may("suspend", t.suspend);
  }
};

struct PopLiteHeader {  // 200070
  std::string_view client_id, group, topic;
  std::int32_t messages_max = 0;
  std::int64_t invisible_ms = 0;
  std::int64_t poll_ms = 0, born_ms = 0;
  std::string_view attempt;

  static void fields(auto& f, auto& t) {
    f.must("clientId", t.client_id);
    f.must("consumerGroup", t.group);
    f.must("topic", t.topic);
    f.must("maxMsgNum", t.messages_max);
    f.must("invisibleTime", t.invisible_ms);
    f.must("pollTime", t.poll_ms);
    f.must("bornTime", t.born_ms);
    f.may("attemptId", t.attempt);
  }
};

struct LiteTopicHeader {  // 200076
  std::string_view topic, lite;

  static void fields(auto& f, auto& t) {
    f.must("parentTopic", t.topic);
    f.must("liteTopic", t.lite);
  }
};

struct LiteClientHeader {  // 200077
  std::string_view topic, group, client_id;
  std::int32_t count_max = 1000;

  static void fields(auto& f, auto& t) {
    f.must("parentTopic", t.topic);
    f.must("group", t.group);
    f.must("clientId", t.client_id);
    f.may("maxCount", t.count_max);
  }
};

struct LiteGroupHeader {  // 200078
  std::string_view group, lite;
  std::int32_t count_max = 0;

  static void fields(auto& f, auto& t) {
    f.must("group", t.group);
    f.may("liteTopic", t.lite);
    f.may("topK", t.count_max);
  }
};

struct LiteDispatchHeader {  // 200079
  std::string_view group, client_id;

  static void fields(auto& f, auto& t) {
    f.must("group", t.group);
    f.may("clientId", t.client_id);
  }
};

struct PeekHeader {  // 200052
  GroupQueueHeader of;
  std::int32_t messages_max = 0;

  static void fields(auto& f, auto& t) {
    GroupQueueHeader::fields(f, t.of);
    f.must("maxMsgNums", t.messages_max);
  }
};

struct SendBackHeader {  // 36
  std::int64_t position = 0;
  std::string_view group;
  std::int32_t delay_level = 0;
  std::optional<std::int32_t> max_reconsume_times;
  bool unit_mode = false;

  static void fields(auto& f, auto& t) {
    f.must("offset", t.position);
    f.must("group", t.group);
    f.must("delayLevel", t.delay_level);
    f.may("maxReconsumeTimes", t.max_reconsume_times);
    f.may("unitMode", t.unit_mode);
  }
};

struct EndTransactionHeader {  // 37
  std::string_view producer_group;
  std::int64_t half_offset = 0;    // in the queue of half messages
  std::int64_t half_position = 0;  // in the log
  std::int32_t how = 0;            // the outcome, as transaction bits of sys_flag
  std::string_view message_id;
  bool from_check = false;

  static void fields(auto& f, auto& t) {
    f.must("producerGroup", t.producer_group);
    f.must("tranStateTableOffset", t.half_offset);
    f.must("commitLogOffset", t.half_position);
    f.must("commitOrRollback", t.how);
    f.may("msgId", t.message_id);
    f.may("fromTransactionCheck", t.from_check);
  }
};

struct ResumeTransactionHeader {  // 323
  std::string_view topic;
  std::string_view message_id;  // the offset message id

  static void fields(auto& f, auto& t) {
    f.may("topic", t.topic);
    f.must("msgId", t.message_id);
  }
};

struct RecallHeader {  // 370
  std::string_view producer_group, topic, handle;

  static void fields(auto& f, auto& t) {
    f.may("producerGroup", t.producer_group);
    f.must("topic", t.topic);
    f.must("recallHandle", t.handle);
  }
};

struct QueryMessageHeader {  // 12
  std::string_view topic, key;
  std::int32_t count_max = 0;
  std::int64_t begin_ms = 0, end_ms = 0;
  bool unique_key = false;                // takes precedence over index_type
  std::string_view index_type, last_key;  // see protocol/query_page.h

  static void fields(auto& f, auto& t) {
    f.must("topic", t.topic);
    f.must("key", t.key);
    f.must("maxNum", t.count_max);
    f.must("beginTimestamp", t.begin_ms);
    f.must("endTimestamp", t.end_ms);
    f.flag("_UNIQUE_KEY_QUERY", t.unique_key);
    f.may("indexType", t.index_type);
    f.may("lastKey", t.last_key);
  }
};

struct ViewMessageHeader {  // 33
  std::int64_t position = 0;
  std::string_view topic;

  static void fields(auto& f, auto& t) {
    f.must("offset", t.position);
    f.may("topic", t.topic);
  }
};

// --- users ---

struct UserHeader {  // 3001 to 3004
  std::string_view name;

  static void fields(auto& f, auto& t) { f.may("username", t.name); }
};

struct FilterHeader {  // 3005
  std::string_view filter;

  static void fields(auto& f, auto& t) { f.may("filter", t.filter); }
};

struct SubjectHeader {  // 3006, 3007, 3009
  std::string_view subject;

  static void fields(auto& f, auto& t) { f.may("subject", t.subject); }
};

struct DeleteAclHeader {  // 3008
  std::string_view subject, policy, resource;

  static void fields(auto& f, auto& t) {
    f.may("subject", t.subject);
    f.may("policyType", t.policy);
    f.may("resource", t.resource);
  }
};

struct ListAclHeader {  // 3010
  std::string_view subject_filter, resource_filter;

  static void fields(auto& f, auto& t) {
    f.may("subjectFilter", t.subject_filter);
    f.may("resourceFilter", t.resource_filter);
  }
};

}  // namespace gantry::protocol

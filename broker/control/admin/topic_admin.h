// SPDX-License-Identifier: Apache-2.0
// Administration of topics. Log shard only.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "broker/common/log_lookup.h"
#include "broker/common/refusal.h"
#include "broker/control/admin/arrival.h"
#include "broker/control/admin/handler_context.h"
#include "protocol/static_topic.h"
#include "protocol/topic_config.h"
#include "protocol/topic_stats_table.h"

namespace gantry::broker {

struct TopicChange {
  // The topic's settings, except for its attributes.
  protocol::TopicConfig config;
  // Comma-separated "+key=value" and "-key" items. Other attributes keep their values.
  std::string attributes;
};

// Applies all changes or none.
void put_topics(HandlerContext& context, std::string_view user, std::vector<TopicChange> changes,
                Arrival arrival, WhenDone done);
// Deletes the topics together with their POP retry topics.
void delete_topics(HandlerContext& context, std::vector<std::string> topics, WhenDone done);
// Creates a static topic, or adds queues to one.
void put_static_topic(HandlerContext& context, std::string_view user, protocol::TopicConfig config,
                      const protocol::TopicQueueMappingDetail& detail, WhenDone done);
// Logs the attributes that have no effect.
void warn_of_unsupported_attributes(const HandlerContext& context,
                                    const protocol::TopicConfig& topic);

// Makes all committed messages of the topic expire. Its settings and offsets stay.
void purge_topic(HandlerContext& context, const std::string& topic, WhenDone done);

// Returns each queue's offset range and last store time. Discard the result if lookup.complete() is
// false afterwards: a needed log record was not in memory.
std::expected<protocol::TopicStatsTable, Refusal> topic_stats(HandlerContext& context,
                                                              LogLookup& lookup,
                                                              const std::string& topic);
// Returns the groups that subscribe to the topic or have offsets in it.
std::vector<std::string> groups_of_topic(HandlerContext& context, std::string_view topic);

}  // namespace gantry::broker

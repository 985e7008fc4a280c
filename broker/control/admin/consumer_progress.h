// SPDX-License-Identifier: Apache-2.0
// Reports the progress of consumer groups, in messages and in time. Log shard only.
// A function with a LogLookup parameter can need records from disk. Call it through look_up(),
// which loads them and repeats the call.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "broker/common/log_lookup.h"
#include "broker/common/refusal.h"
#include "broker/control/admin/handler_context.h"
#include "protocol/consume_stats.h"
#include "protocol/consume_time_span.h"

namespace gantry::broker {

// Returns the topics in which the group has offsets. For an online group, omits the topics that it
// does not subscribe to.
std::vector<std::string> topics_consumed(const HandlerContext& context, const std::string& group);

protocol::ConsumeStats offsets_of(HandlerContext& context, const std::string& group,
                                  const std::vector<std::string>& topics);
// Like offsets_of(), plus the store times of the last consumed messages.
protocol::ConsumeStats progress(HandlerContext& context, LogLookup& lookup,
                                const std::string& group, const std::vector<std::string>& topics);
// Adds the group's consumer lag in `topics` to `stats`, in fields that RocketMQ does not have.
void add_lag(HandlerContext& context, LogLookup& lookup, const std::string& group,
             const std::vector<std::string>& topics, protocol::ConsumeStats& stats);
// Adds to each queue in `stats` how many consumers have pulled or popped from it, and are still
// connected.
void add_readers(const HandlerContext& context, const std::string& group,
                 protocol::ConsumeStats& stats);
// Returns the progress of every group. If `ordered` is set, only ordered topics are included.
protocol::ConsumeStatsList progress_of_all(HandlerContext& context, LogLookup& lookup,
                                           bool ordered);

// Returns each queue's range of store times, and the age of the group's next message.
std::expected<protocol::QueryConsumeTimeSpan, Refusal> time_spans(HandlerContext& context,
                                                                  LogLookup& lookup,
                                                                  const std::string& group,
                                                                  const std::string& topic);

}  // namespace gantry::broker

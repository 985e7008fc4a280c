// SPDX-License-Identifier: Apache-2.0
// The part of MessageSender that stores prepared sends.

#include "base/bytes.h"
#include "broker/messaging/send/message_sender.h"

namespace gantry::broker {

SendPreparer MessageSender::make_preparer() {
  settings_->update(context_.store_host, planner_.broker_properties());
  return {settings_, context_.clock};
}

std::optional<MessageSender::Run> MessageSender::begin_run(std::string_view topic,
                                                           std::string_view user,
                                                           const protocol::RecordHost& born_host) {
  const protocol::TopicConfig* const config = context_.storage.proposals().find_topic(topic);
  if (config == nullptr || !SendPlanner::takes_prepared(*config) || !planner_.check_accepting())
    return std::nullopt;
  return Run{*config, born_host,
             quotas_.any() ? quotas_.sends.payers(user, topic) : SendQuota::Payers(),
             settings_->update(context_.store_host, planner_.broker_properties()),
             context_.storage.log().store_time_ms()};
}

std::optional<SentView> MessageSender::send_prepared(Run& run, std::string_view prepared,
                                                     std::optional<std::int32_t> queue_id) {
  auto send = load_raw<PreparedSend>(prepared.data());
  send.queue_id = queue_id.value_or(send.queue_id);
  if (send.queue_id < 0) send.queue_id = SendPlanner::choose_queue(-1, run.topic, next_turn_++);
  const bool has_quota = run.payers[0] != nullptr || run.payers[1] != nullptr;
  if (send.settings_version != run.settings_version ||
      planner_.fit_of(run.topic, send.queue_id, send.body_bytes) != SendPlanner::Fit::kFits ||
      (has_quota && !quotas_.sends.admits(run.payers, run.born_host))) {
    return std::nullopt;
  }
  run.positions.clear();
  const auto offset = appender_.append(send, prepared.substr(sizeof send), run.topic.topic_name,
                                       run.store_ms, run.positions);
  if (!offset) return std::nullopt;
  return SentView{.end = context_.storage.log().end(),
                  .queue_id = send.queue_id,
                  .queue_offset = *offset,
                  .uniq_key = prepared.substr(send.uniq_key_at, send.uniq_key_bytes),
                  .due_us = has_quota
                                ? quotas_.sends.charge(run.payers, run.born_host, send.messages,
                                                       send.body_bytes + send.properties_bytes)
                                : 0,
                  .positions = run.positions};
}

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/client/consumer_reports.h"

#include <algorithm>
#include <utility>

#include "broker/common/memory_budgets.h"
#include "memory/estimates.h"
#include "runtime/process_limits.h"

namespace gantry::broker {

ConsumerReports::ConsumerReports(MessagingContext& context, const ClientManager& clients)
    : context_(context),
      clients_(clients),
      memory_budget_("reports of consumers", report_bytes(runtime::process_limits().memory_bytes)) {
}

void ConsumerReports::refresh() {
  const std::int64_t now_us = context_.clock.steady_us();
  if (round_ || (begun_us_ && now_us - *begun_us_ < kIntervalUs)) return;
  begun_us_ = now_us;
  round_ = Round{};
  go_on();
}

const ConsumerReports::Topics* ConsumerReports::find(std::string_view group,
                                                     SessionId session) const {
  const auto found = reports_.find({std::string(group), session});
  return found != reports_.end() ? &found->second : nullptr;
}

bool ConsumerReports::has_question() {
  const auto& groups = clients_.all_consumers();
  for (auto at = groups.lower_bound(round_->next_group);
       round_->questions.empty() && at != groups.end(); ++at) {
    const auto& [name, group] = *at;
    round_->next_group = name + '\0';
    for (const auto& [id, channel] : group.channels)
      round_->questions.push_back({{name, id}, channel.client_id, channel.session});
  }
  return !round_->questions.empty();
}

void ConsumerReports::go_on() {
  while (round_->waiting < kAtOnce && has_question()) {
    const Question question = std::move(round_->questions.front());
    round_->questions.pop_front();
    ask(question);
  }
  if (round_->waiting > 0) return;
  // A large table takes long to free.
  context_.loop.offload([outdated = std::exchange(reports_, std::move(round_->answers))] {}, [] {});
  round_.reset();
}

void ConsumerReports::ask(const Question& question) {
  if (!question.session->is_open()) return;
  ++round_->waiting;
  question.session->ask_report(
      question.key.group, question.client_id,
      lifetime_.guard([this, key = question.key](Result<protocol::ConsumerRunningInfo> report) {
        take(key, std::move(report));
      }));
}

// Errors are ignored, because old client versions cannot answer the request.
void ConsumerReports::take(const Key& key, Result<protocol::ConsumerRunningInfo> report) {
  if (report) {
    Topics topics = own_topics(*std::move(report));
    std::size_t bytes = 0;
    for (const auto& [topic, status] : topics) bytes += memory::key_bytes(topic) + sizeof(status);
    if (memory_budget_.admit(round_->bytes, bytes)) {
      round_->bytes += bytes;
      round_->answers.emplace(key, std::move(topics));
    }
  }
  --round_->waiting;
  go_on();
}

// A consumer may read a topic from several brokers. Only the broker whose name sorts first reports
// the topic, so that a sum over the cluster counts it once.
ConsumerReports::Topics ConsumerReports::own_topics(protocol::ConsumerRunningInfo info) const {
  std::map<std::string, std::string> first;  // maps a topic to its smallest broker name
  for (const auto& [queue, held] : info.queues) {
    const auto [at, is_new] = first.try_emplace(queue.topic, queue.broker_name);
    if (!is_new) at->second = std::min(at->second, queue.broker_name);
  }
  std::erase_if(info.status, [&](const auto& status) {
    const auto broker = first.find(status.first);
    return broker != first.end() && broker->second != context_.config.broker_name;
  });
  return std::move(info.status);
}

}  // namespace gantry::broker

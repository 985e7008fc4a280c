// SPDX-License-Identifier: Apache-2.0
#include "storage/apache_import.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "logging/log.h"
#include "state/apache_config.h"
#include "storage/apache_pops.h"
#include "storage/apache_timers.h"
#include "storage/topic_records.h"
#include "storage/transaction_records.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("storage");

// Returns the offset of RocketMQ's transaction check service, or nullopt if it has not run yet.
std::optional<QueueOffset> checked_up_to(const state::ImportedState& config,
                                         std::string_view topic) {
  for (const state::OffsetEntry& entry : config.offsets) {
    if (entry.group == state::kTransactionGroup && entry.topic == topic &&
        entry.queue_id == kTransactionQueue) {
      return entry.offset;
    }
  }
  return std::nullopt;
}

// As in RocketMQ, a half message is open if the check service has not passed it and no op ends it.
std::vector<state::OpenTransaction> open_transactions(Parts& parts,
                                                      const state::ImportedState& config) {
  std::vector<state::OpenTransaction> open;
  std::set<QueueOffset> ended;
  for_each_record(parts, state::kTransOpHalfTopic, kTransactionQueue,
                  checked_up_to(config, state::kTransOpHalfTopic),
                  [&](const protocol::RecordView& record) {
                    for (const QueueOffset half : ended_by(record)) ended.insert(half);
                  });
  for_each_record(parts, state::kTransHalfTopic, kTransactionQueue,
                  checked_up_to(config, state::kTransHalfTopic),
                  [&](const protocol::RecordView& record) {
                    if (ended.contains(record.queue_offset)) return;
                    if (auto half = opened_by(record)) open.push_back(*std::move(half));
                  });
  return open;
}

// RocketMQ saves its progress apart from the log, so a crash or a copy can leave it ahead of the
// queue. The next messages of that queue would be skipped.
void limit_to_queue_ends(index::QueueStore& queues, state::ImportedState& import) {
  for (state::DelayOffsetEntry& entry : import.delay_offsets) {
    const index::ConsumeQueue* const queue = queues.find(state::kScheduleTopic, entry.level - 1);
    const QueueOffset end = queue == nullptr ? QueueOffset(0) : queue->max();
    if (entry.next <= end) continue;
    kLog.warn("the offset of delay level {} is corrected from {} to the end of its queue, {}",
              entry.level, entry.next.v, end.v);
    entry.next = end;
  }
  std::size_t corrected = 0;
  for (state::OffsetEntry& entry : import.offsets) {
    const index::ConsumeQueue* const queue = queues.find(entry.topic, entry.queue_id);
    if (queue == nullptr || entry.offset <= queue->max()) continue;
    entry.offset = queue->max();
    ++corrected;
  }
  if (corrected > 0)
    kLog.warn("{} consumer offsets are corrected to the ends of their queues", corrected);
}

}  // namespace

Result<state::ImportedState> read_apache_import(Parts& parts) {
  auto read = GANTRY_TRY(state::read_apache_config(parts.files, parts.path("config")));
  for (const std::string& note : read.notes) kLog.info("{}", note);
  if (parts.files.exists(parts.path("config/users/CURRENT")).value_or(false)) {
    kLog.warn("to import the users of RocketMQ, run `gantry acl import {} --broker {}`",
              parts.config.store_path_root_dir, parts.config.broker_name);
  }
  state::ImportedState import = std::move(read.state);
  limit_to_queue_ends(parts.queues, import);
  import.transactions = open_transactions(parts, import);
  auto timers = GANTRY_TRY(read_apache_timers(parts));
  import.timers_delivered = timers.delivered;
  import.replaced_timers = std::move(timers.replaced);
  import.pops = pops_open_at_apache(parts, import);
  kLog.info("importing RocketMQ's configuration topics={} groups={} offsets={}",
            import.topics.size(), import.groups.size(), import.offsets.size());
  if (!import.transactions.empty()) {
    kLog.info("taking over {} open transactions", import.transactions.size());
  }
  // RocketMQ may have messages in system topics that it does not list. Import those topics too: if
  // they were created later, they would exclude these messages.
  for (const protocol::TopicConfig& topic : parts.system_topics.initial_topics()) {
    if (std::ranges::find(import.topics, topic.topic_name, &protocol::TopicConfig::topic_name) ==
        import.topics.end()) {
      import.topics.push_back(topic);
    }
  }
  return import;
}

}  // namespace gantry::storage

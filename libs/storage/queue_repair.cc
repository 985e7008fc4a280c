// SPDX-License-Identifier: Apache-2.0
#include "storage/queue_repair.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include "index/queue_check.h"
#include "logging/log.h"
#include "replog/log_repair.h"
#include "storage/applier.h"

namespace gantry::storage {
namespace {

constexpr Logger kLog("repair");
constexpr std::chrono::milliseconds kRebuildRetry{500};
constexpr std::size_t kRebuiltPerStepMax = 100'000;  // entries

// This file has a line "TOPIC QUEUE_ID" for each queue that is being rebuilt. After a restart, a
// half-rebuilt queue would look intact.
std::string unfinished_path(const Parts& parts) { return parts.path("rebuilding-queues"); }

void save_unfinished(const Parts& parts, const std::string& lines) {
  const std::string path = unfinished_path(parts);
  if (io::read_file(parts.files, path).value_or("") == lines) return;
  const auto saved = lines.empty() ? parts.files.remove(path)
                                   : io::write_file_atomically(parts.files, path, lines);
  static RateLimit limit(10'000);
  if (!saved)
    kLog.warn(limit, "saving the list of corrupt queues failed: {}", saved.error().message);
}

void resume_unfinished(Parts& parts) {
  std::istringstream lines(io::read_file(parts.files, unfinished_path(parts)).value_or(""));
  std::string topic;
  for (std::int32_t id = 0; lines >> topic >> id;) {
    if (auto* const queue = parts.queues.find(topic, id))
      queue->report_damage({queue->min(), queue->max()});
  }
}

}  // namespace

struct QueueRepair::Target {
  index::QueueView view;
  index::OffsetRange damage;
  std::optional<LogPosition> topic_begin;
  LogPosition from{};  // the log position at which its scan starts
  // The entries of this step start at `first`. Nullopt until the scan has found a message.
  std::optional<QueueOffset> first{};
  std::vector<index::QueueEntry> entries{};
  bool is_first_min = false, has_changed = false;

  QueueOffset next() const { return first.value_or(QueueOffset(0)) + std::ssize(entries); }
  // Offsets without a record get blanks.
  void skip_to(QueueOffset offset) {
    if (!first) is_first_min = true;
    if (!first || offset < *first) first = offset;
    entries.resize(static_cast<std::size_t>(offset - *first), index::kBlankEntry);
  }
};

// One pass over the log for all damaged queues. The worker and the shard take turns with it.
struct QueueRepair::Job {
  std::map<std::pair<std::string, std::int32_t>, Target> targets;
  std::set<LogPosition> repeated;
  LogPosition end;                  // of the log when the views were made
  std::optional<LogPosition> from;  // of this step
  LogPosition to;
  std::vector<replog::DamagedRange> log_damage;

  // Each queue is rebuilt from an intact entry before its damage, or else from the log's start.
  void find_start(const replog::CommittedLog& log) {
    to = end;
    for (auto& [name, target] : targets) {
      const index::QueueCheck check{log, name.first, name.second, target.view};
      target.from = log.begin();
      for (std::int64_t back = 1; back <= target.damage.from - target.view.min(); back *= 2) {
        const auto position = check.verified(target.damage.from - back);
        if (!position) continue;
        target.from = *position;
        target.first = target.damage.from - back;
        break;
      }
      target.view.close();
      to = std::min(to, target.from);
    }
  }

  void read(const replog::CommittedLog& log, const Applier& applier) {
    if (!from) find_start(log);
    from = to;
    log_damage.clear();
    std::size_t count = 0;
    const auto take = [&](const protocol::RecordView& record) {
      if (record.position >= end || count == kRebuiltPerStepMax) return false;
      const auto found = targets.find({std::string(record.topic), record.queue_id});
      if (found == targets.end() || !belongs(record, found->second, log)) return true;
      found->second.skip_to(record.queue_offset);
      found->second.entries.push_back(
          {record.position, static_cast<std::int32_t>(record.total_size),
           applier.tags_code_of(record, RecordFacts::of(record.properties))});
      ++count;
      return true;
    };
    to =
        log.scan(to, take, [&](const replog::DamagedRange& range) { log_damage.push_back(range); });
    if (to < end) return;
    for (auto& [name, target] : targets)
      target.skip_to(std::max({target.next(), target.view.max(), target.damage.to}));
  }

  bool belongs(const protocol::RecordView& record, const Target& target,
               const replog::CommittedLog& log) const {
    // RocketMQ's checksum does not cover the offset.
    if (record.queue_offset >= target.view.max() && log.is_from_apache(record.position))
      return false;
    return record.position >= target.from && index::is_queued_kind(record) &&
           record.position + record.total_size > target.topic_begin.value_or(LogPosition(0)) &&
           !repeated.contains(record.position);
  }
};

void QueueRepair::start(replog::Replica& replica) {
  replica_ = &replica;
  parts_.queues.watch(lifetime_.guard([this] {
    if (!std::exchange(is_running_, true))
      parts_.loop.post(lifetime_.guard([this] { begin_job(); }));
  }));
  parts_.queues.check_bounds([&](std::string_view topic, LogPosition position) {
    const auto begin = parts_.state.topics().begin(topic);
    return begin && *begin <= position;
  });
  resume_unfinished(parts_);
}

void QueueRepair::begin_later() {
  timer_ = parts_.loop.after(kRebuildRetry, lifetime_.guard([this] { begin_job(); }));
}

void QueueRepair::begin_job() {
  const auto job = std::make_shared<Job>();
  job->end = parts_.log->committed();
  job->repeated = parts_.queues.repeated();
  parts_.queues.for_each([&](std::string_view topic, std::int32_t id,
                             const index::ConsumeQueue& queue) {
    if (queue.damage().empty()) return;
    job->targets.emplace(std::pair(std::string(topic), id),
                         Target{queue.view(), queue.damage(), parts_.state.topics().begin(topic)});
  });
  std::string lines;
  for (const auto& [name, target] : job->targets)
    lines += fmt::format("{} {}\n", name.first, name.second);
  save_unfinished(parts_, lines);
  is_running_ = !job->targets.empty();
  is_running_ ? read_next(job) : error_.clear();
}

void QueueRepair::read_next(const std::shared_ptr<Job>& job) {
  replica_->repair().worker().post([job, &loop = parts_.loop, &applier = applier_,
                                    log = replog::CommittedLog(*parts_.log, job->to, job->end + 1),
                                    then = lifetime_.guard([this, job] { apply(job); })]() mutable {
    job->read(log, applier);
    loop.post(std::move(then));
  });
}

Result<void> QueueRepair::write(Target& target, index::ConsumeQueue& queue) {
  if (!target.first) return {};
  parts_.queues.mark_changed(queue);
  if (std::exchange(target.is_first_min, false)) {
    target.has_changed |= queue.min() != *target.first;
    GANTRY_TRY(queue.correct_min(*target.first));
  }
  const auto changed = GANTRY_TRY(queue.overwrite(*target.first, target.entries));
  target.has_changed |= changed;
  target.first = target.next();
  target.entries = std::vector<index::QueueEntry>();
  return {};
}

void QueueRepair::apply(const std::shared_ptr<Job>& job) {
  // The log was trimmed or replaced meanwhile.
  if (job->from < parts_.log->begin() || job->end > parts_.log->committed()) return begin_later();
  replog::LogRepair& log_repair = replica_->repair();
  for (const replog::DamagedRange& range : job->log_damage) {
    log_repair.report_damage(range.from, range.to);
    if (log_repair.blocks_readers(range.from, range.to)) return begin_later();
  }
  bool has_failed = false;
  for (auto at = job->targets.begin(); at != job->targets.end();) {
    const auto& [topic, id] = at->first;
    Target& target = at->second;
    index::ConsumeQueue* const queue = parts_.queues.find(topic, id);
    if (queue != nullptr && !queue->damage().empty() &&
        parts_.state.topics().begin(topic) == target.topic_begin) {
      if (const auto written = write(target, *queue); !written) {
        error_ = "a corrupt consume queue cannot be rebuilt: " + written.error().message;
        has_failed = true;
      } else if (job->to < job->end && target.next() < queue->damage().to) {
        ++at;
        continue;
      } else if (target.has_changed) {
        ++repairs_;
        kLog.warn("queue {} of {} was corrupt near offset {}, and is rebuilt from the log", id,
                  topic, target.damage.from.v);
      }
    }
    at = job->targets.erase(at);
  }
  if (has_failed) {
    static RateLimit limit(10'000);
    kLog.warn(limit, "{}", error_);
    log_repair.transfer_leadership();
  }
  job->targets.empty() ? begin_later() : read_next(job);
}

}  // namespace gantry::storage

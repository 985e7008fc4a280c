// SPDX-License-Identifier: Apache-2.0
// Counts the messages of a queue that match a group's filter. It remembers how far it has scanned,
// and continues long scans in the background, in short slices. Scans start only on request, and
// never block on the disk. Log shard only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "base/lifetime.h"
#include "base/work_budget.h"
#include "broker/messaging/context.h"
#include "broker/messaging/lag/group_filters.h"
#include "broker/messaging/lag/match_spans.h"
#include "broker/messaging/read/queue_reader.h"

namespace gantry::broker {

class MatchCounter final : private state::StateMachine::Listener {
 public:
  // The scan of one queue. Offsets in [begin, end) have been tested against the filter.
  struct Scan {
    std::string topic;
    std::int32_t queue_id = 0;
    std::shared_ptr<const MessageFilter> filter;
    QueueOffset begin, end, goal;
    MatchSpans matches{};
    std::optional<std::int64_t> running_since_us{};  // set while the scan runs in the background
    std::int64_t behind_since_us =
        0;  // when the scan last had examined everything it was asked for
    int futile_fetches = 0;

    // Counts the messages in [offset, goal) that match the filter. The count for any unscanned part
    // is extrapolated, and is at least 1.
    MatchSpans::Count count_from(QueueOffset offset) const;
  };

  struct Question {
    const FilterText& filter;
    QueueOffset from, to;
    // Changes whenever messages within the queue may have been removed, which voids the counts.
    std::int64_t removals = 0;
    bool recounts = true;  // whether to scan a short backlog again if its count is an estimate
  };

  MatchCounter(MessagingContext& context, std::size_t bytes_max);
  ~MatchCounter() override;

  // Starts or continues a scan of [from, to). The result is valid until the next call. It is null
  // if the filter is invalid or the memory budget is exhausted.
  const Scan* scan(const state::QueueKey& of, const Question& question);
  // Whether `scan` is running in the background and began recently enough to be worth waiting for.
  bool may_finish_soon(const Scan& scan) const;
  // Like may_finish_soon(), but false for a scan that has stopped short of its goal before.
  bool is_young(const Scan& scan) const;
  // Drops the scans that nobody has asked for lately, in slices. Returns true after the last.
  bool expire(WorkBudget& budget);

 private:
  struct TopicScans {
    FilterText text;
    std::int64_t removals = 0;
    std::shared_ptr<const MessageFilter> filter{};  // null if `text` is not a valid filter
    std::map<std::int32_t, std::shared_ptr<Scan>> queues{};
    std::int64_t asked_us = 0;
  };
  struct Step {
    bool has_more = false;
    std::optional<Missing> missing{};
  };

  TopicScans* scans_of(const state::QueueKey& of, const Question& question);
  Step advance(Scan& scan, FilterBudget& budget);
  static std::optional<Missing> examine_entries(Scan& scan, const index::ConsumeQueue& queue,
                                                FilterBudget& budget);
  std::optional<Missing> examine_records(Scan& scan, FilterBudget& budget);
  bool is_worth_fetching(const Scan& scan, const Missing& missing) const;
  void fetch(const std::shared_ptr<Scan>& scan, Missing missing);
  void enqueue(const std::shared_ptr<Scan>& scan);
  void schedule_slice();
  void run_slice();

  void on_topics_changed(std::span<const std::string> names) override;
  void on_reload() override { scans_.clear(); }

  MessagingContext& context_;
  QueueReader reader_;
  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;  // the memory of scans_; only expire() lowers this count
  std::map<std::pair<std::string, std::string>, TopicScans> scans_;  // by topic and group
  // The progress of expire(): its next key, bytes_ when it began, and the memory that it has kept.
  struct Expiry {
    std::pair<std::string, std::string> next;
    std::size_t bytes_before, bytes_kept;
  };
  std::optional<Expiry> expiry_;
  std::deque<std::weak_ptr<Scan>> waiting_;
  std::unique_ptr<runtime::Timer> slice_timer_;
  // Limits the filtering that scan() does before it returns; the rest runs in the background. All
  // calls share this budget. It is refilled at renew_budget_us_.
  FilterBudget inline_budget_ = FilterBudget::for_request();
  std::int64_t renew_budget_us_ = 0;
  Lifetime lifetime_;
};

}  // namespace gantry::broker

// SPDX-License-Identifier: Apache-2.0
#include "broker/messaging/lag/match_counter.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>

#include "broker/messaging/client/pull_rules.h"
#include "broker/messaging/queue/queue_bounds.h"
#include "protocol/queue_names.h"
#include "tier/offloaded_messages.h"

namespace gantry::broker {
namespace {

// Background scans run in slices of about 1 ms, with this pause between slices.
constexpr std::chrono::milliseconds kSlicePause{4};
constexpr std::int64_t kInlineBudgetPeriodUs = 10'000;
constexpr std::int64_t kShortScanUs = 500'000;
constexpr std::int64_t kScanExpiryUs = 600'000'000;
constexpr std::size_t kScanBytes = 512;  // the estimated memory of a Scan, with names and map nodes
// If the backlog has at most this many messages, an estimated lag is recounted exactly.
constexpr std::int64_t kShortBacklog = 8192;
// Once a scan has found this many matches, it estimates the rest of a long backlog instead of
// reading it from the disk or the bucket.
constexpr std::int64_t kSampleMatches = 256;
constexpr int kScanFetchesMax = 30;  // a scan stops after this many fetches without progress
constexpr std::size_t kStepNs = 2000, kFetchNs = 250'000;

std::shared_ptr<const MessageFilter> compile_filter(const MessagingContext& context,
                                                    const FilterText& text) {
  const auto data = protocol::build_subscription({}, text.expression, text.type);
  if (!data) return nullptr;
  if (data->is_tag_type()) return std::make_shared<const MessageFilter>(*data);
  auto expression = parse_sql(context, *data);
  return expression ? std::make_shared<const MessageFilter>(*std::move(expression)) : nullptr;
}

std::size_t filter_bytes(const FilterText& text, const MessageFilter* filter) {
  return kScanBytes + text.memory() + (filter == nullptr ? 0 : filter->memory());
}

}  // namespace

MatchSpans::Count MatchCounter::Scan::count_from(QueueOffset offset) const {
  MatchSpans::Count count = matches.count_from(offset);
  const QueueOffset unexamined = std::max(offset, end);
  if (unexamined >= goal) return count;
  const double density = static_cast<double>(matches.count_from(begin).messages + 1) /
                         static_cast<double>(end - begin + 1);
  count.messages += std::llround(std::ceil(density * static_cast<double>(goal - unexamined)));
  count.first = count.first.value_or(unexamined);
  count.is_estimate = true;
  return count;
}

MatchCounter::MatchCounter(MessagingContext& context, std::size_t bytes_max)
    : context_(context), reader_(context), bytes_max_(bytes_max) {
  context_.storage.add_listener(this);
}

MatchCounter::~MatchCounter() { context_.storage.remove_listener(this); }

MatchCounter::TopicScans* MatchCounter::scans_of(const state::QueueKey& of,
                                                 const Question& question) {
  const FilterText& filter = question.filter;
  const std::pair key(of.topic, of.group);
  const auto known = scans_.find(key);
  if (known != scans_.end() && known->second.text == filter &&
      known->second.removals == question.removals)
    return &known->second;
  if (bytes_ >= bytes_max_) return nullptr;
  TopicScans& scans = scans_[key] = {
      .text = filter, .removals = question.removals, .filter = compile_filter(context_, filter)};
  bytes_ += filter_bytes(scans.text, scans.filter.get());
  return &scans;
}

const MatchCounter::Scan* MatchCounter::scan(const state::QueueKey& of, const Question& question) {
  const QueueOffset from = question.from, to = question.to;
  TopicScans* const scans = scans_of(of, question);
  if (scans == nullptr || scans->filter == nullptr) return nullptr;
  const std::int64_t now_us = scans->asked_us = context_.clock.steady_us();
  if (!scans->queues.contains(of.queue_id)) {
    if (bytes_ >= bytes_max_) return nullptr;
    bytes_ += kScanBytes;
    scans->queues[of.queue_id] =
        std::make_shared<Scan>(Scan{of.topic, of.queue_id, scans->filter, from, from, from});
  }
  const std::shared_ptr<Scan>& scan = scans->queues[of.queue_id];
  if (std::max(from, scan->end) >= scan->goal) scan->behind_since_us = now_us;
  if (from < scan->begin || from > scan->end || to < scan->end ||
      (question.recounts && to - from <= kShortBacklog &&
       scan->matches.count_from(from).is_estimate)) {
    scan->matches = {};
    scan->end = from;
  }
  scan->matches.drop_before(from);
  scan->begin = from;
  scan->goal = to;
  if (scan->running_since_us) return scan.get();
  if (now_us >= renew_budget_us_) {
    inline_budget_ = FilterBudget::for_request();
    renew_budget_us_ = now_us + kInlineBudgetPeriodUs;
  }
  scan->futile_fetches = 0;
  if (advance(*scan, inline_budget_).has_more) {
    scan->running_since_us = now_us;
    enqueue(scan);
  }
  return scan.get();
}

bool MatchCounter::may_finish_soon(const Scan& scan) const {
  return scan.running_since_us &&
         context_.clock.steady_us() - *scan.running_since_us < kShortScanUs;
}

bool MatchCounter::is_young(const Scan& scan) const {
  return scan.running_since_us && context_.clock.steady_us() - scan.behind_since_us < kShortScanUs;
}

MatchCounter::Step MatchCounter::advance(Scan& scan, FilterBudget& budget) {
  const auto queue = queue_bounds(context_, scan.topic, scan.queue_id);
  if (!queue) return {};
  scan.end = std::max(scan.end, queue->min);
  while (scan.end < scan.goal && (bytes_ < bytes_max_ || scan.matches.memory() == 0)) {
    if (budget.is_spent()) return {.has_more = true};
    budget.spend_ns(kStepNs);
    const QueueOffset before = scan.end;
    const std::size_t memory = scan.matches.memory();
    const bool entries_suffice =
        !scan.filter->needs_properties() && queue->local != nullptr && scan.end >= queue->local_min;
    auto missing = entries_suffice ? examine_entries(scan, *queue->local, budget)
                                   : examine_records(scan, budget);
    bytes_ += scan.matches.memory() - memory;
    if (scan.end > before) scan.futile_fetches = 0;
    if (missing) return {is_worth_fetching(scan, *missing), std::move(missing)};
    // No progress means that the next message is unreadable. Stop silently; a pull that reaches the
    // message reports the error.
    if (scan.end == before) break;
  }
  return {};
}

std::optional<Missing> MatchCounter::examine_entries(Scan& scan, const index::ConsumeQueue& queue,
                                                     FilterBudget& budget) {
  std::array<index::QueueEntry, 256> entries{};
  const auto count = queue.try_read(scan.end, entries);
  if (!count && count.error().code == ErrorCode::kBusy) {
    return MissingEntries{scan.topic, scan.queue_id, queue.prefetch(scan.end)};
  }
  for (const index::QueueEntry& entry : std::span(entries).first(count.value_or(0))) {
    budget.spend_on_look();
    if (!entry.blank() && scan.filter->matches(entry.tags_code)) scan.matches.add(scan.end);
    ++scan.end;
  }
  return std::nullopt;
}

std::optional<Missing> MatchCounter::examine_records(Scan& scan, FilterBudget& budget) {
  constexpr std::int32_t kMessages = 32;
  PullResult read =
      reader_.read(scan.topic, scan.queue_id, scan.end, kMessages, 0, *scan.filter, budget);
  for (std::string_view rest = read.records; !rest.empty();) {
    const auto record = protocol::decode_record(rest);
    if (!record) break;
    rest.remove_prefix(record->total_size);
    budget.spend_on_record(record->total_size);
    scan.matches.add(protocol::offset_in(scan.topic, *record));
  }
  scan.end = std::max(scan.end, read.next_begin);
  return std::move(read.missing);
}

bool MatchCounter::is_worth_fetching(const Scan& scan, const Missing& missing) const {
  if (scan.futile_fetches >= kScanFetchesMax) return false;
  if (std::holds_alternative<MissingEntries>(missing)) return true;
  const auto* const piece = std::get_if<tier::Piece>(&missing);
  if (piece != nullptr && !context_.offloaded.cache().is_worth_waiting_for(*piece)) return false;
  return scan.goal - scan.begin <= kShortBacklog ||
         scan.matches.count_from(scan.begin).messages < kSampleMatches;
}

void MatchCounter::fetch(const std::shared_ptr<Scan>& scan, Missing missing) {
  ++scan->futile_fetches;
  fetch_missing(context_, std::move(missing),
                lifetime_.guard([this, weak = std::weak_ptr(scan)](const Result<void>& fetched) {
                  const auto alive = weak.lock();
                  if (alive == nullptr) return;
                  if (!fetched) return alive->running_since_us.reset();
                  // Resume this scan first, before the fetched data is evicted from the cache.
                  waiting_.push_front(alive);
                  schedule_slice();
                }));
}

void MatchCounter::enqueue(const std::shared_ptr<Scan>& scan) {
  waiting_.push_back(scan);
  schedule_slice();
}

void MatchCounter::schedule_slice() {
  if (slice_timer_ || waiting_.empty()) return;
  slice_timer_ = context_.loop.after(kSlicePause, [this] { run_slice(); });
}

void MatchCounter::run_slice() {
  FilterBudget budget = FilterBudget::for_request();
  while (!waiting_.empty() && !budget.is_spent()) {
    const std::shared_ptr<Scan> scan = waiting_.front().lock();
    waiting_.pop_front();
    if (scan == nullptr) continue;
    const QueueOffset before = scan->end;
    Step step = advance(*scan, budget);
    if (!step.has_more) {
      scan->running_since_us.reset();
    } else if (step.missing && scan->end == before) {
      // The scan made no progress because its next data is not in memory.
      budget.spend_ns(kFetchNs);
      fetch(scan, *std::move(step.missing));
    } else {
      enqueue(scan);
    }
  }
  slice_timer_.reset();
  schedule_slice();
}

bool MatchCounter::expire(WorkBudget& budget) {
  constexpr WorkBudget::Cost kScanCost{200};
  const std::int64_t oldest_us = context_.clock.steady_us() - kScanExpiryUs;
  if (!expiry_) expiry_ = Expiry{{}, bytes_, 0};
  for (auto at = scans_.lower_bound(expiry_->next); at != scans_.end();) {
    if (budget.is_spent()) {
      expiry_->next = at->first;
      return false;
    }
    const TopicScans& scans = at->second;
    budget.spend(kScanCost, 1 + scans.queues.size());
    if (scans.filter == nullptr || scans.asked_us < oldest_us) {
      at = scans_.erase(at);
      continue;
    }
    expiry_->bytes_kept += filter_bytes(scans.text, scans.filter.get());
    for (const auto& [id, scan] : scans.queues)
      expiry_->bytes_kept += kScanBytes + scan->matches.memory();
    ++at;
  }
  // Memory that was added between the slices may count twice until the next time.
  bytes_ = expiry_->bytes_kept + (bytes_ - std::min(bytes_, expiry_->bytes_before));
  expiry_.reset();
  return true;
}

// Drops the counts of deleted topics. They would be wrong for a new topic of the same name, which
// has other messages at the same offsets.
void MatchCounter::on_topics_changed(std::span<const std::string> names) {
  for (const std::string& topic : names) {
    if (context_.storage.state().topics().find(topic) != nullptr) continue;
    auto next = scans_.lower_bound({topic, {}});
    while (next != scans_.end() && next->first.first == topic) next = scans_.erase(next);
  }
}

}  // namespace gantry::broker

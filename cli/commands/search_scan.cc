// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/search_scan.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "cli/common/progress.h"
#include "cli/common/text.h"
#include "cli/common/wait.h"
#include "client/pull_request.h"
#include "protocol/light_queue.h"

namespace gantry::cli {
namespace {

class SearchScan {
 public:
  SearchScan(Context& context, const SearchQuery& query, SearchState& state)
      : context_(context), query_(query), state_(state) {}

  // Returns a value for SearchState::stopped_by.
  std::string_view reached_limit() const {
    if (std::ssize(state_.matches) >= query_.matches_max) return "count";
    if (state_.scanned >= query_.messages_max) return "budget";
    if (state_.bytes >= query_.bytes_max) return "budget-bytes";
    if (context_.env.stop.stop_requested()) return "interrupt";
    // Every call advances the cursor, however slow the broker is.
    return has_advanced_ && is_out_of_time() ? "budget-time" : "";
  }

  bool has_advanced() const { return has_advanced_; }

  // Pauses for a quota or a busy broker. Returns false if the time budget is spent.
  bool back_off() const {
    sleep_until(context_.env.stop, Steady::now() + std::chrono::milliseconds(100));
    return !is_out_of_time();
  }

  Result<void> pull_once(const client::QueueAddress& queue, SearchRange& range) {
    // The records of a light message queue carry the offsets of their parent queue. They are pulled
    // one at a time, so that the response supplies the next offset.
    const bool is_light = queue.queue.topic.starts_with(protocol::kLightPrefix);
    client::PullOptions pull;
    pull.suspend = {};
    pull.messages_max = static_cast<std::int32_t>(std::min<std::int64_t>(
        {is_light ? 1 : 256, range.end - range.next, query_.messages_max - state_.scanned}));
    const auto answer = context_.connections().call(
        queue.address, client::pull_request(pull, queue.queue, range.next));
    if (!answer) return make_error(answer.error().code, "broker " + answer.error().message);
    const auto response = GANTRY_TRY(client::parse_pull_answer(*answer, "broker " + queue.address));
    if (response.next_offset <= range.next) return not_served(response, range);
    if (response.min_offset > range.next) {
      state_.notes.push_back(fmt::format(
          "Offsets {} to {} of queue {}:{} were deleted before the search reached them.",
          range.next, std::min(response.min_offset, range.end) - 1, range.broker, range.queue));
    }
    bool is_cut_short = false;
    const auto count_withheld = [&](std::int64_t until) {
      state_.withheld += std::max<std::int64_t>(
          0, std::min(until, range.end) - std::max(range.next, response.min_offset));
    };
    const auto visit = [&](const protocol::RecordView& record) {
      const std::int64_t offset = is_light ? range.next : record.queue_offset.v;
      is_cut_short = is_cut_short || !reached_limit().empty();
      if (is_cut_short || offset >= range.end) return;
      count_withheld(offset);
      examine(record, range.broker);
      advance(range, offset + 1);
    };
    GANTRY_TRY(client::for_each_record(answer->body, visit));
    if (is_cut_short) return {};
    count_withheld(response.next_offset);
    advance(range, response.next_offset);
    return {};
  }

 private:
  using Steady = std::chrono::steady_clock;

  bool is_out_of_time() const {
    return std::chrono::floor<std::chrono::milliseconds>(Steady::now() - started_) >=
           query_.time_max;
  }

  static std::unexpected<Error> not_served(const client::PullResponse& response,
                                           const SearchRange& range) {
    if (response.max_offset > range.next) {
      return make_error(ErrorCode::kBusy, Cause::kBusy,
                        fmt::format("queue {}:{} withholds offset {} at the moment; "
                                    "`gantry quota list` shows whether a quota is the cause",
                                    range.broker, range.queue, range.next));
    }
    return make_error(ErrorCode::kConflict, Cause::kBadOffset,
                      fmt::format("queue {}:{} has no offset {}; the broker is catching up, or the "
                                  "topic was recreated",
                                  range.broker, range.queue, range.next));
  }

  void advance(SearchRange& range, std::int64_t offset) {
    range.next = std::min(offset, range.end);
    has_advanced_ = true;
  }

  void examine(const protocol::RecordView& record, const std::string& broker) {
    ++state_.scanned;
    state_.bytes += static_cast<std::int64_t>(record.total_size);
    if (query_.sql && !query_.sql->matches(record.properties)) return;
    client::Message message = client::to_message(record);
    state_.bytes += std::max<std::int64_t>(0, std::ssize(message.body) - std::ssize(record.body));
    if (message.body.contains(query_.body)) {
      state_.matches.push_back({broker, std::move(message)});
    } else if (!message.body_error.empty()) {
      ++state_.undecoded;
    }
  }

  Context& context_;
  const SearchQuery& query_;
  SearchState& state_;
  const Steady::time_point started_ = Steady::now();
  bool has_advanced_ = false;
};

// RocketMQ 4 returns the message nearest to the time, which may be the one before it. If that
// message cannot be pulled, the broker's offset is used as it is.
Result<std::int64_t> first_offset_since(client::Broker& broker, const protocol::MessageQueue& queue,
                                        std::int64_t time_ms) {
  auto offset = broker.offset_by_time(queue, time_ms);
  if (offset) {
    const auto message = broker.message_of_queue(queue, *offset);
    if (message && message->store_timestamp_ms < time_ms) ++*offset;
  }
  return offset;
}

Result<void> scan_batch(SearchScan& scan, const std::vector<client::QueueAddress>& queues,
                        SearchRange& range) {
  for (const client::QueueAddress& queue : queues) {
    if (queue.queue.queue_id == range.queue && queue.queue.broker_name == range.broker) {
      return scan.pull_once(queue, range);
    }
  }
  return make_error(ErrorCode::kUnavailable, Cause::kNoQueue,
                    fmt::format("the topic's route has no readable queue {}:{} at the moment",
                                range.broker, range.queue));
}

}  // namespace

std::int64_t SearchState::remaining() const {
  std::int64_t count = 0;
  for (const SearchRange& range : ranges) count += range.end - range.next;
  return count;
}

Outcome plan_search(Context& context, const std::vector<client::QueueAddress>& queues,
                    const SearchQuery& query, SearchState& state) {
  int truncated = 0;
  std::int64_t oldest_ms = INT64_MAX;
  for (const auto& [queue, address] : queues) {
    client::Broker broker = context.broker(address);
    const auto first = broker.min_offset(queue);
    if (!first) return fail(first.error());
    const auto begin =
        GANTRY_TRY(query.from_ms ? first_offset_since(broker, queue, *query.from_ms) : first);
    const auto end = GANTRY_TRY(query.to_ms && *query.to_ms < INT64_MAX
                                    ? first_offset_since(broker, queue, *query.to_ms + 1)
                                    : broker.max_offset(queue));
    const std::int64_t next = std::max(*first, begin);
    if (next < end) state.ranges.push_back({queue.broker_name, queue.queue_id, next, end});
    if (*first <= 0 || next > *first) continue;
    ++truncated;
    if (const auto oldest = broker.message_of_queue(queue, *first)) {
      oldest_ms = std::min(oldest_ms, oldest->store_timestamp_ms);
    }
  }
  if (truncated > 0) {
    state.notes.push_back(fmt::format(
        "The range may reach beyond retention: {} of {} queues have deleted their older "
        "messages.{} "
        "To search deleted messages, restore a backup.",
        truncated, queues.size(),
        oldest_ms == INT64_MAX
            ? std::string()
            : fmt::format(" The oldest one left there was stored at {}.", format_time(oldest_ms))));
  }
  return {};
}

Outcome scan_ranges(Context& context, const std::vector<client::QueueAddress>& queues,
                    const SearchQuery& query, SearchState& state) {
  SearchScan scan(context, query, state);
  Progress progress(context.env);
  std::map<std::string, Error> failed;  // by broker set
  for (bool has_pulled = true; has_pulled;) {
    has_pulled = false;
    for (SearchRange& range : state.ranges) {
      if (range.next == range.end || failed.contains(range.broker)) continue;
      state.stopped_by = scan.reached_limit();
      if (!state.stopped_by.empty()) break;
      has_pulled = true;
      auto done = scan_batch(scan, queues, range);
      if (!done && (done.error().code != ErrorCode::kBusy || !scan.back_off())) {
        failed.emplace(range.broker, std::move(done).error());
      }
      if (!progress.due()) continue;
      progress.update(
          fmt::format("Scanned {} of {} messages, found {}", format_count(state.scanned),
                      format_count(state.scanned + state.remaining()), state.matches.size()));
    }
  }
  if (!failed.empty() && !scan.has_advanced()) {
    return fail(failed.begin()->second,
                "Nothing was searched. Repeat the same command once the cause is resolved.");
  }
  for (const auto& [broker, error] : failed) {
    state.notes.push_back(
        fmt::format("The rest of {} remains to be searched: {}.", broker, error.message));
    if (state.stopped_by.empty()) state.stopped_by = "error";
  }
  if (state.withheld > 0) {
    state.notes.push_back(fmt::format("{} messages are forbidden or missing and were not searched.",
                                      format_count(state.withheld)));
  }
  if (state.undecoded > 0) {
    state.notes.push_back(fmt::format("{} bodies could not be decompressed and were not searched.",
                                      format_count(state.undecoded)));
  }
  return {};
}

}  // namespace gantry::cli

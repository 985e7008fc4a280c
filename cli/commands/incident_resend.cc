// SPDX-License-Identifier: Apache-2.0
#include "cli/commands/incident_resend.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "base/decimal.h"
#include "cli/commands/dead_letters.h"
#include "cli/common/confirm.h"
#include "cli/common/json_output.h"
#include "cli/common/places.h"
#include "cli/common/text.h"
#include "client/incidents.h"
#include "client/pull_request.h"
#include "protocol/record.h"

namespace gantry::cli {
namespace {

// Each entry is a queue whose `begin` and `end` are narrowed to selected dead letters.
using LetterRanges = std::vector<LetterQueue>;
using LetterPlace = std::pair<std::string, std::int64_t>;  // BROKER:QUEUE and offset

std::expected<std::set<LetterPlace>, Failure> parse_letters(
    const std::vector<std::string>& letters) {
  std::set<LetterPlace> places;
  for (const std::string_view text : letters) {
    const std::size_t colon = text.rfind(':');
    const auto queue = parse_queue_name(text.substr(0, colon));
    const std::int64_t offset = parse_integer<std::int64_t>(text.substr(colon + 1)).value_or(-1);
    if (!queue || offset < 0) {
      return bad_usage(fmt::format("--letter '{}' is not BROKER:QUEUE:OFFSET", printable(text)),
                       "For example: --letter broker-a:0:17");
    }
    places.emplace(fmt::format("{}:{}", queue->broker, queue->id), offset);
  }
  return places;
}

std::expected<LetterRanges, Failure> select_letters(Context& context,
                                                    const ResendOptions& options) {
  auto places = GANTRY_TRY(parse_letters(options.letters));
  const auto queues = GANTRY_TRY(letter_queues(context, options.group, options.queue));
  if (queues.size() > 1 && (!options.offsets.empty() || options.from > 0 || options.count_max > 0))
    return which_queue(queues);
  LetterRanges ranges;
  for (LetterQueue queue : queues) {
    for (const std::int64_t offset : options.offsets) places.emplace(queue.name(), offset);
    queue.begin = std::max(queue.begin, options.from);
    if (!places.empty() || queue.begin >= queue.end) continue;
    if (options.count_max > 0) queue.end = std::min(queue.end, queue.begin + options.count_max);
    ranges.push_back(std::move(queue));
  }
  for (const auto& [name, offset] : places) {
    const auto queue = std::ranges::find(queues, name, &LetterQueue::name);
    if (queue == queues.end() || offset < queue->begin || offset >= queue->end) {
      return fail(ExitCode::kNotFound, Cause::kNoMessage,
                  fmt::format("group {} has no dead letter {}:{}; nothing was sent", options.group,
                              name, offset),
                  "List them with: gantry dlq list " + options.group);
    }
    ranges.push_back({queue->at, offset, offset + 1});
  }
  if (!ranges.empty()) return ranges;
  return fail(ExitCode::kNotFound, Cause::kNoMessage,
              fmt::format("group {} has no dead letters{}", options.group,
                          options.queue.empty() && options.from == 0 ? "" : " in this selection"));
}

std::string resume_hint(const ResendOptions& options, std::span<const LetterQueue> rest) {
  const std::string command = fmt::format("gantry dlq resend {}", options.group);
  std::string hint = "Resume with: " + command;
  for (const LetterQueue& range : rest) {
    if (!options.letters.empty() || !options.offsets.empty()) {
      hint += fmt::format(" --letter {}:{}", range.name(), range.begin);
      continue;
    }
    if (&range != &rest.front()) hint += "; " + command;
    hint += fmt::format(" --queue {} --from {} --count {}", range.name(), range.begin,
                        range.end - range.begin);
  }
  return hint;
}

struct ResendReport {
  std::int64_t selected = 0, sent = 0, refused = 0;
  std::string first_refusal;
  Json sent_list = Json::array(), refused_list = Json::array();
};

bool is_refusal_of_group(const Error& error) {
  return error.code == ErrorCode::kNotFound && cause_of(error) != Cause::kNoMessage;
}

struct ResentCopy {
  protocol::ResentLetter letter;
  std::string broker;
};

// Whether another broker set may be able to resend what the dead letter's own set cannot.
bool calls_for_another_set(const Error& error) {
  return error.code == ErrorCode::kUnsupported || cause_of(error) == Cause::kNoTopic ||
         cause_of(error) == Cause::kNotWritable;
}

// Hands the dead letter to a broker set that accepts messages of its topic. Fails with `refusal`,
// the error of its own set, if there is none.
Result<ResentCopy> resend_at_another_set(Context& context, const std::string& group,
                                         const LetterQueue& range, const Error& refusal) {
  const auto pulled = GANTRY_TRY(
      context.broker(range.at.address)
          .ask(client::pull_request({.messages_max = 1, .suspend = std::chrono::milliseconds(0)},
                                    range.at.queue, range.begin)));
  const auto record = GANTRY_TRY(protocol::decode_record(pulled.body));
  if (record.queue_offset.v != range.begin) return std::unexpected(refusal);
  const std::string topic(topic_of_letter(client::to_message(record)));
  const auto names = GANTRY_TRY(context.name_server());
  const auto route = names->route(topic);
  if (!route)
    return std::unexpected(route.error().code == ErrorCode::kNotFound ? refusal : route.error());
  std::set<std::string> tried{range.at.queue.broker_name};
  Error last = refusal;
  for (const client::QueueAddress& at : client::writable_queues(topic, *route)) {
    if (!tried.insert(at.queue.broker_name).second) continue;
    auto copy = client::resend_dead_letter(context.broker(at.address),
                                           {.group = group, .offset = -1}, record.bytes);
    if (copy) return ResentCopy{*std::move(copy), at.queue.broker_name};
    last = std::move(copy).error();
    if (!calls_for_another_set(last)) break;
  }
  return std::unexpected(std::move(last));
}

Result<ResentCopy> resend_letter(Context& context, const std::string& group,
                                 const LetterQueue& range) {
  auto copy = client::resend_dead_letter(context.broker(range.at.address),
                                         {group, range.at.queue.queue_id, range.begin});
  if (copy) return ResentCopy{*std::move(copy), range.at.queue.broker_name};
  if (!calls_for_another_set(copy.error())) return std::unexpected(std::move(copy).error());
  return resend_at_another_set(context, group, range, copy.error());
}

// Resends the first dead letter of `range`. A rejection of only this message is not an error.
Result<void> resend_first(Context& context, const std::string& group, const LetterQueue& range,
                          ResendReport& report) {
  if (context.env.stop.stop_requested()) return make_error(ErrorCode::kBusy, "stopped");
  const auto copy = resend_letter(context, group, range);
  if (!copy) {
    const Cause cause = cause_of(copy.error());
    if (is_refusal_of_group(copy.error()) ||
        (cause != Cause::kNotResent && cause != Cause::kNoMessage && cause != Cause::kNoTopic))
      return std::unexpected(copy.error());
    const std::string& why = copy.error().message;
    if (report.refused++ == 0) report.first_refusal = why;
    if (context.options.json) {
      report.refused_list.push_back(
          {{"letter", range.begin}, {"queue", range.name()}, {"error", why}});
    } else {
      context.env.out << fmt::format("{}:{} refused: {}\n", range.name(), range.begin,
                                     printable(why));
    }
    return {};
  }
  ++report.sent;
  if (context.options.json) {
    report.sent_list.push_back({{"letter", range.begin},
                                {"topic", copy->letter.topic},
                                {"broker", copy->broker},
                                {"queue", copy->letter.queue_id},
                                {"offset", copy->letter.offset},
                                {"id", copy->letter.id}});
  } else {
    context.env.out << fmt::format("{}:{} -> {} @{} {}\n", range.name(), range.begin,
                                   copy->letter.topic, copy->letter.offset,
                                   printable(copy->letter.id));
  }
  return {};
}

Outcome resend_ranges(Context& context, const ResendOptions& options, std::span<LetterQueue> rest,
                      ResendReport& report) {
  while (!rest.empty()) {
    LetterQueue& range = rest.front();
    const auto resent = resend_first(context, options.group, range, report);
    if (resent) {
      if (++range.begin == range.end) rest = rest.subspan(1);
      continue;
    }
    const Error& error = resent.error();
    const bool is_apache = error.code == ErrorCode::kUnsupported;
    return fail(
        is_refusal_of_group(error) ? ExitCode::kFailed : exit_code_of(error.code), cause_of(error),
        fmt::format(
            "{} of {} sent; stopped at dead letter {}:{}{}: {}", report.sent, report.selected,
            range.name(), range.begin,
            exit_code_of(error.code) == ExitCode::kUnreachable ? ", which may have been sent" : "",
            is_apache ? "Apache RocketMQ cannot resend to one group" : error.message),
        is_apache || cause_of(error) == Cause::kNotResent
            ? "With --all-groups, dead letters go to every group of their topic."
            : resume_hint(options, rest));
  }
  if (report.refused == 0) return {};
  return fail(ExitCode::kFailed, Cause::kNotResent,
              fmt::format("{} of {} sent, {} refused; the first refusal: {}", report.sent,
                          report.selected, report.refused, report.first_refusal),
              "Fix the cause, then select the refused dead letters with --letter.");
}

}  // namespace

Outcome resend_to_group(Context& context, const ResendOptions& options) {
  // The selection is fixed first, so that messages that fail again are not resent in a loop.
  auto ranges = GANTRY_TRY(select_letters(context, options));
  ResendReport report;
  for (const LetterQueue& range : ranges) report.selected += range.end - range.begin;
  GANTRY_TRY(confirm(
      context, options.yes,
      fmt::format("Resend {} dead letter{} to group {} only?", format_count(report.selected),
                  report.selected == 1 ? "" : "s", options.group)));
  auto outcome = resend_ranges(context, options, ranges, report);
  if (context.options.json) {
    const std::string queue = ranges.front().name();
    print_json(context, {{"group", options.group},
                         {"queue", queue == ranges.back().name() ? queue : ""},
                         {"sent", report.sent_list},
                         {"refused", report.refused_list}});
  } else if (outcome) {
    context.env.out << fmt::format("{} sent to group {}. The dead letters remain in their queue.\n",
                                   format_count(report.sent), options.group);
  }
  return outcome;
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
#include "cli/standby/surplus_export.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "cli/common/broker_settings.h"
#include "cli/common/json_output.h"
#include "cli/common/message_file.h"
#include "cli/common/text.h"
#include "cli/standby/surplus_filter.h"
#include "cli/standby/surplus_source.h"
#include "config/broker_config.h"

namespace gantry::cli {
namespace {

// The JSON key and the explanation of each LeftOut.
constexpr auto kLeftOutTexts = std::to_array<std::pair<const char*, const char*>>({
    {"openTransactions",
     "undecided transactions: the primary lacks them, so check their producers"},
    {"earlierCommits",
     "commits of half messages that the primary has: it asks their producers again"},
    {"earlierRecalls",
     "recalls of timers that the primary has: it delivers them unless recalled again"},
    {"rolledBack", "transactions that were rolled back"},
    {"recalled", "timers that were recalled"},
    {"copies", "delivered or relocated copies: their originals count instead"},
    {"retries",
     "retries and dead letters: the message itself, or a later retry, is delivered again"},
    {"internal", "internal records: offsets, changes to topics and users, traces and replies"},
});

struct ExportedSet {
  std::string name{};
  std::int64_t fork = 0;
  std::vector<std::int64_t> other_forks{};
  std::int64_t messages = 0, first_ms = 0, last_ms = 0, missing_bytes = 0;
  std::map<LeftOut, std::int64_t> left_out{};
};

Result<void> export_set(Context& context, const SurplusSource& source, bool all_commits,
                        PrivateFile& file, ExportedSet& set) {
  const auto settings = GANTRY_TRY(BrokerSettings::read(context.broker(source.address)));
  auto levels = GANTRY_TRY(config::parse_delay_levels(settings.value("messageDelayLevel")));
  const std::int64_t file_bytes =
      parse_bytes(settings.value("mappedFileSizeCommitLog")).value_or(0);
  if (file_bytes <= 0)
    return make_error(ErrorCode::kCorrupt, source.address + " reports no mappedFileSizeCommitLog");
  SurplusFilter filter(LogPosition(set.fork), file_bytes, storage::DelayLevels(std::move(levels)),
                       all_commits);
  const auto preview = [&](const protocol::RecordView& record) {
    filter.preview(record);
    if (set.first_ms == 0) set.first_ms = record.store_timestamp_ms;
    set.last_ms = record.store_timestamp_ms;
    return Result<void>();
  };
  const auto write = [&](const protocol::RecordView& record) {
    auto message = filter.take(record);
    if (!message) return Result<void>();
    message->broker_name = set.name;
    ++set.messages;
    return file.append(to_message_line(*std::move(message)) + '\n');
  };
  GANTRY_TRY(read_surplus(context, source, preview));
  GANTRY_TRY(read_surplus(context, source, write));
  set.left_out = filter.left_out();
  set.missing_bytes = filter.missing_bytes(LogPosition(source.term_and_end.second));
  return {};
}

void warn_of_surplus_doubts(Context& context, const std::vector<ExportedSet>& sets) {
  constexpr std::int64_t kOneIncidentMs = 3'600'000;
  for (const ExportedSet& set : sets) {
    if (set.missing_bytes > 0) {
      context.warn(fmt::format("{}: {} bytes after the fork were expired or corrupt", set.name,
                               set.missing_bytes));
    }
    const auto is_much_later = [&](const ExportedSet& other) {
      return other.first_ms > set.last_ms + kOneIncidentMs;
    };
    if (set.messages > 0 && std::ranges::any_of(sets, is_much_later)) {
      context.warn(set.name +
                   ": its messages may be from an earlier rejoin, and already sent; "
                   "--broker selects one broker set");
    }
  }
}

Json report_export(Context& context, const std::vector<ExportedSet>& sets,
                   const std::string& path) {
  Json list = Json::array();
  std::string text;
  std::int64_t total = 0;
  for (const ExportedSet& set : sets) {
    total += set.messages;
    text += fmt::format("{}: {} messages after the fork at {}, stored from {} to {}\n",
                        printable(set.name), format_count(set.messages), set.fork,
                        format_time(set.first_ms), format_time(set.last_ms));
    if (!set.left_out.empty()) text += "  Left out:\n";
    Json left_out = Json::object();
    for (const auto& [reason, count] : set.left_out) {
      const auto& [key, explanation] = kLeftOutTexts.at(std::to_underlying(reason));
      left_out[key] = count;
      text += fmt::format("  {:>7}  {}\n", format_count(count), explanation);
    }
    if (!set.other_forks.empty())
      text += fmt::format("  Other forks, for --fork: {}\n", fmt::join(set.other_forks, ", "));
    list.push_back({{"set", set.name},
                    {"fork", set.fork},
                    {"otherForks", set.other_forks},
                    {"messages", set.messages},
                    {"firstMs", set.first_ms},
                    {"lastMs", set.last_ms},
                    {"missingBytes", set.missing_bytes},
                    {"leftOut", left_out}});
  }
  text += fmt::format("Saved {} messages in {}.\n", format_count(total), printable(path));
  if (total > 0) text += fmt::format("Send them with: gantry produce --file {}\n", printable(path));
  if (!context.options.json) context.env.out << text;
  return {{"file", path}, {"messages", total}, {"sets", list}};
}

}  // namespace

std::expected<Json, Failure> export_surplus(Context& context,
                                            const std::vector<client::SiteSet>& sets,
                                            const SurplusOptions& options, PrivateFile& file) {
  std::vector<ExportedSet> exported;
  for (const client::SiteSet& set : sets) {
    if (std::ssize(set.members) < set.members.front().members_expected)
      context.warn(set.name + ": a member is down, and it may have further messages");
    const auto sources = surplus_sources(set);
    if (options.fork >= 0 && !sources.contains(options.fork)) {
      return fail(ExitCode::kNotFound, Cause::kNoMessage,
                  fmt::format("{} has no surplus of a fork at {}", set.name, options.fork),
                  "Without --fork, the command lists the forks.");
    }
    if (sources.empty()) continue;
    ExportedSet one{.name = set.name,
                    .fork = options.fork >= 0 ? options.fork : sources.rbegin()->first};
    for (const auto& [fork, source] : sources) {
      if (fork != one.fork) one.other_forks.push_back(fork);
    }
    const auto done = export_set(context, sources.at(one.fork), options.all_commits, file, one);
    if (!done) {
      return fail(done.error(),
                  "No file was written. Try again with `gantry standby surplus FILE`, inside the "
                  "site if possible: an external address leads to only one member.");
    }
    exported.push_back(std::move(one));
  }
  GANTRY_TRY(file.commit());
  warn_of_surplus_doubts(context, exported);
  return report_export(context, exported, file.path());
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>

#include <algorithm>
#include <limits>

#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/refusal.h"
#include "cli/common/text.h"
#include "cli/common/wait.h"
#include "cli/top/top_view.h"

namespace gantry::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

struct TopOptions {
  bool once = false;
  milliseconds wanted_interval{1000};

  milliseconds interval() const { return std::max(wanted_interval, milliseconds(10)); }
};

TopPage page_of(const TopData& data, TopOrder order) {
  TopPage page{data.sets(), data.topics(), data.groups()};
  sort_page(page, order);
  return page;
}

Json page_json(const TopPage& page) {
  Json sets = Json::array();
  for (const SetRow& set : page.sets) {
    Json json = {{"cluster", set.cluster},     {"broker", set.name},     {"leader", set.leader},
                 {"members", set.members},     {"inPerS", set.in_per_s}, {"outPerS", set.out_per_s},
                 {"diskRatio", set.disk_ratio}};
    if (!set.error.empty()) json["error"] = set.error;
    sets.push_back(std::move(json));
  }
  Json topics = Json::array();
  for (const TopicRow& topic : page.topics) {
    topics.push_back({{"topic", topic.topic},
                      {"inPerS", topic.in_per_s.value_or(0)},
                      {"messages", topic.messages}});
  }
  Json groups = Json::array();
  for (const GroupRow& group : page.groups) {
    groups.push_back({{"group", group.group}, {"lag", group.lag}, {"outPerS", group.out_per_s}});
  }
  return {{"brokerSets", sets}, {"topics", topics}, {"groups", groups}};
}

// Rates need two samples. Both cover everything, however long that takes.
Outcome show_once(Context& context, const TopOptions& options) {
  constexpr milliseconds kAsLongAsItTakes = std::chrono::hours(1);
  TopData data(context);
  GANTRY_TRY(data.refresh(kAsLongAsItTakes));
  sleep_until(context.env.stop, steady_clock::now() + options.interval());
  GANTRY_TRY(data.refresh(kAsLongAsItTakes));
  const TopPage page = page_of(data, TopOrder::kNumbers);
  if (context.options.json) {
    print_json(context, page_json(page));
  } else if (page.sets.empty()) {
    context.env.out << fmt::format("No broker is registered at {}.\n", context.options.namesrv);
  } else {
    context.env.out << page_text(page, std::numeric_limits<std::size_t>::max());
  }
  const auto silent =
      std::ranges::find_if(page.sets, [](const SetRow& s) { return !s.error.empty(); });
  if (silent == page.sets.end()) return {};
  if (is_access_refusal(silent->error)) return fail_for_cluster(silent->error);
  return fail(ExitCode::kUnreachable, Cause::kUnreachable,
              fmt::format("the leader of {} does not respond: {}", silent->name, silent->error),
              "Is it running, and can its address be reached from here? See: gantry cluster");
}

// A briefly unreachable broker or NameServer is shown as a remark and does not end the command.
Outcome show_live(Context& context, const TopOptions& options) {
  TopData data(context);
  GANTRY_TRY(data.refresh(options.interval()));
  const auto screen = context.env.open_screen();
  TopOrder order = TopOrder::kNumbers;
  std::string remark;
  auto next = steady_clock::now() + options.interval();
  while (!context.env.stop.stop_requested()) {
    const std::string head =
        fmt::format("{}  {}\n\n", format_time(context.env.clock.wall_ms()).substr(0, 19),
                    remark.empty() ? "q quit, b busiest first, n by name" : printable(remark));
    const std::size_t lines = std::max<std::size_t>(screen->lines(), 3) - 2;
    screen->show(head + page_text(page_of(data, order), lines));
    const auto wait = std::chrono::ceil<milliseconds>(next - steady_clock::now());
    const auto key = screen->key(std::max(wait, milliseconds(0)));
    if (key == 'q') break;
    if (key == 'b') order = TopOrder::kNumbers;
    if (key == 'n') order = TopOrder::kNames;
    if (const auto now = steady_clock::now(); now >= next) {
      const auto refreshed = data.refresh(options.interval() / 2);
      remark = refreshed ? "" : refreshed.error().message;
      next = std::max(now + options.interval(), steady_clock::now());
    }
  }
  return {};
}

}  // namespace

void add_top_command(Command app, Context& context) {
  auto options = std::make_shared<TopOptions>();
  Command command = add_command(
      app, context, "top", "Watch broker sets, topic rates and consumer lag live",
      "  gantry top                    live view; q quits\n"
      "  gantry top --once             print once\n"
      "  gantry top --json | jq '.groups[] | select(.lag > 1000)'\n",
      [&context, options] {
        const bool live = !options->once && !context.options.json && context.env.open_screen;
        return live ? show_live(context, *options) : show_once(context, *options);
      });
  command.add_flag("--once", options->once,
                   "Print once and exit (the default if stdout is not a terminal)");
  command.add_duration("--interval", options->wanted_interval, "Refresh interval",
                       {.min = milliseconds(1)});
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
// Pending delayed messages. Timers are in the topic rmq_sys_wheel_timer, in order of arrival, and
// brokers count them by topic. Each delay level has a queue of SCHEDULE_TOPIC_XXXX.
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "base/decimal.h"
#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/table.h"
#include "cli/common/text.h"
#include "config/broker_config.h"
#include "config/source.h"
#include "protocol/properties.h"
#include "protocol/timer_bodies.h"
#include "storage/timer_order.h"

namespace gantry::cli {
namespace {

namespace property = protocol::property;
using client::Message;

constexpr std::string_view kTimerTopic = "rmq_sys_wheel_timer";
constexpr std::string_view kScheduleTopic = "SCHEDULE_TOPIC_XXXX";
// TIMER_OUT_MS names the second before the one in which a message is due.
constexpr std::int64_t kOutBeforeMs = 1000;

struct TimerOptions {
  std::string topic;
  int count_max = 20;
  int scan = 10'000;
  BrokerFilter brokers;
};

struct Timer {
  std::int64_t due_ms = 0;
  std::string topic;
  std::string broker;
  std::string id;
  std::string tag;
  std::string keys;
};

struct Timers {
  std::map<std::string, std::int64_t> waiting;  // by topic
  std::vector<Timer> next;                      // by time
  std::int64_t unseen = 0;                      // records of the timer topic that were not read
  std::int64_t unattributed = 0;                // messages with a delay level that were not read
};

std::int64_t due_ms_of(const Message& record) {
  return leading_number<std::int64_t>(record.property(property::kTimerOutMs)) + kOutBeforeMs;
}

// The pending timers of one broker. A moved record replaces its original, and a recall removes the
// timers of its time that were sent before it.
class Waiting {
 public:
  Waiting(std::string broker, std::int64_t now_ms) : broker_(std::move(broker)), now_ms_(now_ms) {}

  void add(const Message& record) {
    const std::int64_t due_ms = due_ms_of(record);
    if (due_ms <= now_ms_) return;
    const std::string topic(record.property(property::kRealTopic));
    std::string_view recalled = record.property(property::kTimerRecalledKey);
    // Releases of Apache RocketMQ before 5.5 name the topic, too.
    if (recalled.starts_with(topic + '+')) recalled.remove_prefix(topic.size() + 1);
    const std::string id(recalled.empty() ? record.id() : recalled);
    std::string properties;
    for (const auto& [name, value] : record.properties)
      protocol::append_property(properties, name, value);
    const LogPosition order = storage::send_order(properties, record.prepared_transaction_offset,
                                                  LogPosition(record.position));
    Sends& sends = sends_[{topic, id, due_ms}];
    if (!recalled.empty()) {
      sends.recalled_below = std::max(sends.recalled_below, order);
      return;
    }
    sends.last = std::max(sends.last, order);
    sends.timer = {
        due_ms, topic, broker_, id, std::string(record.tag()), std::string(record.keys())};
  }
  void move_to(std::vector<Timer>& all) {
    for (auto& [name, sends] : sends_) {
      if (sends.last >= sends.recalled_below) all.push_back(std::move(sends.timer));
    }
  }

 private:
  struct Sends {
    Timer timer;
    LogPosition last{-1}, recalled_below{0};
  };

  const std::string broker_;
  const std::int64_t now_ms_;
  std::map<std::tuple<std::string, std::string, std::int64_t>, Sends> sends_;  // topic, id and time
};

template <class Visit>
Outcome read_range(Context& context, client::Broker& broker, const protocol::MessageQueue& queue,
                   std::int64_t offset, std::int64_t end, Visit visit) {
  while (offset < end && !context.env.stop.stop_requested()) {
    constexpr std::int64_t kAtOnce = 32;
    const auto pulled =
        GANTRY_TRY(broker.pull(queue, offset, static_cast<int>(std::min(kAtOnce, end - offset))));
    for (const Message& record : pulled.messages) visit(record);
    if (pulled.answer.next_offset <= offset) break;
    offset = pulled.answer.next_offset;
  }
  return {};
}

// In milliseconds; never empty.
std::vector<std::int64_t> level_delays(Context& context, client::Broker& broker) {
  const auto entries = config::parse_properties(broker.configuration().value_or(""));
  for (const config::Entry& entry : entries.value_or(std::vector<config::Entry>())) {
    if (entry.key != "messageDelayLevel") continue;
    if (auto delays = config::parse_delay_levels(entry.value); delays && !delays->empty())
      return *std::move(delays);
  }
  context.warn(fmt::format(
      "messageDelayLevel of {} cannot be read, so due times assume the default", broker.address()));
  return *config::parse_delay_levels(config::BrokerConfig().message_delay_level);
}

// The pending offsets [first, second), by queue id.
using PendingLevels = std::map<std::int32_t, std::pair<std::int64_t, std::int64_t>>;

Result<PendingLevels> pending_levels(client::Broker& broker) {
  PendingLevels levels;
  // Apache RocketMQ reports the progress of a level only after its first delivery.
  const auto stats = broker.topic_stats(kScheduleTopic);
  if (!stats && stats.error().code == ErrorCode::kNotFound) return levels;
  if (!stats) return std::unexpected(stats.error());
  for (const auto& [queue, offsets] : stats->offset_table) {
    levels[queue.queue_id] = {offsets.min_offset, offsets.max_offset};
  }
  const auto info = GANTRY_TRY(broker.runtime_info());
  constexpr std::string_view kProgress = "scheduleMessageOffset_";  // "next,end"
  for (const auto& [key, value] : info) {
    if (!key.starts_with(kProgress)) continue;
    const auto id =
        static_cast<std::int32_t>(leading_number<std::int64_t>(key.substr(kProgress.size())) - 1);
    levels[id] = {std::max(levels[id].first, leading_number<std::int64_t>(value)),
                  leading_number<std::int64_t>(value.substr(value.find(',') + 1))};
  }
  std::erase_if(levels,
                [](const auto& level) { return level.second.first >= level.second.second; });
  return levels;
}

Outcome read_levels(Context& context, const TimerOptions& options, const BrokerNode& node,
                    Timers& timers) {
  client::Broker broker = context.broker(node.address);
  const auto levels = GANTRY_TRY(pending_levels(broker));
  if (levels.empty()) return {};
  const std::vector<std::int64_t> delays = level_delays(context, broker);
  for (const auto& [id, range] : levels) {
    // The queue of a level that is no longer configured cannot be pulled.
    const bool is_configured = id >= 0 && id < std::ssize(delays);
    const std::int64_t end =
        is_configured ? std::min(range.second, range.first + options.scan) : range.first;
    timers.unattributed += range.second - end;
    const auto add = [&, level = static_cast<std::size_t>(id)](const Message& record) {
      const std::string topic(record.property(property::kRealTopic));
      if (!options.topic.empty() && topic != options.topic) return;
      ++timers.waiting[topic];
      timers.next.push_back({record.store_timestamp_ms + delays[level], topic, node.name,
                             std::string(record.id()), std::string(record.tag()),
                             std::string(record.keys())});
    };
    GANTRY_TRY(read_range(context, broker, {std::string(kScheduleTopic), node.name, id},
                          range.first, end, add));
  }
  return {};
}

Outcome read_timers(Context& context, const TimerOptions& options, const BrokerNode& node,
                    Timers& timers) {
  client::Broker broker = context.broker(node.address);
  const auto metrics = broker.timer_metrics();
  if (!metrics && metrics.error().code == ErrorCode::kUnsupported) return {};  // RocketMQ 4
  if (!metrics) return fail(metrics.error());
  for (const auto& [topic, counted] : metrics->topics) {
    if (counted.count > 0 && (options.topic.empty() || topic == options.topic)) {
      timers.waiting[topic] += counted.count;
    }
  }
  const protocol::MessageQueue queue{std::string(kTimerTopic), node.name, 0};
  const auto begin = GANTRY_TRY(broker.min_offset(queue));
  const auto end = GANTRY_TRY(broker.max_offset(queue));
  Waiting waiting(node.name, context.env.clock.wall_ms());
  const std::int64_t offset = std::max(begin, end - options.scan);
  timers.unseen += offset - begin;
  auto read = read_range(context, broker, queue, offset, end,
                         [&](const Message& record) { waiting.add(record); });
  waiting.move_to(timers.next);
  return read;
}

void print(Context& context, const TimerOptions& options, const Timers& timers,
           std::int64_t total) {
  const std::int64_t now_ms = context.env.clock.wall_ms();
  Table next({{"DUE"}, {"IN"}, {"TOPIC"}, {"BROKER"}, {"MESSAGE"}, {"TAG"}, {"KEYS"}});
  for (const Timer& timer : timers.next) {
    next.add({format_time(timer.due_ms),
              format_age(std::max<std::int64_t>(0, timer.due_ms - now_ms)), timer.topic,
              timer.broker, timer.id, timer.tag, timer.keys});
  }
  if (next.rows() > 0) context.env.out << next.text();
  if (total == 0 &&
      timers.unattributed == 0) {  // Apache RocketMQ counts a message only after a delay
    if (next.rows() > 0) return;
    context.env.out << fmt::format("No timer message{}{} is pending.\n",
                                   options.topic.empty() ? "" : " of topic ", options.topic);
    return;
  }
  Table waiting({{"TOPIC"}, {"WAITING", Align::kRight}});
  for (const auto& [topic, count] : timers.waiting) waiting.add({topic, format_count(count)});
  if (timers.unattributed > 0) waiting.add({"(not scanned)", format_count(timers.unattributed)});
  context.env.out << (next.rows() > 0 ? "\n" : "") << waiting.text();
}

Outcome list_timers(Context& context, const TimerOptions& options) {
  const auto masters = GANTRY_TRY(context.masters(options.brokers));
  Timers timers;
  for (const BrokerNode& node : masters) {
    GANTRY_TRY(read_levels(context, options, node, timers));
    GANTRY_TRY(read_timers(context, options, node, timers));
  }
  std::erase_if(timers.next, [&](const Timer& timer) {
    return !options.topic.empty() && timer.topic != options.topic;
  });
  std::int64_t total = 0;
  for (const auto& [topic, count] : timers.waiting) total += count;
  const bool missing = timers.unseen > 0 && std::cmp_less(timers.next.size(), total);
  std::ranges::sort(timers.next, {}, &Timer::due_ms);
  timers.next.resize(std::min(timers.next.size(), static_cast<std::size_t>(options.count_max)));
  if (missing) {
    context.warn(
        fmt::format("only the newest {} messages were scanned; others may be due earlier. Raise "
                    "--scan to see more",
                    options.scan));
  }
  if (timers.unattributed > 0) {
    if (options.topic.empty()) total += timers.unattributed;
    context.warn(
        fmt::format("{} more messages with a delay level were not scanned, so their topics are "
                    "unknown. Raise --scan to see more",
                    timers.unattributed));
  }
  if (context.options.json) {
    Json list = Json::array();
    for (const Timer& timer : timers.next) {
      list.push_back({{"dueMs", timer.due_ms},
                      {"topic", timer.topic},
                      {"broker", timer.broker},
                      {"id", timer.id},
                      {"tag", timer.tag},
                      {"keys", timer.keys}});
    }
    print_json(context, {{"waiting", total},
                         {"waitingByTopic", timers.waiting},
                         {"next", list},
                         {"complete", !missing && timers.unattributed == 0}});
    return {};
  }
  print(context, options, timers, total);
  return {};
}

}  // namespace

void add_timer_commands(Command app, Context& context) {
  Command family = add_family(app, "timer", "Inspect messages with a timer or a delay level");

  auto options = std::make_shared<TimerOptions>();
  Command list = add_command(family, context, "list",
                             "List the next delayed messages due, and the number pending per topic",
                             "  gantry timer list\n"
                             "  gantry timer list --topic reminders --limit 100\n",
                             [&context, options] { return list_timers(context, *options); });
  list.add_option("-t,--topic", options->topic, "Only messages for this topic").type_name("TOPIC");
  list.add_limit(options->count_max, "Maximum number of messages to list", "--max")
      .positive()
      .show_default();
  list.add_option("--scan", options->scan,
                  "Messages to scan on each broker, for timers and for each delay level")
      .positive()
      .show_default();
  add_broker_filter(list, options->brokers);
}

}  // namespace gantry::cli

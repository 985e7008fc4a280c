// SPDX-License-Identifier: Apache-2.0
#include "cli/bench/bench_runs.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <random>
#include <set>
#include <utility>

#include "cli/bench/bench_report.h"
#include "cli/bench/consume_load.h"
#include "cli/bench/pop_load.h"
#include "cli/bench/produce_load.h"
#include "cli/bench/receive_load.h"
#include "cli/bench/request_load.h"
#include "cli/common/broker_settings.h"
#include "cli/common/confirm.h"
#include "cli/common/group_data.h"
#include "cli/common/json_output.h"
#include "cli/common/places.h"
#include "cli/common/text.h"
#include "cli/common/wait.h"
#include "client/send_request.h"
#include "net/connection.h"
#include "process/open_files.h"

namespace gantry::cli {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds kDefaultDuration{10};

// Returns when the run must end. A run that is limited only by a count gets 24 hours.
steady_clock::time_point deadline(const BenchOptions& options, steady_clock::time_point begin) {
  if (options.duration.count() > 0) return begin + options.duration;
  if (options.count > 0) return begin + std::chrono::hours(24);
  return begin + kDefaultDuration;
}

using Queues = std::vector<client::QueueAddress>;

// Returns the queues that `choose` finds in the topic's route. Fails if there are none.
std::expected<Queues, Failure> queues_of(Context& context, const std::string& topic,
                                         decltype(client::writable_queues)& choose,
                                         std::string_view kind) {
  const auto route = GANTRY_TRY(context.route(topic));
  Queues queues = choose(topic, route);
  if (!queues.empty()) return queues;
  return fail(ExitCode::kFailed, Cause::kNoQueue,
              fmt::format("topic {} has no {} queue", topic, kind),
              fmt::format("See its permission with: gantry topic describe {}", topic));
}

std::expected<Queues, Failure> writable(Context& context, const std::string& topic) {
  return queues_of(context, topic, client::writable_queues, "writable");
}

std::expected<Queues, Failure> writable(Context& context, const std::set<std::string>& topics) {
  Queues all;
  for (const std::string& topic : topics) {
    const auto queues = GANTRY_TRY(writable(context, topic));
    all.insert(all.end(), queues.begin(), queues.end());
  }
  return all;
}

std::expected<Queues, Failure> readable(Context& context, const std::string& topic) {
  return queues_of(context, topic, client::readable_queues, "readable");
}

std::expected<std::vector<std::pair<std::string, std::string>>, Failure> parse_properties(
    const std::vector<std::string>& texts) {
  client::OutgoingMessage message;
  for (const std::string& text : texts) {
    auto property = parse_property(text);
    if (!property) return bad_usage(property.error().message);
    message.properties.push_back(std::move(*property));
  }
  // Reject invalid properties before the first message is sent.
  if (const auto text = client::property_text(message, "ID"); !text) {
    return bad_usage(text.error().message);
  }
  return std::move(message.properties);
}

std::expected<ProduceLoadOptions, Failure> produce_options(const Context& context,
                                                           const BenchOptions& options) {
  const auto bytes = parse_bytes(options.size);
  if (!bytes) return bad_usage("--size: " + bytes.error().message);
  auto properties = GANTRY_TRY(parse_properties(options.properties));
  ProduceLoadOptions load;
  load.security = context.security();
  load.deliver_after = options.deliver_after;
  load.properties = std::move(properties);
  load.body_bytes = *bytes;
  load.threads = options.threads;
  load.connections = options.connections;
  load.inflight = options.inflight;
  load.batch = options.send_batch;
  load.count = options.count;
  load.rate = options.rate;
  load.timeout = std::chrono::milliseconds(context.options.timeout_ms);
  return load;
}

// Runs a load second by second until it finishes or its time is up. `wait` waits for the load to
// finish, and `take` collects its statistics.
template <class Wait, class Take>
void run_seconds(Context& context, const BenchOptions& options, BenchReport& report, Wait&& wait,
                 Take&& take) {
  if (options.warmup.count() > 0) {
    wait(steady_clock::now() + options.warmup);
    take();
  }
  report.begin();
  const auto begin = steady_clock::now();
  const auto end = deadline(options, begin);
  for (auto tick = begin + std::chrono::seconds(1);; tick += std::chrono::seconds(1)) {
    const bool done = wait(std::min(tick, end));
    const auto now = steady_clock::now();
    if (done || now >= end || context.env.stop.stop_requested()) return;
    report.add(take());
    if (report.failed_only()) return;  // e.g. an invalid expression, which is always rejected
  }
}

Outcome finish(Context& context, const BenchReport& report) {
  if (context.options.json) {
    print_json(context, report.json());
  } else {
    context.env.out << report.text();
  }
  context.env.out << std::flush;
  return report.outcome();
}

// Returns the flushDiskType of the brokers, or several if they differ. It is "unknown" if the user
// may not read their settings.
std::string flush_mode_of(Context& context, const Queues& queues) {
  std::set<std::string> addresses, modes;
  for (const client::QueueAddress& queue : queues) addresses.insert(queue.address);
  for (const std::string& address : addresses) {
    const auto settings = BrokerSettings::read(context.broker(address));
    modes.insert(settings ? settings->value("flushDiskType") : "unknown");
  }
  return fmt::format("{}", fmt::join(modes, ", "));
}

// The leader may have changed after failures.
void follow_route(Context& context, const std::set<std::string>& topics, const LoadStats& stats,
                  ProduceLoad& load) {
  if (stats.errors == 0) return;
  if (const auto queues = writable(context, topics)) load.set_queues(*queues);
}

// --- produce ---

// --- consume ---

std::expected<std::vector<ConsumeLoad::Start>, Failure> starts(Context& context,
                                                               const std::string& topic,
                                                               const Place& from, bool to_the_end) {
  auto queues = GANTRY_TRY(readable(context, topic));
  std::vector<ConsumeLoad::Start> starts;
  for (client::QueueAddress& queue : queues) {
    client::Broker broker = context.broker(queue.address);
    const auto offset = offset_of(broker, queue.queue, from);
    if (!offset) return fail(offset.error());
    ConsumeLoad::Start start{std::move(queue), *offset, {}};
    if (to_the_end) {
      const auto max = broker.max_offset(start.queue.queue);
      if (!max) return fail(max.error());
      start.stop_at = *max;
    }
    starts.push_back(std::move(start));
  }
  return starts;
}

ConsumeLoadOptions consume_options(const Context& context, const BenchOptions& options) {
  ConsumeLoadOptions load;
  load.security = context.security();
  load.pull.messages_max = options.batch;
  if (!options.sql.empty()) {
    load.pull.expression = options.sql;
    load.pull.expression_type = "SQL92";
  }
  load.threads = options.threads;
  load.connections = options.connections;
  load.count = options.count;
  return load;
}

// Runs a load until it finishes or its time is up, and prints the report.
template <class Load>
Outcome watch(Context& context, const BenchOptions& options, Load& load,
              std::string flush_mode = {}) {
  BenchReport report(context, "received", options.progress, std::move(flush_mode));
  run_seconds(
      context, options, report,
      [&](steady_clock::time_point until) { return load.wait_done(context.env.stop, until); },
      [&] { return load.take_stats(); });
  report.end();
  report.add(load.take_stats());
  return finish(context, report);
}

// A pop acknowledges its messages, so the group's own consumers would never see them.
Outcome confirm_taking(Context& context, const BenchOptions& options,
                       const client::QueueAddress& queue) {
  if (options.yes || options.group == BenchOptions().group) return {};
  if (!GANTRY_TRY(context.broker(queue.address).subscription(options.group, options.topic)))
    return {};
  return confirm(context, false,
                 fmt::format("Group {} has consumers of its own. Discard its messages of {}?",
                             options.group, options.topic));
}

// --- request and reply ---

// --- both ---

// `missing` counts the sent messages that have not arrived, including those of the warm-up.
Outcome finish_both(Context& context, const BenchReport& sent, const BenchReport& received,
                    std::int64_t missing) {
  if (context.options.json) {
    print_json(context, {{"sent", sent.json()}, {"received", received.json()}});
  } else {
    context.env.out << sent.text() << '\n' << received.text();
  }
  context.env.out << std::flush;
  GANTRY_TRY(sent.outcome());
  GANTRY_TRY(received.outcome());
  if (missing <= 0 || context.env.stop.stop_requested()) return {};
  return fail(ExitCode::kFailed, Cause::kPartlyDone,
              fmt::format("{} messages that were sent have not arrived", format_count(missing)));
}

// Sends while `consumer` waits. The consumer must receive each message `copies` times.
template <class Consumer>
Outcome exchange_messages(Context& context, const BenchOptions& options,
                          const std::set<std::string>& topics, const ProduceLoadOptions& sending,
                          Consumer& consumer, int copies) {
  const auto queues = GANTRY_TRY(writable(context, topics));
  std::string flush_mode = flush_mode_of(context, queues);
  ProduceLoad producer(sending, queues);
  if (sending.is_application) producer.connect_and_start(context.env.stop);
  BenchReport sent(context, "sent", false, std::move(flush_mode));
  BenchReport received(context, "received", options.progress);
  std::int64_t sent_before = 0;  // in the warm-up
  std::int64_t received_before = 0;
  bool counting = options.warmup.count() == 0;
  run_seconds(
      context, options, received,
      [&](steady_clock::time_point until) { return producer.wait_done(context.env.stop, until); },
      [&] {
        const LoadStats stats = producer.take_stats();
        follow_route(context, topics, stats, producer);
        LoadStats arrived = consumer.take_stats();
        if (counting) {
          sent.add(stats);
        } else {
          counting = true;
          sent_before = stats.messages;
          received_before = arrived.messages;
          sent.begin();
        }
        return arrived;
      });
  producer.finish();
  sent.end();
  sent.add(producer.take_stats());
  const std::int64_t all = copies * (sent_before + sent.total().messages);
  consumer.wait_count(all, context.env.stop,
                      steady_clock::now() + std::chrono::milliseconds(context.options.timeout_ms));
  received.end();
  received.add(consumer.take_stats());
  return finish_both(context, sent, received, all - received_before - received.total().messages);
}

std::string new_mark_prefix() { return fmt::format("{:08x}-", std::random_device{}()); }

// --- application ---

std::vector<std::string> numbered_groups(std::string_view kind, int count) {
  std::vector<std::string> groups;
  groups.reserve(static_cast<std::size_t>(count));
  for (int i = 1; i <= count; ++i) groups.push_back(fmt::format("GANTRY_BENCH_{}_{}", kind, i));
  return groups;
}

Outcome with_push_consumers(Context& context, const BenchOptions& options,
                            const std::set<std::string>& topics,
                            const ProduceLoadOptions& sending) {
  std::vector<ConsumeLoad::Start> all;
  for (const std::string& topic : topics) {
    const auto begin = GANTRY_TRY(starts(context, topic, {Place::Kind::kLatest, 0}, false));
    all.insert(all.end(), begin.begin(), begin.end());
  }
  ConsumeLoadOptions consume = consume_options(context, options);
  consume.count = 0;
  consume.groups = numbered_groups("PUSH", options.groups);
  consume.mark_prefix = sending.mark_prefix;
  ConsumeLoad consumer(consume, all);
  return exchange_messages(context, options, topics, sending, consumer, options.groups);
}

Outcome with_grpc_consumers(Context& context, const BenchOptions& options,
                            const std::set<std::string>& topics,
                            const ProduceLoadOptions& sending) {
  const auto queues = GANTRY_TRY(writable(context, topics));
  ReceiveLoad consumer({.grpc = sending.grpc,
                        .groups = numbered_groups("GRPC", options.groups),
                        .mark_prefix = sending.mark_prefix,
                        .threads = options.threads,
                        .timeout = sending.timeout},
                       queues);
  consumer.wait_started(context.env.stop);
  if (const LoadStats stats = consumer.take_stats(); stats.errors > 0) {
    return fail(ExitCode::kFailed, Cause::kPartlyDone,
                fmt::format("the gRPC consumers cannot start: {}",
                            stats.error_kinds.begin()->second.example));
  }
  return exchange_messages(context, options, topics, sending, consumer, options.groups);
}

}  // namespace

Outcome bench_produce(Context& context, const BenchOptions& options) {
  const auto load_options = GANTRY_TRY(produce_options(context, options));
  const auto queues = GANTRY_TRY(writable(context, options.topic));
  BenchReport report(context, "sent", options.progress, flush_mode_of(context, queues));
  ProduceLoad load(load_options, queues);
  run_seconds(
      context, options, report,
      [&](steady_clock::time_point until) { return load.wait_done(context.env.stop, until); },
      [&] {
        LoadStats stats = load.take_stats();
        follow_route(context, {options.topic}, stats, load);
        return stats;
      });
  load.finish();
  report.end();
  report.add(load.take_stats());
  return finish(context, report);
}

Outcome bench_consume(Context& context, const BenchOptions& options) {
  const auto place = parse_place(options.from, context.env.clock.wall_ms());
  if (!place) return bad_usage("--from: " + place.error().message);
  const bool waits = options.duration.count() > 0 || options.count > 0;
  const auto queues = GANTRY_TRY(starts(context, options.topic, *place, !waits));
  BenchOptions bounded = options;
  if (!waits) bounded.duration = std::chrono::days(1);  // stops at the queues' ends
  ConsumeLoad load(consume_options(context, options), queues);
  return watch(context, bounded, load);
}

Outcome bench_pop(Context& context, const BenchOptions& options) {
  const auto queues = GANTRY_TRY(readable(context, options.topic));
  GANTRY_TRY(confirm_taking(context, options, queues.front()));
  PopLoadOptions load_options;
  load_options.security = context.security();
  load_options.topic = options.topic;
  load_options.pop.group = options.group;
  load_options.pop.messages_max = options.batch;
  load_options.threads = options.threads;
  load_options.connections = options.connections;
  load_options.count = options.count;
  load_options.timeout = std::chrono::milliseconds(context.options.timeout_ms);
  std::string flush_mode = flush_mode_of(context, queues);
  PopLoad load(load_options, queues);
  return watch(context, options, load, std::move(flush_mode));
}

Outcome bench_request(Context& context, const BenchOptions& options) {
  const auto bytes = parse_bytes(options.size);
  if (!bytes) return bad_usage("--size: " + bytes.error().message);
  const auto queues = GANTRY_TRY(writable(context, options.topic));
  const auto begin = GANTRY_TRY(starts(context, options.topic, {Place::Kind::kLatest, 0}, false));
  RequestLoadOptions load_options;
  load_options.security = context.security();
  load_options.topic = options.topic;
  load_options.body_bytes = *bytes;
  load_options.threads = options.threads;
  load_options.connections = options.connections;
  load_options.inflight = options.inflight;
  load_options.count = options.count;
  load_options.timeout = std::chrono::milliseconds(context.options.timeout_ms);
  BenchReport report(context, "answered", options.progress, flush_mode_of(context, queues));
  RequestLoad load(load_options, queues, begin);
  run_seconds(
      context, options, report,
      [&](steady_clock::time_point until) { return load.wait_done(context.env.stop, until); },
      [&] { return load.take_stats(); });
  load.finish();
  report.end();
  report.add(load.take_stats());
  return finish(context, report);
}

Outcome bench_both(Context& context, const BenchOptions& options) {
  auto sending = GANTRY_TRY(produce_options(context, options));
  const auto begin = GANTRY_TRY(starts(context, options.topic, {Place::Kind::kLatest, 0}, false));
  ConsumeLoadOptions consume = consume_options(context, options);
  consume.count = 0;
  consume.mark_prefix = sending.mark_prefix = new_mark_prefix();
  ConsumeLoad consumer(consume, begin);
  return exchange_messages(context, options, {options.topic}, sending, consumer, 1);
}

Outcome bench_application(Context& context, const BenchOptions& options) {
  auto sending = GANTRY_TRY(produce_options(context, options));
  process::raise_open_files_limit();
  sending.is_application = true;
  sending.mark_prefix = new_mark_prefix();
  std::set<std::string> topics(options.topics.begin(), options.topics.end());
  if (topics.empty() && !options.grpc.empty())
    return bad_usage(
        fmt::format("--grpc needs a topic, because {} is a system topic", kBenchTopic));
  if (topics.empty()) topics.insert(kBenchTopic);
  if (options.grpc.empty()) return with_push_consumers(context, options, topics, sending);
  if (const auto address = net::parse_host_port(options.grpc); !address) {
    return bad_usage("--grpc: " + address.error().message);
  }
  sending.grpc = {.address = options.grpc,
                  .layer = context.security().layer,
                  .user = {.user = context.options.user, .password = context.options.password}};
  return with_grpc_consumers(context, options, topics, sending);
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
#include <fmt/core.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <istream>
#include <random>
#include <sstream>
#include <utility>

#include "base/ascii.h"
#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/message_file.h"
#include "cli/common/progress.h"
#include "cli/common/text.h"
#include "cli/common/wait.h"
#include "client/producer.h"
#include "protocol/codes.h"

namespace gantry::cli {
namespace {

using client::OutgoingMessage;
using client::Producer;
using std::chrono::steady_clock;

struct ProduceOptions {
  std::string topic;
  std::string file;
  std::int64_t skip = 0;
  std::vector<std::string> bodies;
  std::string tag;
  std::vector<std::string> keys;
  std::vector<std::string> properties;
  std::string sharding_key;
  std::string key_separator;
  std::string group = "GANTRY_CLI_PRODUCER";
  std::string deliver_at;
  std::chrono::milliseconds deliver_after{-1};  // negative if not given
  int delay_level = 0;
  std::int64_t repeat = 1;
  double rate = 0;
  std::chrono::milliseconds retry = std::chrono::seconds(10);
  bool quiet = false;
  bool whole_input = false;
};

// The source of message bodies: the arguments, or the lines of stdin.
class Bodies {
 public:
  Bodies(Context& context, const ProduceOptions& options) : context_(context), options_(options) {}

  bool next(std::string& body) {
    if (context_.env.stop.stop_requested()) return false;
    if (options_.whole_input) {
      if (taken_++ > 0) return false;
      std::ostringstream all;
      all << context_.env.in.rdbuf();
      body = std::move(all).str();
      return true;
    }
    if (options_.bodies.empty()) return next_line(body);
    const auto count = static_cast<std::int64_t>(options_.bodies.size());
    if (taken_ >= count * options_.repeat) return false;
    body = options_.bodies[static_cast<std::size_t>(taken_ % count)];
    ++taken_;
    return true;
  }

  std::optional<std::int64_t> total() const {
    if (options_.bodies.empty()) return std::nullopt;
    return static_cast<std::int64_t>(options_.bodies.size()) * options_.repeat;
  }

 private:
  // Editors leave empty lines at the end, so an empty line counts only if another one follows.
  bool next_line(std::string& body) {
    while (read_ahead_.empty()) {
      std::istream& in = context_.env.in;
      if (!std::getline(in, read_ahead_)) return false;
      // A body is bytes. Only the line's end, LF or CR LF, is not a part of it.
      if (!in.eof() && read_ahead_.ends_with('\r')) read_ahead_.pop_back();
      if (read_ahead_.empty()) ++empty_lines_;
    }
    if (empty_lines_ == 0) {
      body = std::exchange(read_ahead_, {});
    } else {
      --empty_lines_;
      body.clear();
    }
    return true;
  }

  Context& context_;
  const ProduceOptions& options_;
  std::string read_ahead_;
  std::int64_t empty_lines_ = 0;  // before `read_ahead_`
  std::int64_t taken_ = 0;
};

std::expected<OutgoingMessage, Failure> message_template(Context& context,
                                                         const ProduceOptions& options) {
  OutgoingMessage message;
  message.topic = options.topic;
  message.tag = options.tag;
  message.keys = options.keys;
  message.sharding_key = options.sharding_key;
  message.delay_level = options.delay_level;
  for (const std::string& pair : options.properties) {
    auto property = parse_property(pair);
    if (!property) return bad_usage(property.error().message);
    message.properties.push_back(std::move(*property));
  }
  const std::int64_t now = context.env.clock.wall_ms();
  if (!options.deliver_at.empty()) {
    const auto time = parse_time(options.deliver_at, now);
    if (!time) return bad_usage("--deliver-at: " + time.error().message);
    message.deliver_at_ms = *time;
  }
  if (options.deliver_after.count() >= 0)
    message.deliver_at_ms = now + options.deliver_after.count();
  // Reject invalid properties before the first message is sent.
  if (const auto text = client::property_text(message, "ID"); !text) {
    return bad_usage(text.error().message);
  }
  return message;
}

// The part before the separator becomes the message's key.
void split_key(const std::string& separator, OutgoingMessage& message) {
  const std::size_t at = message.body.find(separator);
  if (at == std::string::npos) return;
  message.keys = {message.body.substr(0, at)};
  message.body.erase(0, at + separator.size());
}

class Reporter {
 public:
  Reporter(Context& context, const ProduceOptions& options)
      : context_(context), options_(options), progress_(context.env, options.quiet) {
    if (context_.options.json) context_.env.out << "{\"messages\":[";
  }

  void sent(const Producer::Sent& sent) {
    ++count_;
    const auto& receipt = sent.receipt;
    if (receipt.status != protocol::ResponseCode::kSuccess) ++reserved_;
    if (options_.quiet) return;
    if (context_.options.json) {
      Json json = {{"id", sent.message_id},
                   {"offsetId", receipt.offset_message_id},
                   {"broker", receipt.queue.broker_name},
                   {"queue", receipt.queue.queue_id},
                   {"offset", receipt.queue_offset},
                   {"status", protocol::response_code_name(protocol::to_int(receipt.status))}};
      context_.env.out << (count_ == 1 ? "\n" : ",\n") << to_line(json);
      return;
    }
    context_.env.out << fmt::format(
        "{} {}:{} @{}{}{}\n", sent.message_id, receipt.queue.broker_name, receipt.queue.queue_id,
        receipt.queue_offset, receipt.status == protocol::ResponseCode::kSuccess ? "" : " ",
        receipt.status == protocol::ResponseCode::kSuccess
            ? ""
            : protocol::response_code_name(protocol::to_int(receipt.status)));
  }

  void progress(std::optional<std::int64_t> total) {
    if (!progress_.due()) return;
    progress_.update(total
                         ? fmt::format("{} of {} sent", format_count(count_), format_count(*total))
                         : fmt::format("{} sent", format_count(count_)));
  }

  void finish() {
    progress_.clear();
    const double seconds = std::chrono::duration<double>(steady_clock::now() - begin_).count();
    if (context_.options.json) {
      context_.env.out << fmt::format("],\n\"sent\":{},\"seconds\":{:.3f}}}\n", count_, seconds);
    } else if (options_.quiet) {
      context_.env.out << fmt::format("{} messages sent in {:.1f} s\n", count_, seconds);
    }
  }

  // Apache RocketMQ reports a flush or replication that timed out as a status, not as an error.
  Outcome outcome() const {
    if (reserved_ == 0) return {};
    return fail(ExitCode::kFailed, Cause::kMaybeStored,
                fmt::format("{} messages may be lost, because their flush or replication timed out",
                            reserved_));
  }

  std::int64_t count() const { return count_; }

 private:
  Context& context_;
  const ProduceOptions& options_;
  Progress progress_;
  const steady_clock::time_point begin_ = steady_clock::now();
  std::int64_t count_ = 0;
  std::int64_t reserved_ = 0;
};

// Retries while brokers are unreachable or busy, because a failover takes a moment.
Result<Producer::Sent> send_patiently(Context& context, Producer& producer,
                                      const OutgoingMessage& message,
                                      std::chrono::milliseconds patience) {
  const auto deadline = steady_clock::now() + patience;
  while (true) {
    auto sent = producer.send(message);
    if (sent) return sent;
    const ErrorCode code = sent.error().code;
    const bool away =
        code == ErrorCode::kUnavailable || code == ErrorCode::kTimeout || code == ErrorCode::kBusy;
    const auto again = steady_clock::now() + std::chrono::milliseconds(200);
    if (!away || again > deadline || !sleep_until(context.env.stop, again)) return sent;
  }
}

Producer::Options producer_options(const Context& context, const ProduceOptions& options) {
  Producer::Options out;
  out.group = options.group;
  out.send_timeout = std::chrono::milliseconds(context.options.timeout_ms);
  out.random = std::random_device{}();
  out.pid = static_cast<std::uint32_t>(::getpid());
  return out;
}

// Waits until the next message is due. Returns false if the user stops the command meanwhile.
bool keep_send_rate(Context& context, double rate, steady_clock::time_point begin,
                    std::int64_t sent) {
  if (rate <= 0) return true;
  const std::chrono::duration<double> offset(static_cast<double>(sent) / rate);
  return sleep_until(context.env.stop,
                     begin + std::chrono::duration_cast<steady_clock::duration>(offset));
}

Outcome for_each_in_file(const ProduceOptions& options,
                         const std::function<Outcome(OutgoingMessage&)>& visit) {
  std::ifstream in;
  if (std::error_code error; std::filesystem::is_regular_file(options.file, error))
    in.open(options.file);
  if (!in.is_open())
    return bad_usage("--file: " + options.file + " is not a readable, regular file");
  std::int64_t number = 0, messages = 0;
  for (std::string line; std::getline(in, line);) {
    ++number;
    if (trim(line).empty() || ++messages <= options.skip) continue;
    auto message = parse_message_line(line);
    Outcome outcome = message ? visit(*message) : bad_usage(message.error().message);
    if (outcome) continue;
    outcome.error().message.insert(0, fmt::format("{}, line {}: ", options.file, number));
    return outcome;
  }
  if (in.bad()) return fail(Error{ErrorCode::kIo, "cannot read " + options.file});
  if (messages < options.skip)
    return bad_usage(fmt::format("--skip: the file has only {} messages", messages));
  return {};
}

Outcome produce_file(Context& context, const ProduceOptions& options) {
  const bool shapes_messages = !options.topic.empty() || !options.tag.empty() ||
                               !options.keys.empty() || !options.properties.empty() ||
                               !options.sharding_key.empty() || !options.key_separator.empty() ||
                               !options.deliver_at.empty() || options.deliver_after.count() >= 0 ||
                               options.delay_level != 0 || options.repeat != 1 ||
                               options.whole_input;
  if (shapes_messages)
    return bad_usage("--file has whole messages, so give no topic, body or message option");
  const auto names = context.name_server();
  if (!names) return bad_usage(names.error().message);
  // A mistake in a late line must not leave the file half sent.
  std::set<std::string> topics;
  std::int64_t total = 0;
  const auto check = [&](const OutgoingMessage& message) -> Outcome {
    ++total;
    if (topics.insert(message.topic).second) GANTRY_TRY(context.route(message.topic));
    return {};
  };
  GANTRY_TRY(for_each_in_file(options, check));

  Producer producer(context.connections(), **names, producer_options(context, options),
                    context.env.clock);
  Reporter reporter(context, options);
  const auto begin = steady_clock::now();
  Outcome outcome = for_each_in_file(options, [&](OutgoingMessage& message) -> Outcome {
    if (context.env.stop.stop_requested() ||
        !keep_send_rate(context, options.rate, begin, reporter.count()))
      return fail(ExitCode::kFailed, Cause::kPartlyDone, "interrupted");
    if (message.deliver_at_ms <= context.env.clock.wall_ms()) message.deliver_at_ms = 0;
    const auto sent = GANTRY_TRY(send_patiently(context, producer, message, options.retry));
    reporter.sent(sent);
    reporter.progress(total);
    return {};
  });
  reporter.finish();
  if (outcome) return reporter.outcome();
  outcome.error().hint = fmt::format("Continue with --skip {}", options.skip + reporter.count());
  return outcome;
}

Outcome produce(Context& context, const ProduceOptions& options) {
  if (!options.file.empty()) return produce_file(context, options);
  if (options.topic.empty())
    return bad_usage("topic is required", "Run with --help for more information.");
  if (options.skip > 0) return bad_usage("--skip needs --file");
  if (options.whole_input && !options.bodies.empty()) {
    return bad_usage("--whole-input reads the body from stdin, so give no BODY argument");
  }
  auto message = GANTRY_TRY(message_template(context, options));
  // Check before reading stdin, because a missing topic is the most common mistake.
  GANTRY_TRY(context.route(options.topic));
  Producer producer(context.connections(), **context.name_server(),
                    producer_options(context, options), context.env.clock);
  Bodies bodies(context, options);
  if (options.bodies.empty() && !options.whole_input && context.env.in_is_tty) {
    context.env.err << "Each line becomes a message; Ctrl-D ends.\n" << std::flush;
  }
  Reporter reporter(context, options);
  const auto begin = steady_clock::now();
  Outcome outcome;
  while (bodies.next(message.body)) {
    if (!keep_send_rate(context, options.rate, begin, reporter.count())) break;
    if (!options.key_separator.empty()) {
      message.keys = options.keys;
      split_key(options.key_separator, message);
    }
    const auto sent = send_patiently(context, producer, message, options.retry);
    if (!sent) {
      outcome = fail(Error{sent.error().code, fmt::format("message {}: {}", reporter.count() + 1,
                                                          sent.error().message)});
      break;
    }
    reporter.sent(*sent);
    reporter.progress(bodies.total());
  }
  reporter.finish();
  return outcome ? reporter.outcome() : outcome;
}

}  // namespace

void add_produce_command(Command app, Context& context) {
  auto options = std::make_shared<ProduceOptions>();
  Command command =
      add_command(app, context, "produce", "Send messages: the arguments, or each line of stdin",
                  "  gantry produce orders 'first' 'second'\n"
                  "  gantry produce orders --key order-4711 --tag paid '{\"amount\": 12}'\n"
                  "  tail -f access.log | gantry produce logs --rate 100 --quiet\n"
                  "  gantry produce orders 'later' --deliver-after 10m\n"
                  "  gantry produce orders 'tick' --repeat 60 --rate 1\n"
                  "  gantry produce --file surplus.jsonl\n",
                  [&context, options] { return produce(context, *options); });
  command.add_option("topic", options->topic, "Name of the topic").type_name("TOPIC");
  command.add_option("body", options->bodies, "Message bodies (default: the lines of stdin)")
      .type_name("BODY");
  command.add_option("--tag", options->tag, "The messages' tag").type_name("TAG");
  command.add_option("-k,--key", options->keys, "Message key for lookups (repeatable)")
      .one_each_time()
      .type_name("KEY");
  command.add_option("-p,--property", options->properties, "A property, name=value (repeatable)")
      .one_each_time()
      .type_name("NAME=VALUE");
  command
      .add_option("--key-separator", options->key_separator,
                  "Split each body at this separator into key and body")
      .type_name("TEXT");
  command
      .add_option("--sharding-key", options->sharding_key,
                  "Messages with the same sharding key go to the same queue, in order")
      .type_name("KEY");
  Argument at = command.add_option("--deliver-at", options->deliver_at, "Deliver at this time")
                    .type_name("TIME");
  Argument after = command.add_duration("--deliver-after", options->deliver_after,
                                        "Delay delivery by this duration");
  const Argument level =
      command
          .add_option("--delay-level", options->delay_level, "Delay level of the broker, 1 to 18")
          .between(1, 18);
  at.excludes(after).excludes(level);
  after.excludes(level);
  command.add_option("--file", options->file, "Send a file of JSON lines, each with its own topic")
      .not_empty()
      .type_name("FILE");
  command.add_option("--skip", options->skip, "Leave out this many messages at the file's start")
      .not_negative();
  command.add_flag("--whole-input", options->whole_input, "Send all of stdin as one message");
  command.add_option("-r,--rate", options->rate, "Messages per second; 0: unlimited")
      .not_negative();
  command.add_option("--repeat", options->repeat, "Send the arguments this many times").positive();
  command.add_duration("--retry", options->retry,
                       "How long to retry while brokers are unreachable or busy");
  command.add_option("-g,--group", options->group, "Producer group")
      .type_name("GROUP")
      .show_default();
  command.add_flag("--quiet", options->quiet, "Print only the number of messages sent");
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
// gantry mirror: copies topics, groups and offsets from a running cluster.
#include <fmt/core.h>
#include <regex.h>

#include <array>

#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/text.h"
#include "cli/common/wait.h"
#include "cli/mirror/mirror.h"

namespace gantry::cli {
namespace {

using std::chrono::steady_clock;
constexpr std::chrono::milliseconds kLookPeriod{100};
constexpr std::chrono::seconds kRefreshPeriod{3};
constexpr const char* kPasswordVariable = "GANTRY_FROM_PASSWORD";

struct MirrorOptions {
  GlobalOptions from;
  std::string topics;
  std::vector<std::string> renames;
  std::vector<std::string> skipped;
  bool once = false;
  bool with_retries = false;
};

std::expected<Mirror::Choice, Failure> choice_of(const MirrorOptions& options) {
  auto compiled = std::make_unique<regex_t>();
  const std::string whole = fmt::format("^({})$", options.topics);
  if (const int code = regcomp(compiled.get(), whole.c_str(), REG_EXTENDED | REG_NOSUB)) {
    std::array<char, 128> why{};
    regerror(code, compiled.get(), why.data(), why.size());
    return bad_usage(fmt::format("--topics '{}': {}", options.topics, why.data()),
                     "--topics is a regular expression: '.*' matches all topics.");
  }
  regex_t* const raw = compiled.get();
  const std::shared_ptr<regex_t> pattern(
      raw, [owner = std::move(compiled)](regex_t* used) { regfree(used); });
  Mirror::Choice choice;
  choice.with_retries = options.with_retries;
  choice.wants = [pattern](const std::string& topic) {
    return regexec(pattern.get(), topic.c_str(), 0, nullptr, 0) == 0;
  };
  for (const std::string& rename : options.renames) {
    auto pair = parse_property(rename);
    if (!pair) return bad_usage(fmt::format("--rename '{}': expected OLD=NEW", rename));
    choice.renamed.insert(*std::move(pair));
  }
  return choice;
}

Outcome connect_source(Context& source, const Context& target, const GlobalOptions& from) {
  source.options = from;
  source.options.timeout_ms = target.options.timeout_ms;
  if (const auto addresses = client::parse_addresses(from.namesrv); !addresses) {
    return bad_usage("--from: " + addresses.error().message);
  }
  if (source.env.variable)
    source.options.password = source.env.variable(kPasswordVariable).value_or("");
  if (!from.user.empty() && source.options.password.empty()) {
    return bad_usage(
        fmt::format("--from-user needs the password in the variable {}", kPasswordVariable));
  }
  return source.read_security();
}

// Returns whether there were any errors.
bool tell_errors(Context& context, Mirror& mirror) {
  const std::vector<Error> errors = mirror.take_errors();
  for (const Error& error : errors) context.warn(numbered(error));
  return !errors.empty();
}

std::string status_line(const Context& context, const Mirror& mirror, std::string_view state) {
  if (context.options.json) {
    return to_line({{"topics", mirror.topics()}, {"copied", mirror.copied()}, {"state", state}});
  }
  return fmt::format("Topics: {}. Messages copied: {}. State: {}.", mirror.topics(),
                     format_count(mirror.copied()), state);
}

Outcome copy_once(Context& context, Mirror& mirror) {
  while (!mirror.caught_up() && !context.env.stop.stop_requested()) mirror.copy_some();
  Outcome groups = mirror.copy_groups();
  if (tell_errors(context, mirror) || context.env.stop.stop_requested()) {
    return fail(ExitCode::kFailed, Cause::kPartlyDone, "not everything was copied",
                "Run the same command again to resume.");
  }
  if (groups) context.env.out << status_line(context, mirror, "caught up") << '\n';
  return groups;
}

void copy_for_a_while(const std::stop_token& stop, Mirror& mirror) {
  for (const auto end = steady_clock::now() + kRefreshPeriod;
       steady_clock::now() < end && !stop.stop_requested();) {
    const auto next_look = steady_clock::now() + kLookPeriod;
    mirror.look();
    do {
      mirror.copy_some();
    } while (!mirror.caught_up() && steady_clock::now() < next_look);
    sleep_until(stop, next_look);
  }
}

void follow(Context& context, Mirror& mirror) {
  std::string told;
  for (;;) {
    copy_for_a_while(context.env.stop, mirror);
    if (context.env.stop.stop_requested()) return;
    const Outcome groups = mirror.copy_groups();
    if (!groups) context.warn(groups.error().text());
    const Outcome refreshed = mirror.refresh();
    if (!refreshed) context.warn(refreshed.error().text());
    std::string_view state = mirror.caught_up() ? "caught up" : "behind";
    if (tell_errors(context, mirror) || !groups || !refreshed) state = "failing";
    const std::string line = status_line(context, mirror, state);
    if (std::exchange(told, line) != line) context.env.out << line << '\n' << std::flush;
  }
}

Outcome run_mirror(Context& context, const MirrorOptions& options) {
  auto choice = GANTRY_TRY(choice_of(options));
  Context source(context.env);
  GANTRY_TRY(connect_source(source, context, options.from));
  Mirror mirror({source, context, options.skipped}, std::move(choice));
  GANTRY_TRY(mirror.refresh());
  if (mirror.topics() == 0) {
    return fail(ExitCode::kNotFound, Cause::kNoTopic,
                fmt::format("no topic of the source matches '{}'", options.topics),
                "List topics with: gantry topic list --namesrv " + options.from.namesrv);
  }
  if (options.once) return copy_once(context, mirror);
  follow(context, mirror);
  return {};
}

}  // namespace

void add_mirror_command(Command app, Context& context) {
  auto options = std::make_shared<MirrorOptions>();
  Command command = add_command(
      app, context, "mirror", "Copy topics, groups and offsets from another running cluster",
      "  gantry mirror --from apache:9876 --topics 'orders.*'\n"
      "  gantry mirror --from apache:9876 --topics '.*' --rename broker-a=mq-a --once\n",
      [&context, options] { return run_mirror(context, *options); });
  command.add_option("--from", options->from.namesrv, "NameServers of the source")
      .required()
      .type_name("ADDR[;ADDR]");
  command
      .add_option("--topics", options->topics, "Regular expression that matches whole topic names")
      .required()
      .type_name("PATTERN");
  command
      .add_option("--rename", options->renames,
                  "Map a source broker set to a target broker set with another name")
      .one_each_time()
      .type_name("OLD=NEW");
  command
      .add_option("--skip", options->skipped, "Id of a message to skip because it cannot be copied")
      .one_each_time()
      .type_name("ID");
  command.add_flag("--retries", options->with_retries,
                   "Also copy the retries and dead letters of the topics' consumer groups");
  command.add_flag("--once", options->once, "Copy the existing messages, then exit");
  command
      .add_option(
          "--from-user", options->from.user,
          fmt::format("Like --user, for the source; the password is in {}", kPasswordVariable))
      .type_name("NAME");
  command.add_option("--from-tls", options->from.tls, "Like --tls, for the source")
      .type_name("WHOM");
  command.add_option("--from-tls-name", options->from.tls_name, "Like --tls-name, for the source")
      .type_name("NAME");
}

}  // namespace gantry::cli

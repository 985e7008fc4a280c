// SPDX-License-Identifier: Apache-2.0
#include "cli/run.h"

#include <CLI/CLI.hpp>

#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/escaped_output.h"
#include "cli/common/text.h"

namespace gantry::cli {
namespace {

constexpr const char* kDescription =
    "gantry: the command line tool of the Gantry message broker. Works with every broker that "
    "speaks\nApache RocketMQ's remoting protocol.";
constexpr const char* kFooter =
    "Exit codes: 0 done, 1 failed, 2 wrong usage, 3 not found, 4 no answer from NameServer or "
    "broker.\n"
    "Start here:\n"
    "  gantry up --data ./data           a NameServer and a broker on this machine\n"
    "  gantry topic create orders        a topic\n"
    "  gantry produce orders 'hello'     a message\n"
    "  gantry consume orders --follow    all messages, and those to come";

void add_global_options(Command tool, Context& context) {
  GlobalOptions& options = context.options;
  if (context.env.variable) {
    if (auto namesrv = context.env.variable("NAMESRV_ADDR"); namesrv && !namesrv->empty()) {
      options.namesrv = std::move(*namesrv);
    }
  }
  tool.add_option("-n,--namesrv", options.namesrv,
                  "NameServers, host:port;host:port (or variable NAMESRV_ADDR)")
      .type_name("ADDR")
      .show_default();
  tool.add_option("--timeout", options.timeout_ms, "How long to wait for an answer, ms")
      .type_name("MS")
      .between(1, 3'600'000)
      .show_default();
  const auto from_environment = [&](const char* name, std::string& option) {
    if (!context.env.variable) return;
    if (auto value = context.env.variable(name)) option = std::move(*value);
  };
  from_environment("GANTRY_USER", options.user);
  from_environment("GANTRY_PASSWORD", options.password);
  from_environment("GANTRY_TLS", options.tls);
  from_environment("GANTRY_TLS_NAME", options.tls_name);
  tool.add_option("--user", options.user,
                  "Sign requests as this user (or variable GANTRY_USER), with GANTRY_PASSWORD")
      .type_name("NAME");
  tool.add_option(
          "--tls", options.tls,
          "Use TLS, and trust the authorities in this file, 'system' or 'any' (or GANTRY_TLS)")
      .type_name("WHOM");
  tool.add_option("--tls-name", options.tls_name,
                  "DNS name that the servers' certificates must have (or GANTRY_TLS_NAME)")
      .type_name("NAME");
  tool.add_flag("--json", options.json, "One JSON document instead of a table");
}

void add_all_commands(Command tool, Context& context) {
  add_up_command(tool, context);
  add_topic_commands(tool, context);
  add_group_commands(tool, context);
  add_message_commands(tool, context);
  add_lite_commands(tool, context);
  add_dlq_commands(tool, context);
  add_timer_commands(tool, context);
  add_user_commands(tool, context);
  add_acl_commands(tool, context);
  add_produce_command(tool, context);
  add_consume_command(tool, context);
  add_bench_commands(tool, context);
  add_cluster_command(tool, context);
  add_top_command(tool, context);
  add_console_command(tool, context);
  add_doctor_command(tool, context);
  add_explain_command(tool, context);
  add_mirror_command(tool, context);
  add_backup_commands(tool, context);
  add_log_commands(tool, context);
  add_completion_command(tool, context);
}

void report(Environment& environment, const Failure& failure) {
  const std::string text = failure.text();
  const Cause cause = cause_in(text).value_or(failure.cause);
  environment.err << "gantry: " << printable(text) << '\n';
  if (!failure.hint.empty()) {
    environment.err << escaped_lines(failure.hint) << '\n';
  } else if (cause != Cause::kBadUsage) {
    environment.err << "See: gantry explain " << number_of(cause) << '\n';
  }
  environment.err << std::flush;
}

// `prepare` runs between the parser and the command.
int parse_and_run(const std::vector<std::string>& arguments, Context& context,
                  const std::function<Outcome()>& prepare) {
  Environment& environment = context.env;
  CLI::App app(kDescription, "gantry");
  app.footer(kFooter);
  app.failure_message([](const CLI::App* command, const CLI::Error& error) {
    return numbered(Cause::kBadUsage, CLI::FailureMessage::simple(command, error));
  });
  app.set_version_flag("--version", std::string("gantry ") + GANTRY_VERSION);
  app.require_subcommand(1);
  add_global_options(Command(app), context);
  add_all_commands(Command(app), context);
  std::vector<std::string> reversed(arguments.rbegin(), arguments.rend());
  try {
    app.parse(std::move(reversed));
  } catch (const CLI::ParseError& error) {
    const bool help = error.get_exit_code() == static_cast<int>(CLI::ExitCodes::Success);
    app.exit(error, environment.out, environment.err);
    environment.out << std::flush;
    return static_cast<int>(help ? ExitCode::kOk : ExitCode::kUsage);
  }
  Outcome outcome = prepare();
  if (outcome) outcome = context.command();
  environment.out << std::flush;
  if (!outcome) {
    report(environment, outcome.error());
    return static_cast<int>(outcome.error().code);
  }
  if (!environment.out) {
    report(environment,
           {ExitCode::kFailed, Cause::kSystemFailure, "the output could not be written", {}});
    return static_cast<int>(ExitCode::kFailed);
  }
  return static_cast<int>(ExitCode::kOk);
}

}  // namespace

int run(const std::vector<std::string>& arguments, Environment& environment) {
  EscapedOutput out(environment.out);
  Environment escaped{.in = environment.in,
                      .out = out,
                      .err = environment.err,
                      .in_is_tty = environment.in_is_tty,
                      .err_is_tty = environment.err_is_tty,
                      .variable = environment.variable,
                      .open_screen = environment.open_screen,
                      .stop = environment.stop,
                      .clock = environment.clock,
                      .out_is_tty = environment.out_is_tty,
                      .raw_out = &environment.out};
  Context context(escaped);
  return parse_and_run(arguments, context, [&] { return context.read_security(); });
}

int run_within(const Context& parent, const std::vector<std::string>& arguments,
               Environment& environment) {
  Context context(environment, parent);
  return parse_and_run(arguments, context, [] { return Outcome(); });
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
// gantry console: the console in the browser, for a cluster that runs elsewhere.
#include "cli/commands/commands.h"
#include "cli/common/command_line.h"
#include "cli/common/json_output.h"
#include "cli/common/wait.h"
#include "cli/console/console.h"
#include "logging/log.h"

namespace gantry::cli {
namespace {

struct ConsoleArguments {
  ConsoleOptions console;
  bool users = false;
  std::string token_file;
  tls::OwnFiles tls;

  // Whether the console is a service for several people, whose output goes into a log.
  bool is_shared() const {
    return users || !token_file.empty() || console.address != ConsoleOptions().address;
  }
};

std::expected<ConsoleOptions, Failure> console_options(const Context& context,
                                                       const ConsoleArguments& arguments) {
  ConsoleOptions options = arguments.console;
  if (arguments.users) {
    if (!arguments.token_file.empty() || context.given.contains("--user")) {
      return bad_usage("--users cannot be combined with --user or --token-file");
    }
    options.login = Login::kUser;
  } else if (!arguments.token_file.empty()) {
    auto tokens = http::follow_tokens(arguments.token_file);
    if (!tokens) return bad_usage("--token-file: " + tokens.error().message);
    options.login = Login::kToken;
    options.tokens = *std::move(tokens);
  } else if (arguments.is_shared()) {
    if (!context.options.user.empty()) {
      return bad_usage("--address with --user requires --token-file, so that people can log in");
    }
    options.login = Login::kNothing;
  }
  if (arguments.tls.certificate.empty() != arguments.tls.key.empty()) {
    return bad_usage("--certificate and --key must be given together");
  }
  if (!arguments.tls.certificate.empty()) {
    auto tls = tls::server_context(arguments.tls);
    if (!tls) return bad_usage("--certificate: " + tls.error().message);
    options.tls = *std::move(tls);
  }
  return options;
}

Outcome serve_console(Context& context, const ConsoleArguments& arguments) {
  auto options = GANTRY_TRY(console_options(context, arguments));
  if (arguments.users) {
    // Visitors must not act as the user of the environment or the profile.
    context.options.user.clear();
    context.options.password.clear();
    GANTRY_TRY(context.read_security());
  }
  // A service may start before the NameServers do.
  if (const auto brokers = context.brokers();
      !brokers && (!arguments.is_shared() || brokers.error().code == ExitCode::kUsage)) {
    return std::unexpected(brokers.error());
  }
  logging::init_logging(
      {.level = arguments.is_shared() ? logging::Level::kInfo : logging::Level::kWarn});
  Console console(context, std::move(options));
  const auto address = console.listen();
  if (!address) {
    return fail(ExitCode::kFailed, cause_of_failed_start(address.error()), address.error().message,
                "Choose another --port or --address.");
  }
  context.env.out << (context.options.json ? to_line({{"console", *address}})
                                           : "Open " + *address + "\nPress Ctrl-C to stop.")
                  << '\n'
                  << std::flush;
  sleep_until(context.env.stop, std::chrono::steady_clock::time_point::max());
  return {};
}

}  // namespace

void add_console_command(Command app, Context& context) {
  auto arguments = std::make_shared<ConsoleArguments>();
  Command command =
      add_command(app, context, "console", "Serve the web console",
                  "  gantry console --namesrv mq.example.com:9876\n"
                  "  gantry console --address 0.0.0.0 --host console.example.com --users \\\n"
                  "    --certificate tls.crt --key tls.key\n",
                  [&context, arguments] { return serve_console(context, *arguments); });
  ConsoleOptions& console = arguments->console;
  command.add_option("--address", console.address, "IP address to listen on").show_default();
  command.add_option("--port", console.port, "Port to listen on; 0 picks a free port")
      .between(0, 65535)
      .show_default();
  command
      .add_option("--host", console.hosts,
                  "DNS name that browsers use to reach the console (repeatable)")
      .one_each_time()
      .type_name("NAME");
  command.add_flag("--users", arguments->users,
                   "Require a login as a broker user, and act with its permissions");
  command.add_option("--token-file", arguments->token_file, "Accept the login tokens in this file")
      .type_name("FILE");
  command.add_option("--certificate", arguments->tls.certificate, "TLS certificate for HTTPS (PEM)")
      .type_name("FILE");
  command.add_option("--key", arguments->tls.key, "Private key of the certificate (PEM)")
      .type_name("FILE");
}

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
// gantry console: the console in the browser, for a cluster that runs elsewhere.
#include "cli/command_line.h"
#include "cli/commands.h"
#include "cli/console.h"
#include "cli/json_output.h"
#include "cli/wait.h"
#include "log/log.h"

namespace gantry::cli {
namespace {

Outcome serve_console(Context& context, int port) {
  if (const auto brokers = context.brokers(); !brokers) return std::unexpected(brokers.error());
  log::Options log_options;
  log_options.level = log::Level::kWarn;
  log::init_logging(std::move(log_options));
  Console console(context);
  const auto address = console.listen(port);
  if (!address)
    return fail(ExitCode::kFailed, Cause::kInUse, address.error().message,
                "Choose another --port.");
  context.env.out << (context.options.json ? to_line({{"console", *address}})
                                           : "Open " + *address + "\nCtrl-C stops.")
                  << '\n'
                  << std::flush;
  sleep_until(context.env.stop, std::chrono::steady_clock::time_point::max());
  return {};
}

}  // namespace

void add_console_command(Command app, Context& context) {
  auto port = std::make_shared<int>(Console::kUsualPort);
  Command command = add_command(app, context, "console", "Look at the cluster in a browser",
                                "  gantry console --namesrv mq.example.com:9876\n",
                                [&context, port] { return serve_console(context, *port); });
  command.add_option("--port", *port, "Port on loopback; 0: any free one")
      .between(0, 65535)
      .show_default();
}

}  // namespace gantry::cli

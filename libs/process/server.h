// SPDX-License-Identifier: Apache-2.0
// The process scaffolding that all servers share: the command line, logging setup, the ready
// message, the signals for stopping and reloading, and exit codes. Main thread.
#pragma once

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "base/result.h"
#include "config/changes.h"
#include "config/load.h"
#include "errors/cause.h"
#include "process/rocketmq_flags.h"
#include "process/signals.h"
#include "process/threads.h"

namespace gantry::process {

class Server {
 public:
  static constexpr int kFailed = 1, kUsageError = 2;

  // `name` is the program's name. `example` is a sample file name for -c.
  Server(std::string name, const std::string& description, const std::string& example);

  // Lets a program add its own options and commands before parse().
  CLI::App& command_line() { return command_line_; }
  // Returns an exit code if there is nothing more to do: --help, --version or a usage error.
  std::optional<int> parse(int argc, char** argv);
  // Like the above, but also accepts the flags of `script`.
  std::optional<int> parse(int argc, char** argv, RocketmqScript script);
  config::Inputs& inputs() { return inputs_; }
  const config::Inputs& inputs() const { return inputs_; }

  // Printed after the ready message, for scripts that wait for RocketMQ's wording.
  void set_boot_message(std::string text) { boot_message_ = std::move(text); }

  // Prints why the process ends on stderr, and returns the exit code.
  int fail(Cause cause, std::string message) const;

  // Runs the server until the process should exit. `load` reads the configuration, again at each
  // SIGHUP. `make_app` builds the app from it; `address` and `port` say where the app listens. The
  // app has start(), stop() and kThreads, its maximum number of threads. It may also have
  // optional_threads() for threads that its configuration adds, reread(config) for changes at run
  // time, and kStopMax, the time after which the process ends even if stop() hangs.
  template <class Load, class Config, class MakeApp, class Port>
  int run(Load load, std::string Config::* address, MakeApp make_app, Port port) {
    Result<config::Loaded<Config>> loaded = load();
    if (!loaded) {
      print({}, {});  // the warnings name the origin of settings that are not in the file
      return fail(Cause::kBadConfiguration, loaded.error().message);
    }
    if (print_config_) return print(to_properties_text(loaded->config), loaded->warnings);
    const sigset_t signals = begin(loaded->config.log_level, loaded->config.log_format);
    tell(flag_warnings_);
    tell(loaded->warnings);
    const std::string host = loaded->config.*address;
    for (bool is_first = true;; is_first = false) {
      replaced_at_start_ = loaded->replaced;
      auto app = make_app(std::move(loaded->config));
      if (const auto started = start(*app); !started) {
        return fail(cause_of_failed_start(started.error()), started.error().message);
      }
      if (is_first) say_ready(host, std::invoke(port, *app));
      Asked asked = next_signal(signals);
      for (; asked == Asked::kReadAgain; asked = next_signal(signals)) read_again(*app, load());
      stop(*app, asked);
      if (asked == Asked::kEnd) return 0;
      end_after(std::chrono::seconds(0));
      loaded = load();
      if (!loaded) return fail(Cause::kBadConfiguration, loaded.error().message);
    }
  }

 private:
  enum class Asked : std::uint8_t { kEnd, kReadAgain, kStartAgain };

  template <class App>
  static Result<void> start(App& app) {
    int threads = App::kThreads;
    if constexpr (requires { app.optional_threads(); }) threads += app.optional_threads();
    GANTRY_TRY(check_threads(threads));
    try {
      return app.start();
    } catch (const std::system_error& error) {  // other processes took the threads meanwhile
      return make_error(ErrorCode::kUnavailable, Cause::kSystemFailure, error.what());
    }
  }
  template <class App>
  static void stop(App& app, Asked asked) {
    if constexpr (requires { App::kStopMax; }) end_after(App::kStopMax);
    if constexpr (requires { app.stop(wait_for_stop_signal); }) {
      if (asked == Asked::kEnd) return app.stop(wait_for_stop_signal);
    }
    app.stop();
  }
  template <class App, class Config>
  void read_again(App& app, const Result<config::Loaded<Config>>& loaded) const {
    if constexpr (requires { app.reread(loaded->config); }) {
      if (!loaded) return tell_not_read(loaded.error().message);
      if (const auto mistake = new_invalid_value(loaded->replaced)) return tell_not_read(*mistake);
      tell(loaded->warnings);
      const Result<config::Reread> reread = app.reread(loaded->config);
      if (!reread) return tell_not_read(reread.error().message);
      tell(*reread);
    } else {
      tell_not_read("changes take effect at the next start");
    }
  }

  int print(const std::string& text, const std::vector<std::string>& warnings) const;
  // Blocks the signals before any thread exists.
  sigset_t begin(const std::string& log_level, const std::string& log_format) const;
  void tell(const std::vector<std::string>& warnings) const;
  static void tell(const config::Reread& reread);
  // A start replaces an invalid value, but a typo must not reset a setting of a running server.
  std::optional<std::string> new_invalid_value(
      const std::vector<config::ReplacedValue>& replaced) const;
  static void tell_not_read(const std::string& why);
  void say_ready(const std::string& address, std::uint16_t port) const;
  // Ends the process after `time`, whatever its threads do: by SIGALRM, or with status 142 if it is
  // process 1. A `time` of 0 cancels this.
  static void end_after(std::chrono::seconds time);
  static Asked next_signal(const sigset_t& signals);

  const std::string name_;
  std::string boot_message_;
  CLI::App command_line_;
  config::Inputs inputs_;
  std::vector<std::string> flag_warnings_;
  std::vector<config::ReplacedValue> replaced_at_start_;
  bool print_config_ = false;
};

}  // namespace gantry::process

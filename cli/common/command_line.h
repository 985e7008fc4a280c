// SPDX-License-Identifier: Apache-2.0
// Describes commands, options and arguments. Only few files include the parser behind it (CLI11),
// because each of them takes many seconds to compile.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/context.h"
#include "cli/common/failure.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace gantry::cli {

// An option with a value, or a positional argument. The functions can be chained.
class Argument {
 public:
  explicit Argument(CLI::Option& option) : option_(&option) {}

  Argument& required();
  Argument& type_name(const std::string& name);  // the value's name in the help
  Argument& show_default();
  Argument& one_each_time();  // the option is repeated for several values
  Argument& between(std::int64_t low, std::int64_t high);
  Argument& positive();
  Argument& not_negative();
  Argument& not_empty();  // for values where an unset shell variable would select everything
  Argument& one_of(const std::vector<std::string>& words);
  Argument& one_of_in_any_case(const std::vector<std::string>& words);
  Argument& excludes(const Argument& other);

 private:
  CLI::Option* option_;
};

// The values that a duration option accepts.
struct DurationRange {
  std::chrono::milliseconds min{0};
  std::chrono::milliseconds max = std::chrono::days(36'500);  // so that deadlines cannot overflow
  std::chrono::milliseconds bare_unit = std::chrono::seconds(1);  // of a number without a unit
};

// The tool itself, a family of commands or a command.
class Command {
 public:
  explicit Command(CLI::App& app) : app_(&app) {}
  CLI::App& app() const { return *app_; }

  // `names` is like "-q,--queues"; a name without dashes is a positional argument. Value is
  // std::string, int, int64, double, or a vector of strings or int64.
  template <class Value>
  Argument add_option(const std::string& names, Value& value, const std::string& what);
  // Takes "250ms", "5s", "1.5m", "2h", "1d" or a bare number. The help shows `value` as the
  // default, unless it is zero.
  Argument add_duration(const std::string& names, std::chrono::milliseconds& value,
                        const std::string& what, const DurationRange& range = {});
  // Stops a list, or a command that reads, after this many results. `older_names` are the other
  // spellings of --limit, such as "-c,--count".
  template <class Value>
  Argument add_limit(Value& value, const std::string& what, const std::string& older_names = {}) {
    return add_option(older_names.empty() ? "--limit" : "--limit," + older_names, value, what)
        .type_name("N");
  }
  void add_flag(const std::string& names, bool& value, const std::string& what);
  // Stays empty unless the flag is given, possibly as --flag=false.
  void add_flag(const std::string& names, std::optional<bool>& value, const std::string& what);

 private:
  CLI::App* app_;
};

// Formats a duration as a duration option accepts it, such as "90s" or "2m".
std::string duration_argument(std::chrono::milliseconds duration);

// Apply this to each argument before parsing, or the parser would split "[1,2]" into two values.
std::string protect_brackets(std::string argument);

// Returns the option "--name" or "-n" of this command or of an ancestor, or null.
const CLI::Option* option_named(const CLI::App* command, const std::string& name);

// Adds a family of commands, such as `topic`. The user must name one of its commands.
Command add_family(Command parent, const std::string& name, const std::string& what);

// `run` is called after the whole command line has been parsed, unless a subcommand was given.
Command add_command(Command parent, Context& context, const std::string& name,
                    const std::string& what, const std::string& examples,
                    std::function<Outcome()> run);

void add_broker_filter(Command command, BrokerFilter& filter);

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
#include "cli/common/command_line.h"

#include <fmt/core.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <type_traits>
#include <utility>

#include "base/decimal.h"
#include "cli/common/text.h"

namespace gantry::cli {
namespace {

constexpr std::string_view kProtectedEnd{"]\0", 2};  // no real argument contains a NUL

std::string unprotected(std::string argument) {
  if (argument.starts_with('[') && argument.ends_with(kProtectedEnd)) argument.pop_back();
  return argument;
}

Result<std::chrono::milliseconds> read_duration(std::string_view text, const DurationRange& range) {
  std::string_view rest = text;
  const double number = take_leading_number<double>(rest).value_or(NAN);
  std::string suffix(rest);
  suffix.erase(0, suffix.find_first_not_of(' '));
  const auto unit = suffix.empty() ? range.bare_unit : parse_duration("1 " + suffix);
  if (!std::isfinite(number) || !unit) {
    return make_error(
        ErrorCode::kInvalidArgument,
        fmt::format("expected a duration such as 500ms, 5s, 1m, 2h or 1d, not '{}'", text));
  }
  double ms = number * static_cast<double>(unit->count());
  if (ms > 0) ms = std::max(1.0, std::round(ms));
  const bool is_short = ms < static_cast<double>(range.min.count());
  if (is_short || ms > static_cast<double>(range.max.count())) {
    return make_error(
        ErrorCode::kInvalidArgument,
        fmt::format("expected a duration of at {} {}, not '{}'", is_short ? "least" : "most",
                    duration_argument(is_short ? range.min : range.max), text));
  }
  return std::chrono::milliseconds(static_cast<std::int64_t>(ms));
}

}  // namespace

std::string duration_argument(std::chrono::milliseconds duration) {
  const std::int64_t ms = duration.count();
  if (ms == 0) return "0s";
  for (const auto& [name, unit] :
       {std::pair{"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1000}}) {
    if (ms % unit == 0) return fmt::format("{}{}", ms / unit, name);
  }
  return fmt::format("{}ms", ms);
}

std::string protect_brackets(std::string argument) {
  if (argument.starts_with('[') && argument.ends_with(']')) argument.push_back('\0');
  return argument;
}

Argument& Argument::required() {
  option_->required();
  return *this;
}

Argument& Argument::type_name(const std::string& name) {
  option_->type_name(name);
  return *this;
}

Argument& Argument::show_default() {
  option_->capture_default_str();
  return *this;
}

Argument& Argument::one_each_time() {
  option_->allow_extra_args(false);
  return *this;
}

Argument& Argument::between(std::int64_t low, std::int64_t high) {
  option_->check(CLI::Range(low, high));
  return *this;
}

namespace {

// CLI11's ranges accept "nan", and their errors print the largest double in full.
CLI::Validator finite(const CLI::Validator& range, const std::string& expected) {
  const auto check = [range, expected](std::string& value) {
    const bool fits = range(value).empty() && std::isfinite(std::strtod(value.c_str(), nullptr));
    return fits ? std::string() : "expected " + expected + ", not " + value;
  };
  return {check, range.get_description()};
}

}  // namespace

Argument& Argument::positive() {
  option_->check(finite(CLI::PositiveNumber, "a number above 0"));
  return *this;
}

Argument& Argument::not_empty() {
  option_->check([](const std::string& value) {
    return std::string(value.empty() ? "must not be empty" : "");
  });
  return *this;
}

Argument& Argument::not_negative() {
  option_->check(finite(CLI::NonNegativeNumber, "a number of at least 0"));
  return *this;
}

Argument& Argument::one_of(const std::vector<std::string>& words) {
  option_->check(CLI::IsMember(words));
  return *this;
}

Argument& Argument::one_of_in_any_case(const std::vector<std::string>& words) {
  option_->transform(CLI::IsMember(words, CLI::ignore_case));
  return *this;
}

Argument& Argument::excludes(const Argument& other) {
  option_->excludes(other.option_);
  return *this;
}

template <class Value>
Argument Command::add_option(const std::string& names, Value& value, const std::string& what) {
  CLI::Option* const option = app_->add_option(names, value, what);
  if constexpr (std::is_same_v<Value, std::string> ||
                std::is_same_v<Value, std::vector<std::string>>) {
    option->transform(unprotected);
  }
  return Argument(*option);
}
template Argument Command::add_option(const std::string&, std::string&, const std::string&);
template Argument Command::add_option(const std::string&, int&, const std::string&);
template Argument Command::add_option(const std::string&, std::int64_t&, const std::string&);
template Argument Command::add_option(const std::string&, double&, const std::string&);
template Argument Command::add_option(const std::string&, std::vector<std::string>&,
                                      const std::string&);
template Argument Command::add_option(const std::string&, std::vector<std::int64_t>&,
                                      const std::string&);

Argument Command::add_duration(const std::string& names, std::chrono::milliseconds& value,
                               const std::string& what, const DurationRange& range) {
  CLI::Option* const option = app_->add_option(
      names,
      [&value, range](const CLI::results_t& texts) {
        const auto duration = read_duration(unprotected(texts.front()), range);
        if (duration) value = *duration;
        return duration.has_value();
      },
      what);
  option->type_name("DURATION")->check([range](const std::string& text) {
    const auto duration = read_duration(unprotected(text), range);
    return duration ? std::string() : duration.error().message;
  });
  if (value.count() > 0) option->default_str(duration_argument(value));
  return Argument(*option);
}

void Command::add_flag(const std::string& names, bool& value, const std::string& what) {
  app_->add_flag(names, value, what);
}

void Command::add_flag(const std::string& names, std::optional<bool>& value,
                       const std::string& what) {
  app_->add_flag_function(names, [&value](std::int64_t count) { value = count > 0; }, what);
}

const CLI::Option* option_named(const CLI::App* command, const std::string& name) {
  for (; command != nullptr; command = command->get_parent()) {
    if (const CLI::Option* option = command->get_option_no_throw(name)) return option;
  }
  return nullptr;
}

Command add_family(Command parent, const std::string& name, const std::string& what) {
  CLI::App& family = *parent.app().add_subcommand(name, what);
  family.require_subcommand(1);
  family.fallthrough();
  return Command(family);
}

Command add_command(Command parent, Context& context, const std::string& name,
                    const std::string& what, const std::string& examples,
                    std::function<Outcome()> run) {
  CLI::App& command = *parent.app().add_subcommand(name, what);
  command.footer(
      "Examples:\n" + examples +
      "Every command also takes --namesrv, --profile, --timeout and --json; see gantry --help.");
  command.fallthrough();
  command.require_subcommand(0, 1);
  // CLI11 also calls this after the callback of a subcommand.
  command.callback([&context, &command, run = std::move(run)] {
    if (command.get_subcommands().empty()) context.command = run;
  });
  return Command(command);
}

void add_broker_filter(Command command, BrokerFilter& filter) {
  command.add_option("--cluster", filter.cluster, "Only brokers of this cluster").type_name("NAME");
  command.add_option("--broker", filter.broker, "Only this broker").type_name("NAME");
}

}  // namespace gantry::cli

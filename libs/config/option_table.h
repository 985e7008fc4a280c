// SPDX-License-Identifier: Apache-2.0
// Binds the option table to the members of a configuration struct, and implements loading and
// changing for both the broker and the NameServer. Private to libs/config.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "base/result.h"
#include "config/changes.h"
#include "config/durability_keys.h"
#include "config/java_leniency.h"
#include "config/load.h"
#include "config/option.h"
#include "config/rocketmq_keys.h"
#include "config/security_keys.h"
#include "config/source.h"
#include "config/unsupported_settings.h"

namespace gantry::config {

std::string integer_text(std::int64_t value);
std::string double_text(double value);
std::string join_list(const std::vector<std::string>& items);

// One row: the key and how to move its value into and out of the struct.
template <class Config>
struct Binding {
  OptionSpec spec;
  void (*set)(Config&, const OptionSpec&, OptionValue&&);
  std::string (*get)(const Config&, const OptionSpec&);
  void (*copy)(Config& to, const Config& from);
};

namespace internal {

template <class T>
void assign(T& member, const OptionSpec& spec, OptionValue&& value) {
  if constexpr (std::is_enum_v<T>) {
    member = static_cast<T>(std::get<std::int64_t>(value));
  } else if constexpr (std::is_same_v<T, std::string>) {
    if (spec.type == OptionType::kEnum) {
      member = spec.enum_values[static_cast<std::size_t>(std::get<std::int64_t>(value))];
    } else {
      member = std::get<std::string>(std::move(value));
    }
  } else if constexpr (std::is_same_v<T, int>) {
    member = static_cast<int>(std::get<std::int64_t>(value));  // parse_option kept it in range
  } else {
    member = std::get<T>(std::move(value));
  }
}

template <class T>
void assign(std::optional<T>& member, const OptionSpec& spec, OptionValue&& value) {
  if (std::holds_alternative<std::string>(value)) return member.reset();
  assign(member.emplace(), spec, std::move(value));
}

template <class T>
std::string to_text(const T& member, const OptionSpec& spec) {
  if constexpr (std::is_enum_v<T>) {
    return std::string(spec.enum_values[static_cast<std::size_t>(member)]);
  } else if constexpr (std::is_same_v<T, std::string>) {
    return member;
  } else if constexpr (std::is_same_v<T, bool>) {
    return member ? "true" : "false";
  } else if constexpr (std::is_same_v<T, double>) {
    return double_text(member);
  } else if constexpr (std::is_same_v<T, std::vector<std::string>>) {
    return join_list(member);
  } else {
    return integer_text(member);
  }
}

template <class T>
std::string to_text(const std::optional<T>& member, const OptionSpec& spec) {
  return member ? to_text(*member, spec) : std::string();
}

template <class>
struct MemberOf;
template <class C, class T>
struct MemberOf<T C::*> {
  using Class = C;
};

}  // namespace internal

// row<&BrokerConfig::listen_port>({.key = "listenPort", …})
template <auto Member, class Config = typename internal::MemberOf<decltype(Member)>::Class>
constexpr Binding<Config> row(OptionSpec spec) {
  return {spec,
          [](Config& config, const OptionSpec& s, OptionValue&& value) {
            internal::assign(config.*Member, s, std::move(value));
          },
          [](const Config& config, const OptionSpec& s) {
            return internal::to_text(config.*Member, s);
          },
          [](Config& to, const Config& from) { to.*Member = from.*Member; }};
}

// A boolean key of RocketMQ that must not be ignored when it is true, because users rely on it.
struct RefusedSwitch {
  std::string_view key;
  std::string_view reason;
};
// Returns why `entry` is an error, or nullopt if the key may be ignored with this value.
std::optional<std::string> refusal_of(std::span<const RefusedSwitch> switches, const Entry& entry);

// A key whose value is tied to the data on disk. Changing it in a running program would break the
// next start, or make that start begin without data.
struct FixedKey {
  std::string_view key;
  std::string_view reason;
};
inline constexpr std::string_view kOfTheMachine =
    "the server would not start again if the machine lacked this address or file; change the key "
    "in the configuration file";

// Everything that distinguishes one program's configuration.
template <class Config>
struct Program {
  std::span<const Binding<Config>> options;
  KeyOwners accepted;  // RocketMQ's keys that are allowed in the file
  KeyOwners shown;     // RocketMQ's keys that codes 26 and 319 list
  std::span<const RefusedSwitch> refused;
  std::span<const FixedKey> fixed = {};
  bool stores_messages = false;  // see durability_keys.h

  const Binding<Config>* find(std::string_view key) const {
    const auto at = std::ranges::find(options, key, [](const auto& b) { return b.spec.key; });
    return at == options.end() ? nullptr : &*at;
  }

  std::vector<std::string_view> all_keys() const {
    std::vector<std::string_view> keys;
    for (const auto& option : options) keys.push_back(option.spec.key);
    for (const RocketmqKey& known : rocketmq_keys()) {
      if (contains(accepted, known.owner)) keys.push_back(known.key);
    }
    return keys;
  }
};

// Credentials must not leak through code 26, which anybody may request.
bool may_be_shown(const RocketmqKey& key);

// Applies entries to a Config and collects all their errors, not only the first.
template <class Config>
class Loader {
 public:
  Loader(const Program<Config>& program, Config& config) : program_(program), config_(config) {}

  // `is_lenient`: see java_leniency.h.
  void apply(const std::string& origin, const std::vector<Entry>& entries, bool is_lenient) {
    is_lenient_ = is_lenient;
    std::vector<std::string> ignored;
    for (const Entry& entry : entries) apply_one(origin, entry, ignored);
    if (!ignored.empty()) {
      std::string names;
      for (const std::string& name : ignored) names += (names.empty() ? "" : ", ") + name;
      warnings.push_back(origin +
                         ": keys of RocketMQ that have no meaning here are ignored: " + names);
    }
  }

  // Call this last, so that the order of the keys does not matter. Returns a note per applied key.
  std::vector<std::string> apply_equivalents() {
    std::vector<std::string> notes;
    for (const auto& [key, found] : equivalents_) {
      const auto& [where, same] = found;
      if (const auto* const option = program_.find(same.key)) {
        set(where, *option, same);
        notes.push_back(where + "sets " + same.key + "=" + same.value);
      } else if (key == "useTLS") {
        errors.push_back(where + "is not supported; TLS for clients is set by tlsServerMode");
      }
    }
    return notes;
  }

  std::vector<std::string> errors;
  std::vector<std::string> warnings;
  std::vector<ReplacedValue> replaced;

 private:
  static std::string place(const std::string& origin, const Entry& entry) {
    return entry.line > 0 ? origin + ":" + std::to_string(entry.line) : origin;
  }

  void apply_one(const std::string& origin, const Entry& entry, std::vector<std::string>& ignored) {
    const std::string where = place(origin, entry) + ": ";
    const auto* const option = program_.find(entry.key);
    if (option != nullptr) return set(where, *option, entry);
    // One file may serve both a broker and a NameServer.
    const RocketmqKey* known =
        find_rocketmq_key(entry.key, is_lenient_ ? ~KeyOwners{0} : program_.accepted);
    if (known == nullptr) return report_unknown(where, entry);
    if (const auto why = refusal_of(program_.refused, entry)) {
      errors.push_back(where + "key \"" + entry.key + "\" has the value \"" + entry.value +
                       "\": " + *why);
      return;
    }
    if (may_be_shown(*known)) config_.kept.insert_or_assign(entry.key, entry.value);
    equivalents_.erase(entry.key);
    if (auto same = equivalent_setting(entry)) {
      equivalents_[entry.key] = {where + "\"" + entry.key + "\" ", *std::move(same)};
      return;
    }
    if (report_unsupported(where, entry)) return;
    ignored.push_back(entry.line > 0 ? entry.key + " (line " + std::to_string(entry.line) + ")"
                                     : entry.key);
  }

  void set(const std::string& where, const Binding<Config>& option, const Entry& entry) {
    const bool forgives_slips = is_lenient_ && is_durability_key(entry.key);
    const std::string text =
        forgives_slips ? intended_value(option.spec, entry.value) : entry.value;
    auto value = parse_option(option.spec, text);
    if (value) {
      report_unsupported(where, entry);
      return option.set(config_, option.spec, std::move(*value));
    }
    const std::string problem = where + "key \"" + entry.key + "\" has the value \"" + entry.value +
                                "\": " + value.error().message;
    if (!is_lenient_ || !tolerates_invalid_value(option.spec, text)) {
      return errors.push_back(problem);
    }
    if (auto substitute = substitute_for(option.spec, text)) {
      option.set(config_, option.spec, *std::move(substitute));
    } else {
      option.copy(config_, Config{});
    }
    warnings.push_back(problem + "; using " + option.get(config_, option.spec));
    replaced.push_back({.key = entry.key, .value = entry.value, .problem = problem});
  }

  bool report_unsupported(const std::string& where, const Entry& entry) {
    const auto consequence = consequence_of(entry.key, entry.value);
    if (!consequence) return false;
    warnings.push_back(where + entry.key + "=" + entry.value + " is not supported. " +
                       std::string(*consequence) + ".");
    return true;
  }

  void report_unknown(const std::string& where, const Entry& entry) {
    const std::string& key = entry.key;
    const auto keys = program_.all_keys();
    const std::string_view near = nearest_key(key, keys);
    const bool is_warning = is_lenient_ && !is_security_key(near) &&
                            !is_unknown_security_setting(entry) &&
                            !(program_.stores_messages && resembles_durability_setting(entry));
    std::string message = where + "unknown key \"" + key + "\"" + (is_warning ? " is ignored" : "");
    if (!near.empty()) message += "; did you mean \"" + std::string(near) + "\"?";
    (is_warning ? warnings : errors).push_back(std::move(message));
  }

  const Program<Config>& program_;
  Config& config_;
  bool is_lenient_ = false;
  // By RocketMQ's key: its origin, and Gantry's equivalent entry.
  std::map<std::string, std::pair<std::string, Entry>> equivalents_;
};

// Converts the command line's `key=value` texts to entries. A text without `=` adds to `errors`.
std::vector<Entry> parse_overrides(const std::vector<std::string>& overrides,
                                   std::vector<std::string>& errors);

std::string join_lines(const std::vector<std::string>& lines);

// Returns the file's entries, or none if there is no file.
Result<std::vector<Entry>> entries_of(const Inputs& inputs);

// A line of a file that has no effect, because a later one gives its key another value.
struct ReplacedLine {
  Entry earlier, last;
};
// Leaves out the keys that the command line sets.
std::vector<ReplacedLine> replaced_lines(const Inputs& inputs, const std::vector<Entry>& entries);
// The error for a replaced line that may ask for more safety than the last one.
std::string conflict_of(const Inputs& inputs, const ReplacedLine& line);

// Fills in defaults and validates combinations of values.
template <class Config>
using Check = std::function<void(Config&, std::vector<std::string>& errors,
                                 std::vector<std::string>& warnings)>;

// Builds the start-up configuration from the file's entries, if any, and the command line.
template <class Config>
Result<Loaded<Config>> load_with(const Program<Config>& program, const Inputs& inputs,
                                 const Result<std::vector<Entry>>& entries,
                                 const Check<Config>& check) {
  Loaded<Config> loaded;
  Loader<Config> loader(program, loaded.config);
  if (!inputs.file.empty()) {
    if (!entries) return std::unexpected(entries.error());
    const bool is_of_rocketmq = program.accepted != 0 && syntax_of(inputs.file) != Syntax::kYaml;
    loader.apply(inputs.file, *entries, is_of_rocketmq);
    for (const ReplacedLine& line : replaced_lines(inputs, *entries)) {
      if (is_security_key(line.last.key) && !switches_protection_on(line.last))
        loader.errors.push_back(conflict_of(inputs, line));
    }
  }
  loader.apply("command line", parse_overrides(inputs.overrides, loader.errors), false);
  const std::vector<std::string> notes = loader.apply_equivalents();
  if (loader.errors.empty()) check(loaded.config, loader.errors, loader.warnings);
  auto& report = loader.errors.empty() ? loader.warnings : loader.errors;
  report.insert(report.end(), notes.begin(), notes.end());
  if (!loader.errors.empty()) {
    return make_error(ErrorCode::kInvalidArgument, join_lines(loader.errors));
  }
  loaded.warnings = std::move(loader.warnings);
  loaded.replaced = std::move(loader.replaced);
  return loaded;
}

template <class Config>
std::string properties_text_of(const Program<Config>& program, const Config& config) {
  std::map<std::string, std::string, std::less<>> all;
  for (const auto& option : program.options) {
    all.insert_or_assign(std::string(option.spec.key), option.get(config, option.spec));
  }
  for (const auto& [key, value] : config.kept) all.insert_or_assign(key, value);
  for (const auto& option : program.options) {
    if (option.spec.secret) all.erase(std::string(option.spec.key));
  }
  for (const RocketmqKey& known : rocketmq_keys()) {
    if (contains(program.shown, known.owner) && known.default_text != nullptr) {
      all.emplace(known.key, known.default_text);
    }
  }
  std::string out;
  for (const auto& [key, value] : all) append_property(out, key, value);
  return out;
}

// Returns `config` with the changes that wait for the next start applied.
template <class Config>
Config next_start_of(const Program<Config>& program, const Config& config) {
  Config next = config;
  for (const auto& [key, value] : config.kept) {
    const auto* option = program.find(key);
    if (option == nullptr) continue;
    auto waiting = parse_option(option->spec, value);
    if (waiting) option->set(next, option->spec, std::move(*waiting));
  }
  return next;
}

// Changes several keys of a running program.
template <class Config>
class Updater {
 public:
  Updater(const Program<Config>& program, const Config& config)
      : program_(program), now_(config), next_start_(next_start_of(program, config)) {}

  Result<Updated> change(const Entry& entry) {
    if (std::ranges::find(now_.config_black_list, entry.key) != now_.config_black_list.end()) {
      return Updated::kRefused;
    }
    const auto* option = program_.find(entry.key);
    if (option == nullptr) return keep(entry);
    auto parsed = parse_option(option->spec, entry.value);
    if (!parsed) return bad(entry, ErrorCode::kInvalidArgument, parsed.error().message);
    option->set(next_start_, option->spec, std::move(*parsed));
    const auto fixed = std::ranges::find(program_.fixed, entry.key, &FixedKey::key);
    if (fixed != program_.fixed.end()) {
      const bool same = option->get(next_start_, option->spec) == option->get(now_, option->spec);
      if (same) return Updated::kLive;
      return bad(entry, ErrorCode::kUnsupported, fixed->reason);
    }
    if (option->spec.change == Change::kRestart) {
      at_restart_.push_back(option);
      return Updated::kRestart;
    }
    option->copy(now_, next_start_);
    return Updated::kLive;
  }

  // Validates all changes together, for the running program and for its next start.
  Result<Config> finish(const Check<Config>& check) {
    std::vector<std::string> errors, warnings;
    check(now_, errors, warnings);
    if (errors.empty()) check(next_start_, errors, warnings);
    if (!errors.empty()) return make_error(ErrorCode::kInvalidArgument, join_lines(errors));
    for (const auto* option : at_restart_) {
      now_.kept.insert_or_assign(std::string(option->spec.key),
                                 option->get(next_start_, option->spec));
    }
    return std::move(now_);
  }

 private:
  static std::unexpected<Error> bad(const Entry& entry, ErrorCode code, std::string_view why) {
    return make_error(code, "key \"" + entry.key + "\" has the value \"" + entry.value +
                                "\": " + std::string(why));
  }

  // Stores a RocketMQ key that has no effect here.
  Result<Updated> keep(const Entry& entry) {
    const RocketmqKey* known = find_rocketmq_key(entry.key, program_.accepted);
    if (known == nullptr) {
      if (program_.stores_messages && resembles_durability_setting(entry)) {
        return bad(entry, ErrorCode::kUnsupported,
                   "the key is unknown, and seems to concern durability, replicas or retention");
      }
      if (!mentions_security(entry.key)) return Updated::kUnknown;
      return make_error(ErrorCode::kUnsupported, "unknown security key \"" + entry.key + "\"");
    }
    if (const auto why = refusal_of(program_.refused, entry)) {
      return bad(entry, ErrorCode::kUnsupported, *why);
    }
    if (const auto same = equivalent_setting(entry)) {
      return bad(entry, ErrorCode::kUnsupported, "set " + same->key + " instead");
    }
    if (may_be_shown(*known)) now_.kept.insert_or_assign(entry.key, entry.value);
    return Updated::kIgnored;
  }

  const Program<Config>& program_;
  Config now_, next_start_;
  std::vector<const Binding<Config>*> at_restart_;
};

// Applies all changes, or none if there is an error.
template <class Config>
Result<std::vector<Updated>> update_with(const Program<Config>& program, Config& config,
                                         std::span<const Entry> changes,
                                         const Check<Config>& check) {
  Updater<Config> updater(program, config);
  std::vector<Updated> result;
  for (const Entry& entry : changes) {
    result.push_back(GANTRY_TRY(updater.change(entry)));
  }
  config = GANTRY_TRY(updater.finish(check));
  return result;
}

// Applies the values of `read` that can change in a running program.
template <class Config>
Reread take_over_with(const Program<Config>& program, Config& running, const Config& read) {
  Reread reread;
  for (const auto& option : program.options) {
    const std::string key(option.spec.key);
    const std::string text = option.get(read, option.spec);
    const bool same = text == option.get(running, option.spec);
    if (option.spec.change == Change::kLive) {
      if (!same) reread.live.push_back(key);
      option.copy(running, read);
    } else if (same) {
      running.kept.erase(key);
    } else {
      reread.at_restart.push_back(key);
      running.kept.insert_or_assign(key, text);
    }
  }
  return reread;
}

template <class Config>
std::vector<OptionSpec> specs_of(std::span<const Binding<Config>> options) {
  std::vector<OptionSpec> specs;
  for (const auto& option : options) specs.push_back(option.spec);
  return specs;
}

}  // namespace gantry::config

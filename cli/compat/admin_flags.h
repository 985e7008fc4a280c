// SPDX-License-Identifier: Apache-2.0
// The options of one mqadmin command. A command takes those that it knows, and check() then rejects
// the rest.
#pragma once

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "base/ascii.h"
#include "base/decimal.h"
#include "cli/common/failure.h"

namespace gantry::cli {

class AdminFlags {
 public:
  // `words` begin with the command. `switches` are the spellings of its option without a value.
  AdminFlags(const std::vector<std::string>& words,
             const std::array<std::string_view, 2>& switches) {
    for (std::size_t at = 1; at < words.size(); ++at) {
      const std::string& word = words[at];
      if (!word.starts_with('-')) continue;  // as in mqadmin; scripts write `topicList -c NAME`
      if (std::ranges::count(switches, word) > 0) {
        has_switch_ = true;
      } else if (word.size() > 2 && word[1] != '-') {
        values_[word.substr(0, 2)] = word.substr(word[2] == '=' ? 3 : 2);
      } else if (const std::size_t equals = word.find('='); equals != std::string::npos) {
        values_[word.substr(0, equals)] = word.substr(equals + 1);
      } else if (++at < words.size()) {
        values_[word] = words[at];
      } else {
        problem_ = word + " is not supported, or lacks its value";
      }
    }
  }

  bool has_switch() const { return has_switch_; }
  std::optional<std::string> take(const char* letter, const char* name) {
    auto found = values_.extract(values_.contains(letter) ? letter : name);
    return found ? std::optional(found.mapped()) : std::nullopt;
  }
  std::string require(const char* letter, const char* name) {
    const auto value = take(letter, name);
    if (!value) problem_ = fmt::format("{} ({}) is required", letter, name);
    return value.value_or("");
  }
  // Leaves `value` unchanged if the option is absent.
  template <class Value>
  void read(const char* letter, const char* name, Value& value) {
    const auto text = take(letter, name);
    if (!text) return;
    if constexpr (std::is_same_v<Value, bool>) {
      value = is_true(*text);
      if (!parse_bool(*text))
        problem_ = fmt::format("{} {}: expected true or false", letter, *text);
    } else {
      if (!read_decimal(*text, value))
        problem_ = fmt::format("{} {}: expected a whole number", letter, *text);
    }
  }
  // Call after all options have been taken.
  Outcome check() const {
    if (!values_.empty()) return bad_usage(values_.begin()->first + " is not supported here");
    return problem_.empty() ? Outcome() : bad_usage(problem_);
  }

 private:
  std::map<std::string, std::string> values_;
  std::string problem_;
  bool has_switch_ = false;
};

}  // namespace gantry::cli

// SPDX-License-Identifier: Apache-2.0
#include "cli/console/console_questions.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/clock.h"
#include "cli/common/places.h"

namespace gantry::cli {
namespace {

// From there, `consume` would wait for new messages and keep its worker.
bool is_the_end(std::string_view from) {
  const auto place = parse_place(from, system_clock().wall_ms());
  return place && place->kind == Place::Kind::kLatest;
}

}  // namespace

std::vector<ConsoleQuestion> console_questions() {
  using Kind = ConsoleQuestion::Kind;
  return {
      {"top", {"top", "--once"}},
      {"doctor", {"doctor"}},
      {"brokers", {"cluster"}},
      {"members", {"cluster", "members"}, "", {"broker"}},
      {"topics", {"topic", "list"}},
      {"topic", {"topic", "describe"}, "topic"},
      {"groups", {"group", "list"}},
      {"group", {"group", "describe"}, "group"},
      {"read", {"consume", "--count=25"}, "topic", {"queue", "from"}, Kind::kReads},
      {"query", {"message", "query"}, "", {"topic", "key", "tag"}},
      {"message", {"message", "get"}, "id", {"topic"}},
      {"trace", {"message", "trace"}, "id"},
      {"letters", {"dlq", "list"}, "group"},
      {"resend", {"dlq", "resend", "--yes"}, "group", {"queue", "offset"}, Kind::kChanges},
  };
}

std::expected<std::vector<std::string>, Failure> ConsoleQuestion::command_line(
    const http::Request& request) const {
  std::vector<std::string> words = command;
  words.insert(words.begin(), "--json");
  for (const auto& [key, value] : request.query) {
    if (key == argument) continue;
    if (value.empty() || std::ranges::find(options, key) == options.end()) {
      return bad_usage(fmt::format("The parameter '{}' is unknown or empty.", key));
    }
    if (key == "from" && is_the_end(value)) return bad_usage("No message lies behind the end.");
    words.push_back(fmt::format("--{}={}", key, value));
  }
  if (const auto given = request.query.find(argument);
      !argument.empty() && given != request.query.end()) {
    words.insert(words.end(), {"--", given->second});
  }
  return words;
}

}  // namespace gantry::cli

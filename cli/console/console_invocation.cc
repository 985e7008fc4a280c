// SPDX-License-Identifier: Apache-2.0
#include "cli/console/console_invocation.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/clock.h"
#include "base/decimal.h"
#include "cli/common/places.h"

namespace gantry::cli {
namespace {

using Parameters = std::multimap<std::string, std::string>;

Outcome add_body_parameters(const std::string& body, Parameters& parameters) {
  const auto malformed = [] {
    return bad_usage("The request body must be a JSON object of strings or arrays of strings.");
  };
  const auto object = nlohmann::json::parse(body, nullptr, false);
  if (!object.is_object()) return malformed();
  for (const auto& [name, values] : object.items()) {
    if (!values.is_string() && !values.is_array()) return malformed();
    for (const auto& value : values) {  // iterating over a string yields that string
      if (!value.is_string()) return malformed();
      parameters.emplace(name, value.get<std::string>());
    }
  }
  return {};
}

std::expected<std::string, Failure> take_required(Parameters& parameters, const std::string& name) {
  if (parameters.count(name) != 1 || parameters.find(name)->second.empty()) {
    return bad_usage(fmt::format("The parameter '{}' needs exactly one value.", name));
  }
  return std::move(parameters.extract(name).mapped());
}

std::expected<std::string, Failure> take_input(ConsoleQuestion::Input input,
                                               const http::Request& request,
                                               Parameters& parameters) {
  if (input == ConsoleQuestion::Input::kNone) return std::string();
  const bool is_password = input == ConsoleQuestion::Input::kPassword;
  const std::string name = is_password ? "password" : "body";
  if (request.has_query(name)) {
    return bad_usage(fmt::format("The parameter '{}' must not be in the URL.", name));
  }
  auto text = take_required(parameters, name);
  // The command would silently use only the first line.
  if (text && is_password && text->find_first_of("\r\n") != std::string::npos) {
    return bad_usage("A password must not contain a line break.");
  }
  return text;
}

// From the end of a queue, `consume` would wait for new messages and occupy its worker.
bool is_the_end(std::string_view from) {
  const auto place = parse_place(from, system_clock().wall_ms());
  return place && place->kind == Place::Kind::kLatest;
}

// A search occupies one of the few workers until it has used its budget.
constexpr int kRequestBudgetMax = 100'000;

bool is_small_budget(std::string_view text) {
  const int budget = parse_integer<int>(text).value_or(0);
  return budget >= 1 && budget <= kRequestBudgetMax;
}

}  // namespace

std::expected<ConsoleInvocation, Failure> console_invocation(const ConsoleQuestion& question,
                                                             const http::Request& request) {
  Parameters parameters = request.query;
  if (question.changes() && !request.body.empty()) {
    if (const Outcome added = add_body_parameters(request.body, parameters); !added) {
      return std::unexpected(added.error());
    }
  }
  auto input = GANTRY_TRY(take_input(question.input, request, parameters));
  std::vector<std::string> arguments;
  for (const std::string& name : question.arguments) {
    arguments.push_back(GANTRY_TRY(take_required(parameters, name)));
  }
  if (question.kind == ConsoleQuestion::Kind::kDestroys) {
    const auto confirmed = take_required(parameters, "confirm");
    if (!confirmed || *confirmed != arguments.front()) {
      return fail(ExitCode::kUsage, Cause::kNotConfirmed,
                  fmt::format("To confirm this change, repeat '{}' in the parameter 'confirm'.",
                              question.arguments.front()));
    }
  }

  std::vector<std::string> words = question.command;
  words.insert(words.begin(), "--json");
  for (const auto& [name, value] : parameters) {
    // After an empty value, the parser would take the next word instead.
    if (value.empty() || std::ranges::find(question.options, name) == question.options.end()) {
      return bad_usage(fmt::format("The parameter '{}' is unknown or empty.", name));
    }
    if (name == "from" && is_the_end(value)) return bad_usage("'from' must not be 'latest'.");
    if (name == "budget" && !is_small_budget(value)) {
      return bad_usage(
          fmt::format("'budget' must be from 1 to {}. Continue a longer search with 'after'.",
                      kRequestBudgetMax));
    }
    words.push_back(fmt::format("--{}={}", name, value));
  }
  if (!arguments.empty()) words.emplace_back("--");
  words.insert(words.end(), arguments.begin(), arguments.end());
  return ConsoleInvocation{.words = std::move(words), .input = std::move(input)};
}

}  // namespace gantry::cli

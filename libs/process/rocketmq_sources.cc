// SPDX-License-Identifier: Apache-2.0
#include "process/rocketmq_sources.h"

#include <fmt/core.h>

#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <ranges>
#include <sstream>
#include <utility>

#include "base/ascii.h"
#include "base/text_file.h"
#include "config/source.h"

namespace gantry::process {
namespace {

std::string environment_value(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string without_blanks(std::string_view text) { return std::string(trim(text, " \t")); }

// Quotes protect blanks, except before another option: Compose files often quote the whole list.
std::vector<std::string> split_java_options(std::string_view text, bool has_comments) {
  std::vector<std::string> words(1);
  char quote = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    const bool is_blank = std::isspace(static_cast<unsigned char>(c)) != 0;
    if (has_comments && c == '#' && quote == 0 && words.back().empty()) {
      at = std::min(text.find_first_of("\r\n", at), text.size());
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else if (is_blank && (quote == 0 || text.substr(at + 1).starts_with('-'))) {
      words.emplace_back();
    } else {
      words.back() += c;
    }
  }
  return words;
}

Result<void> add_java_options(const std::string& origin, const std::vector<std::string>& words,
                              ExternalSettings& out, int depth = 0) {
  constexpr int kDepthMax = 2;  // an argument file may name an options file
  for (const std::string& word : words) {
    const std::size_t equals = word.find('=');
    const std::string value = equals == std::string::npos ? "" : word.substr(equals + 1);
    if (word.starts_with("-D")) {
      out.push_back({origin, word.substr(0, equals).substr(2), without_blanks(value)});
    } else if (word.starts_with('@') || word.starts_with("-XX:VMOptionsFile=")) {
      if (depth == kDepthMax) {
        return make_error(ErrorCode::kInvalidArgument, origin + ": option files nest too deeply");
      }
      const std::string path = word.starts_with('@') ? word.substr(1) : value;
      const auto text = read_text(path);
      if (!text) return make_error(text.error().code, origin + ": " + text.error().message);
      GANTRY_TRY(add_java_options(path, split_java_options(*text, true), out, depth + 1));
    }
  }
  return {};
}

}  // namespace

Result<ExternalSettings> read_java_properties(const std::vector<std::string>& arguments) {
  ExternalSettings all;
  for (const char* name : {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "JAVA_OPTS", "JAVA_OPTIONS",
                           "JVM_OPTS", "JAVA_OPT", "JAVA_OPT_EXT", "_JAVA_OPTIONS"}) {
    GANTRY_TRY(add_java_options(name, split_java_options(environment_value(name), false), all));
  }
  GANTRY_TRY(add_java_options("command line", arguments, all));
  std::string path = value_of(all, "tls.config.file");
  if (std::error_code error; path.empty()) {
    path = "/etc/rocketmq/tls.properties";
    if (!std::filesystem::exists(path, error)) return all;
  }
  const auto file = read_properties_file(path);
  if (!file) return make_error(file.error().code, "tls.config.file: " + file.error().message);
  all.insert(all.end(), file->begin(), file->end());
  return all;
}

Result<ExternalSettings> read_proxy_file(const std::string& path) {
  const auto text = GANTRY_TRY(read_text(path));
  try {
    const auto object = nlohmann::json::parse(text, nullptr, true, /*ignore_comments=*/true);
    if (!object.is_object()) {
      return make_error(ErrorCode::kInvalidArgument, path + ": expected a JSON object");
    }
    ExternalSettings all;
    for (const auto& [key, value] : object.items()) {
      if (value.is_null()) continue;
      all.push_back(
          {path, key, value.is_string() ? without_blanks(value.get<std::string>()) : value.dump()});
    }
    return all;
  } catch (const nlohmann::json::exception& error) {
    return make_error(ErrorCode::kInvalidArgument, path + ": " + error.what());
  }
}

Result<ExternalSettings> read_properties_file(const std::string& path) {
  const auto entries = GANTRY_TRY(config::load_entries(path));
  ExternalSettings all;
  for (const config::Entry& entry : entries) {
    all.push_back({fmt::format("{}:{}", path, entry.line), entry.key, without_blanks(entry.value)});
  }
  return all;
}

std::string proxy_conf_path(std::string_view name) {
  std::string home = environment_value("RMQ_PROXY_HOME");
  if (home.empty()) home = environment_value("ROCKETMQ_HOME");
  return fmt::format("{}/conf/{}", home.empty() ? "." : home, name);
}

std::string value_of(const ExternalSettings& settings, std::string_view key) {
  for (const ExternalSetting& setting : std::views::reverse(settings)) {
    if (setting.key == key) return setting.value;
  }
  return {};
}

}  // namespace gantry::process

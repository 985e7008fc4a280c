// SPDX-License-Identifier: Apache-2.0
#include "process/rocketmq_flags.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string_view>
#include <utility>

#include "base/text_file.h"

namespace gantry::process {
namespace {

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::count(words, word) > 0;
}

Result<nlohmann::json> read_json_object(const std::string& path) {
  std::ifstream file(path);
  if (!file) return make_error(ErrorCode::kNotFound, path + " cannot be read");
  std::ostringstream bytes;
  bytes << file.rdbuf();
  const auto text = decode_text(std::move(bytes).str());
  if (!text) return make_error(text.error().code, path + ": " + text.error().message);
  try {
    auto object = nlohmann::json::parse(*text, nullptr, true, /*ignore_comments=*/true);
    if (object.is_object()) return object;
    return make_error(ErrorCode::kInvalidArgument, path + ": expected a JSON object");
  } catch (const nlohmann::json::exception& error) {
    return make_error(ErrorCode::kInvalidArgument, path + ": " + error.what());
  }
}

// rmq-proxy.json
Result<void> add_proxy_settings(const std::string& path, TranslatedArguments& out) {
  const auto settings = read_json_object(path);
  if (!settings) return std::unexpected(settings.error());
  for (const auto& [key, value] : settings->items()) {
    if (value.is_primitive() && !value.is_null() &&
        is_one_of(key, {"namesrvAddr", "grpcServerPort", "enableTopicMessageTypeCheck",
                        "defaultInvisibleTimeMills", "renewMaxTimeMillis"})) {
      const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
      out.arguments.insert(out.arguments.begin(), {"--set", fmt::format("{}={}", key, text)});
    } else if (!is_one_of(key, {"rocketMQClusterName", "proxyMode"})) {
      out.warnings.push_back(fmt::format(
          "{}: the proxy's key \"{}\" is ignored; gRPC follows the broker's configuration", path,
          key));
    }
  }
  return {};
}

}  // namespace

Result<TranslatedArguments> translate_rocketmq_flags(RocketmqScript script,
                                                     const std::vector<std::string>& arguments) {
  const bool is_broker = script == RocketmqScript::kBroker;
  TranslatedArguments out;
  for (std::size_t at = 0; at < arguments.size(); ++at) {
    std::string word = arguments[at];
    const std::size_t equals = word.starts_with('-') ? word.find('=') : std::string::npos;
    const std::string flag = word.substr(0, equals);
    const bool takes_value =
        is_one_of(flag, {"-n", "--namesrvAddr", "-c", "--config", "--configFile", "--set"}) ||
        (is_broker && is_one_of(flag, {"-pc", "--proxyConfigPath", "-pm", "--proxyMode"}));
    if (takes_value && equals == std::string::npos && at + 1 == arguments.size()) {
      return make_error(ErrorCode::kInvalidArgument, flag + " needs a value");
    }
    std::string value;
    if (takes_value)
      value = equals == std::string::npos ? arguments[++at] : word.substr(equals + 1);

    if (is_one_of(flag, {"-n", "--namesrvAddr"})) {
      // mqnamesrv accepts the flag, and has no use for it either.
      if (is_broker) out.arguments.insert(out.arguments.end(), {"--set", "namesrvAddr=" + value});
    } else if (takes_value && is_one_of(flag, {"-pc", "--proxyConfigPath"})) {
      GANTRY_TRY(add_proxy_settings(value, out));
    } else if (takes_value && is_one_of(flag, {"-pm", "--proxyMode"})) {
      continue;  // every broker serves gRPC for the whole cluster
    } else if (takes_value) {
      out.arguments.insert(out.arguments.end(), {flag == "--set" ? flag : "-c", value});
    } else if (flag == "--printConfigItem" ||
               (is_broker && is_one_of(flag, {"-m", "--printImportantConfig"}))) {
      out.arguments.emplace_back("-p");
    } else if (!word.starts_with('-') && word.contains('=')) {
      out.warnings.push_back(fmt::format(
          "command line: \"{0}\" is ignored, as by RocketMQ; write --set {0}=VALUE to apply it",
          word.substr(0, word.find('='))));
    } else {
      out.arguments.push_back(std::move(word));
    }
  }
  return out;
}

std::string rocketmq_flags_help(RocketmqScript script) {
  return script == RocketmqScript::kBroker
             ? "The flags of mqbroker also work: -n ADDR, -m, --configFile, -pc FILE and -pm MODE."
             : "The flags of mqnamesrv also work: -n ADDR, --configFile and --printConfigItem.";
}

}  // namespace gantry::process

// SPDX-License-Identifier: Apache-2.0
#include "process/java_defaults.h"

#include <fmt/core.h>

#include <cstdlib>
#include <filesystem>
#include <vector>

#include "config/broker_config.h"
#include "config/host_facts.h"
#include "config/namesrv_config.h"

namespace gantry::process {
namespace {

// Empty if the configuration is invalid. The server reports that when it starts.
std::vector<std::string> data_paths(RocketmqScript script, const config::Inputs& inputs,
                                    const config::HostFacts& host) {
  if (script == RocketmqScript::kNamesrv) {
    const auto loaded = config::load_namesrv_config(inputs, host);
    if (!loaded) return {};
    return {loaded->config.kv_config_path};
  }
  const auto loaded = config::load_broker_config(inputs, host);
  if (!loaded) return {};
  return {loaded->config.store_path_root_dir, loaded->config.store_path_commit_log};
}

}  // namespace

std::optional<std::string> follow_java_defaults(RocketmqScript script,
                                                const ExternalSettings& settings,
                                                const config::Inputs& inputs) {
  if (const std::string address = value_of(settings, "rocketmq.namesrv.addr"); !address.empty()) {
    ::setenv("NAMESRV_ADDR", address.c_str(), /*replace=*/0);
  }
  if (const std::string zone = value_of(settings, "rocketmq.zone"); !zone.empty()) {
    ::setenv("ROCKETMQ_ZONE", zone.c_str(), /*replace=*/1);
  }
  const std::string home = value_of(settings, "user.home");
  if (home.empty()) return std::nullopt;
  std::error_code error;
  if (std::filesystem::is_fifo(inputs.file, error)) {
    return "-Duser.home is ignored, because the configuration file is a pipe";
  }
  config::HostFacts host = config::detect_host();
  const std::vector<std::string> before = data_paths(script, inputs, host);
  host.home = home;
  const std::vector<std::string> after = data_paths(script, inputs, host);
  for (std::size_t i = 0; i < before.size() && i < after.size(); ++i) {
    if (std::filesystem::exists(before[i], error) && !std::filesystem::is_empty(before[i], error) &&
        !std::filesystem::equivalent(before[i], after[i], error)) {
      return fmt::format("-Duser.home is ignored, because {} has data; move that to {}", before[i],
                         after[i]);
    }
  }
  ::setenv("HOME", home.c_str(), /*replace=*/1);
  return std::nullopt;
}

}  // namespace gantry::process

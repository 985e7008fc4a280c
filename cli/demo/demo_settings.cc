// SPDX-License-Identifier: Apache-2.0
#include "cli/demo/demo_settings.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>

namespace gantry::cli {

std::vector<std::string> prepare_demo_settings(const std::string& data, bool runs_demo,
                                               const std::vector<std::string>& given) {
  namespace fs = std::filesystem;
  std::vector<std::string> settings;
  const auto places_the_data = [](const std::string& pair) {
    return pair.starts_with("tierPlace=") || pair.starts_with("storePath");
  };
  if (std::ranges::any_of(given, places_the_data)) return settings;

  std::error_code error;  // without a bucket, the demo runs without tiered storage
  const fs::path root = fs::canonical(data, error);
  if (error) return settings;
  if (runs_demo && !fs::exists(root / "broker", error)) {
    fs::create_directory(root / kDemoBucket, error);
    settings.push_back(fmt::format("mappedFileSizeCommitLog={}MiB", kDemoLogFileMib));
  }
  if (fs::is_directory(root / kDemoBucket, error)) {
    settings.push_back("tierPlace=" + (root / kDemoBucket).string());
    settings.emplace_back("tierDeleteAfter=10m");
  }
  return settings;
}

}  // namespace gantry::cli

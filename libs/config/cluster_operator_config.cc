// SPDX-License-Identifier: Apache-2.0
#include "config/cluster_operator_config.h"

#include <array>

#include "config/cluster_operator_options.h"
#include "config/common_options.h"

namespace gantry::config {
namespace {

constexpr auto kRows = std::to_array<Binding<ClusterOperatorConfig>>({
    row<&ClusterOperatorConfig::namespaces>(
        {.key = "namespaces",
         .type = OptionType::kList,
         .description = "Namespaces whose resources are managed.",
         .default_note = "all",
         .gantry_only = true}),
    row<&ClusterOperatorConfig::rbac_prefix>(
        {.key = "rbacPrefix",
         .description = "Name prefix of the ClusterRoles and bindings of the operator's chart.",
         .default_note = "required",
         .gantry_only = true}),
    row<&ClusterOperatorConfig::allow_lost_volumes>(
        {.key = "allowLostVolumes",
         .type = OptionType::kBool,
         .description = "Let clusters set `sidecar.freeLostVolumes`.",
         .gantry_only = true}),
    row<&ClusterOperatorConfig::image_registry>(
        {.key = "imageRegistry",
         .description = "`image.registry` of a new cluster that sets none.",
         .default_note = "none",
         .gantry_only = true}),
    row<&ClusterOperatorConfig::image_pull_secrets>(
        {.key = "imagePullSecrets",
         .type = OptionType::kList,
         .description =
             "`image.pullSecrets` of a new cluster that uses `imageRegistry` and sets none.",
         .default_note = "none",
         .gantry_only = true}),
    row<&ClusterOperatorConfig::image_tag>(
        {.key = "imageTag",
         .description = "`image.tag` of a new cluster that sets none.",
         .default_note = "the chart's `appVersion`",
         .gantry_only = true}),
    row<&ClusterOperatorConfig::chart_path>({.key = "chartPath",
                                             .description = "Directory of the chart `gantry`.",
                                             .gantry_only = true}),
    row<&ClusterOperatorConfig::helm_path>(
        {.key = "helmPath", .description = "The Helm 4 program.", .gantry_only = true}),
    row<&ClusterOperatorConfig::work_path>({.key = "workPath",
                                            .description = "Directory for Helm's temporary files.",
                                            .gantry_only = true}),
    row<&ClusterOperatorConfig::helm_timeout_ms>({.key = "helmTimeoutMillis",
                                                  .type = OptionType::kDuration,
                                                  .description = "Time limit of each Helm hook.",
                                                  .unit = TimeUnit::kMillis,
                                                  .min = 1000,
                                                  .max = 3'600'000,
                                                  .gantry_only = true}),
    row<&ClusterOperatorConfig::check_interval_ms>(
        {.key = "checkIntervalMillis",
         .type = OptionType::kDuration,
         .description = "Interval of the check for drift.",
         .unit = TimeUnit::kMillis,
         .min = 100,
         .max = 86'400'000,
         .gantry_only = true}),
    row<&ClusterOperatorConfig::http_address>(kHttpAddressOption),
    row<&ClusterOperatorConfig::http_port>(kHttpPortOption),
    row<&ClusterOperatorConfig::log_level>(log_level_option(Change::kRestart)),
    row<&ClusterOperatorConfig::log_format>(kLogFormatOption),
    row<&ClusterOperatorConfig::service_account_path>(kServiceAccountOption),
});

const Program<ClusterOperatorConfig>& cluster_operator_program() {
  static const Program<ClusterOperatorConfig> instance{
      .options = kRows, .accepted = owners_of({}), .shown = owners_of({}), .refused = {}};
  return instance;
}

void check_cluster_operator(ClusterOperatorConfig& config, std::vector<std::string>& errors,
                            std::vector<std::string>& /*warnings*/) {
  if (config.rbac_prefix.empty()) {
    errors.emplace_back(
        "key \"rbacPrefix\" is missing: expected the name prefix of the ClusterRoles");
  }
}

}  // namespace

std::span<const Binding<ClusterOperatorConfig>> cluster_operator_bindings() { return kRows; }

Result<Loaded<ClusterOperatorConfig>> load_cluster_operator_config(const Inputs& inputs) {
  return load_with<ClusterOperatorConfig>(cluster_operator_program(), inputs, entries_of(inputs),
                                          check_cluster_operator);
}

std::string to_properties_text(const ClusterOperatorConfig& config) {
  return properties_text_of(cluster_operator_program(), config);
}

}  // namespace gantry::config

// SPDX-License-Identifier: Apache-2.0
#include "operator/clusters/security_step.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "json/fields.h"

namespace gantry::ops {
namespace {
constexpr std::array kStepNames{"Off", "Offered", "Enforced", "TlsRequired"};
}  // namespace

const char* to_string(SecurityStep step) { return kStepNames.at(std::to_underlying(step)); }

std::optional<SecurityStep> parse_security_step(std::string_view text) {
  const auto* const found = std::ranges::find(kStepNames, text);
  if (found == kStepNames.end()) return std::nullopt;
  return static_cast<SecurityStep>(found - kStepNames.begin());
}

SecurityStep installed_step(const Release& release) {
  for (const ManifestObject& object : release.objects) {
    if (object.kind.kind != "ConfigMap" || object.component != "broker") continue;
    const std::string config = object.text({"data", "broker.yaml"});
    // Credentials at another path were set up without the chart's `security` values.
    if (!yaml_text(config, {"innerClientAuthenticationCredentials"})
             .starts_with("/etc/gantry-access"))
      continue;
    if (yaml_text(config, {"anonymousAllowed"}) == "true") return SecurityStep::kOffered;
    return yaml_text(config, {"tlsServerMode"}) == "enforcing" ? SecurityStep::kTlsRequired
                                                               : SecurityStep::kEnforced;
  }
  return SecurityStep::kOff;
}

Result<SecurityStep> wanted_step(const nlohmann::json& values, SecurityStep installed) {
  using enum SecurityStep;
  const auto enabled = flag_at(values, "/security/enabled"),
             enforce = flag_at(values, "/security/enforce");
  SecurityStep step = enabled == true ? kEnforced : std::min(installed, kEnforced);
  if (enforce == true) step = kEnforced;
  if (enforce == false) step = std::min(step, kOffered);
  if (enabled == false) step = kOff;
  if (!flag_at(values, "/security/tls/required").value_or(false)) return step;
  if (step == kEnforced && text_at(values, "/security/tls/certificates") != "none")
    return kTlsRequired;
  return make_error(
      ErrorCode::kInvalidArgument,
      "spec.security.tls.required needs security.enabled, security.enforce and certificates");
}

SecurityStep next_step(SecurityStep installed, SecurityStep wanted,
                       std::optional<SecurityStep> settled) {
  if (wanted == installed) return installed;
  const auto next =
      static_cast<SecurityStep>(std::to_underlying(installed) + (wanted > installed ? 1 : -1));
  return settled == installed || settled == next ? next : installed;
}

void set_step(nlohmann::json& values, SecurityStep step) {
  nlohmann::json& security = values["security"];
  security["enabled"] = step >= SecurityStep::kOffered;
  security["enforce"] = step >= SecurityStep::kEnforced;
  security["tls"]["required"] = step == SecurityStep::kTlsRequired;
}

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
#include "config/options_markdown.h"

#include "config/broker_options.h"
#include "config/cluster_operator_options.h"
#include "config/namesrv_options.h"
#include "config/operator_options.h"
#include "config/sidecar_options.h"

namespace gantry::config {
namespace {

std::string code(std::string_view text) { return "`" + std::string(text) + "`"; }

template <class Config>
std::string default_text(const Binding<Config>& option) {
  if (!option.spec.default_note.empty()) return std::string(option.spec.default_note);
  const std::string text = option.get(Config{}, option.spec);
  return text.empty() ? "empty" : code(text);
}

std::string when_changed(const OptionSpec& spec, std::span<const FixedKey> fixed) {
  if (std::ranges::find(fixed, spec.key, &FixedKey::key) != fixed.end()) return "no";
  return spec.change == Change::kLive ? "at once" : "at the next start";
}

template <class Config>
std::string table(std::span<const Binding<Config>> options, std::span<const FixedKey> fixed = {}) {
  std::string out =
      "| Key | Value | Default | Change at run time | Meaning |\n|---|---|---|---|---|\n";
  for (const auto& option : options) {
    const OptionSpec& spec = option.spec;
    out += "| " + code(spec.key) + (spec.gantry_only ? " \u2020" : "") + " | " +
           expected_text(spec) + " | " + default_text(option) + " | " + when_changed(spec, fixed) +
           " | " + std::string(spec.description) + " |\n";
  }
  return out;
}

}  // namespace

std::string broker_options_markdown() { return table(broker_bindings(), broker_fixed_keys()); }
std::string unsupported_settings_markdown() {
  std::vector<std::string_view> consequences;  // in the order of their first key
  std::map<std::string_view, std::string> keys;
  for (const UnsupportedSetting& setting : unsupported_settings()) {
    std::string& list = keys[setting.consequence];
    if (list.empty()) consequences.push_back(setting.consequence);
    list += (list.empty() ? "" : ", ") + code(setting.key);
  }
  std::string out = "| Key | Consequence |\n|---|---|\n";
  for (const std::string_view consequence : consequences) {
    out += "| " + keys[consequence] + " | " + std::string(consequence) + ". |\n";
  }
  return out;
}

std::string namesrv_options_markdown() { return table(namesrv_bindings(), namesrv_fixed_keys()); }
std::string sidecar_options_markdown() { return table(sidecar_bindings()); }
std::string operator_options_markdown() { return table(operator_bindings()); }
std::string cluster_operator_options_markdown() { return table(cluster_operator_bindings()); }

}  // namespace gantry::config

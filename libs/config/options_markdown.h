// SPDX-License-Identifier: Apache-2.0
// Generates the tables of docs/reference/configuration.md from the option tables. A test keeps the
// page in sync.
#pragma once

#include <string>

namespace gantry::config {

std::string broker_options_markdown();
std::string unsupported_settings_markdown();
std::string namesrv_options_markdown();
std::string sidecar_options_markdown();
std::string operator_options_markdown();
std::string cluster_operator_options_markdown();

}  // namespace gantry::config

// SPDX-License-Identifier: Apache-2.0
// The options that several programs have.
#pragma once

#include <array>
#include <string_view>

#include "config/option.h"
#include "config/tls_server_mode.h"

namespace gantry::config {

inline constexpr std::array<std::string_view, 6> kLogLevels{"trace", "debug", "info",
                                                            "warn",  "error", "off"};
inline constexpr std::array<std::string_view, 2> kLogFormats{"text", "json"};

constexpr OptionSpec log_level_option(Change change) {
  return {.key = "logLevel",
          .type = OptionType::kEnum,
          .description = "Minimum log level.",
          .change = change,
          .enum_values = kLogLevels,
          .gantry_only = true};
}
inline constexpr OptionSpec kLogFormatOption{
    .key = "logFormat",
    .type = OptionType::kEnum,
    .description = "Log format: text, or one JSON object per line.",
    .enum_values = kLogFormats,
    .gantry_only = true};

inline constexpr OptionSpec kHttpAddressOption{
    .key = "httpAddress", .description = "Bind address of the HTTP listener.", .gantry_only = true};
inline constexpr OptionSpec kHttpPortOption{.key = "httpPort",
                                            .type = OptionType::kInt,
                                            .description = "HTTP port. 0 picks a free port.",
                                            .min = 0,
                                            .max = 65535,
                                            .gantry_only = true};

inline constexpr OptionSpec kTlsServerModeOption{
    .key = "tlsServerMode",
    .type = OptionType::kEnum,
    .description =
        "Whether TLS is optional (`permissive`) or required (`enforcing`) for clients. "
        "Needs a certificate.",
    .enum_values = kTlsServerModes,
    .gantry_only = true};
// For the servers, which also use the certificate on their client ports.
inline constexpr OptionSpec kTlsCertificateOption{
    .key = "tlsServerCertPath",
    .description = "PEM file with the server certificate. Reloaded when it changes.",
    .default_note = "none: no TLS",
    .gantry_only = true};
// For the programs that have only an HTTP port.
inline constexpr OptionSpec kHttpsCertificateOption{
    .key = "tlsServerCertPath",
    .description =
        "PEM certificate that enables HTTPS on `httpPort`, alongside HTTP. "
        "Reloaded when it changes.",
    .default_note = "none: no HTTPS",
    .gantry_only = true};
inline constexpr OptionSpec kTlsKeyOption{
    .key = "tlsServerKeyPath",
    .description = "PEM file with the certificate's private key.",
    .default_note = "none",
    .gantry_only = true};

inline constexpr OptionSpec kServiceAccountOption{
    .key = "serviceAccountPath",
    .description = "Directory with `token`, `ca.crt` and `namespace` of the pod's service account.",
    .gantry_only = true};

}  // namespace gantry::config

// SPDX-License-Identifier: Apache-2.0
// Base64 encoding and decoding (RFC 4648).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gantry {

// Uses the standard alphabet, with padding.
std::string to_base64(std::string_view bytes);
// Uses '-' and '_' instead of '+' and '/', and no padding.
std::string to_base64_url(std::string_view bytes);
// Accepts either alphabet, with or without padding. Returns nullopt for any other character.
std::optional<std::string> from_base64(std::string_view text);

}  // namespace gantry

// SPDX-License-Identifier: Apache-2.0
// Private to libs/bucket: the encodings and digests of AWS's APIs. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gantry::bucket {

// Percent-encodes all but the slashes.
std::string encoded_path(std::string_view path);
// nullopt unless the whole text is a number that is not negative.
std::optional<std::int64_t> whole_number(std::string_view text);
// Returns the text of the first element of that name. Empty if there is none.
std::string xml_text(std::string_view xml, std::string_view name);

std::string hex(std::string_view bytes);
std::string sha256_hex(std::string_view bytes);
std::string hmac_sha256(std::string_view key, std::string_view bytes);
std::string crc32_base64(std::string_view bytes);
std::string md5_base64(std::string_view bytes);

}  // namespace gantry::bucket

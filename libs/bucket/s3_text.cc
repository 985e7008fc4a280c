// SPDX-License-Identifier: Apache-2.0
#include "bucket/s3_text.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "base/base64.h"
#include "base/bytes.h"
#include "base/crc32.h"
#include "base/decimal.h"

namespace gantry::bucket {
namespace {

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string digest_of(const EVP_MD* kind, std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, kind, nullptr);
  return {digest.data(), digest.data() + size};
}

// Decodes the entity `&name;` to UTF-8. Returns an empty string if it is not an entity.
std::string entity_text(std::string_view name) {
  for (const auto& [known, text] :
       {std::pair("amp", "&"), std::pair("lt", "<"), std::pair("gt", ">"), std::pair("quot", "\""),
        std::pair("apos", "'")}) {
    if (name == known) return text;
  }
  if (!name.starts_with('#')) return {};
  const auto point =
      name.starts_with("#x") ? whole_number(name.substr(2), 16) : whole_number(name.substr(1));
  if (!point || *point > 0x10FFFF) return {};
  if (*point < 0x80) return {static_cast<char>(*point)};
  int more = *point < 0x800 ? 1 : *point < 0x10000 ? 2 : 3;
  std::string text{static_cast<char>(0xFF80 >> more | *point >> (6 * more))};
  while (more-- > 0) text += static_cast<char>(0x80 | (*point >> (6 * more) & 0x3F));
  return text;
}

}  // namespace

std::string percent_encoded(std::string_view text, bool keeps_slashes) {
  const std::string_view plain = keeps_slashes ? "/-_.~" : "-_.~";
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    encoded += std::isalnum(byte) != 0 || plain.contains(c) ? std::string(1, c)
                                                            : fmt::format("%{:02X}", byte);
  }
  return encoded;
}

std::string percent_decoded(std::string_view text) {
  std::string decoded;
  while (!text.empty()) {
    const std::int64_t byte =
        text[0] == '%' && text.size() > 2 ? whole_number(text.substr(1, 2), 16).value_or(-1) : -1;
    decoded += byte >= 0 ? static_cast<char>(byte) : text[0] == '+' ? ' ' : text[0];
    text.remove_prefix(byte >= 0 ? 3 : 1);
  }
  return decoded;
}

std::string lower_case(std::string text) {
  for (char& c : text) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return text;
}

std::optional<std::int64_t> whole_number(std::string_view text, int base) {
  const auto number = parse_integer<std::int64_t>(text, base);
  return number >= 0 ? number : std::nullopt;
}

std::string xml_text(std::string_view xml, std::string_view name) {
  constexpr std::size_t kEntityBytesMax = 12;
  const std::string tag = fmt::format("<{}>", name);
  const std::size_t at = xml.find(tag);
  if (at == std::string_view::npos) return {};
  xml.remove_prefix(at + tag.size());
  if (!xml.contains('<')) return {};
  xml = xml.substr(0, xml.find('<'));
  std::string text;
  while (!xml.empty()) {
    const std::size_t end = xml[0] == '&' ? xml.substr(0, kEntityBytesMax).find(';') : xml.npos;
    const std::string entity = end == xml.npos ? "" : entity_text(xml.substr(1, end - 1));
    text += entity.empty() ? xml.substr(0, 1) : entity;
    xml.remove_prefix(entity.empty() ? 1 : end + 1);
  }
  return text;
}

std::string hex(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes) text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return text;
}

std::string sha256_hex(std::string_view bytes) { return hex(digest_of(EVP_sha256(), bytes)); }

std::string hmac_sha256(std::string_view key, std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), bytes_of(bytes), bytes.size(),
       digest.data(), &size);
  return {digest.data(), digest.data() + size};
}

std::string crc32_base64(std::string_view bytes) {
  std::string digest(sizeof(std::uint32_t), '\0');
  store_be<std::uint32_t>(digest.data(), crc32(bytes));
  return to_base64(digest);
}

std::string md5_base64(std::string_view bytes) { return to_base64(digest_of(EVP_md5(), bytes)); }

}  // namespace gantry::bucket

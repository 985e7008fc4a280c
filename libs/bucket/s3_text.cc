// SPDX-License-Identifier: Apache-2.0
#include "bucket/s3_text.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>
#include <cctype>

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

std::string xml_text(std::string_view xml, std::string_view name) {
  using Entity = std::pair<std::string_view, char>;
  static constexpr auto kEntities = std::to_array<Entity>({{"&amp;", '&'},
                                                           {"&lt;", '<'},
                                                           {"&gt;", '>'},
                                                           {"&quot;", '"'},
                                                           {"&#34;", '"'},
                                                           {"&apos;", '\''},
                                                           {"&#39;", '\''}});
  const std::string tag = fmt::format("<{}>", name);
  const std::size_t at = xml.find(tag);
  if (at == std::string_view::npos) return {};
  xml.remove_prefix(at + tag.size());
  xml = xml.substr(0, xml.find('<'));
  std::string text;
  while (!xml.empty()) {
    const auto entity =
        std::ranges::find_if(kEntities, [&](const Entity& e) { return xml.starts_with(e.first); });
    text += entity == kEntities.end() ? xml.front() : entity->second;
    xml.remove_prefix(entity == kEntities.end() ? 1 : entity->first.size());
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

std::string md5_base64(std::string_view bytes) {
  const std::string digest = digest_of(EVP_md5(), bytes);
  std::array<unsigned char, 32> text{};
  const int size = EVP_EncodeBlock(text.data(), bytes_of(digest), static_cast<int>(digest.size()));
  return {text.data(), text.data() + size};
}

}  // namespace gantry::bucket

// SPDX-License-Identifier: Apache-2.0
#include "bucket/s3_text.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <array>
#include <boost/algorithm/hex.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <pugixml.hpp>

#include "base/base64.h"
#include "base/bytes.h"
#include "base/crc32.h"
#include "base/decimal.h"
#include "url/url.h"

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

std::string encoded_path(std::string_view path) {
  return boost::replace_all_copy(url::encoded(path), "%2F", "/");
}

std::optional<std::int64_t> whole_number(std::string_view text) {
  const auto number = parse_integer<std::int64_t>(text);
  return number >= 0 ? number : std::nullopt;
}

std::string xml_text(std::string_view xml, std::string_view name) {
  pugi::xml_document document;
  document.load_buffer(xml.data(), xml.size());  // keeps what precedes an error
  return document.find_node([&](pugi::xml_node node) { return node.name() == name; }).child_value();
}

std::string hex(std::string_view bytes) { return boost::algorithm::hex_lower(std::string(bytes)); }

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

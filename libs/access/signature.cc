// SPDX-License-Identifier: Apache-2.0
#include "access/signature.h"

#include <openssl/core_names.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/params.h>

#include <algorithm>
#include <array>
#include <memory>
#include <new>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/base64.h"
#include "base/decimal.h"

namespace gantry::access {
namespace {

// Clients up to this version (4.9.3) omit this field from the signature.
constexpr std::int32_t kLeavesOutUntil = 399;
constexpr std::string_view kLeftOut = "_UNIQUE_KEY_QUERY";

using Digest = std::array<unsigned char, 20>;

// Computes the HMAC-SHA1 of concatenated strings.
class Hmac {
 public:
  explicit Hmac(std::string_view key) : context_(EVP_MAC_CTX_new(algorithm())) {
    std::array<char, 5> digest{"SHA1"};
    const std::array<OSSL_PARAM, 2> parameters = {
        OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest.data(), 0),
        OSSL_PARAM_construct_end()};
    check(EVP_MAC_init(context_.get(), bytes(key), key.size(), parameters.data()));
  }
  void add(std::string_view text) {
    check(EVP_MAC_update(context_.get(), bytes(text), text.size()));
  }
  Digest take() {
    Digest digest{};
    std::size_t size = 0;
    check(EVP_MAC_final(context_.get(), digest.data(), &size, digest.size()));
    return digest;
  }

 private:
  struct Free {
    void operator()(EVP_MAC_CTX* context) const { EVP_MAC_CTX_free(context); }
  };
  static EVP_MAC* algorithm() {
    static EVP_MAC* const hmac = EVP_MAC_fetch(nullptr, "HMAC", nullptr);
    return hmac;
  }
  static const unsigned char* bytes(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  }
  // OpenSSL fails here only if it is out of memory.
  static void check(int done) {
    if (done != 1) throw std::bad_alloc();
  }

  std::unique_ptr<EVP_MAC_CTX, Free> context_;
};

using Fields = std::span<const protocol::ExtField>;

// Signs the field values in key order, and then the body.
Digest signature(Fields fields, std::string_view body, std::int32_t version,
                 std::string_view password) {
  std::vector<std::pair<std::string_view, std::size_t>> order;
  order.reserve(fields.size());
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const std::string_view key = fields[i].key;
    if (key == kSignature || (version <= kLeavesOutUntil && key == kLeftOut)) continue;
    order.emplace_back(key, i);
  }
  std::ranges::sort(order);
  Hmac hmac(password);
  for (std::size_t i = 0; i < order.size(); ++i) {
    // If a key occurs twice, the last value counts.
    if (i + 1 < order.size() && order[i + 1].first == order[i].first) continue;
    hmac.add(fields[order[i].second].value);
  }
  hmac.add(body);
  return hmac.take();
}

std::string text_of(const Digest& digest) {
  return to_base64({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

}  // namespace

void sign(protocol::Command& request, const Credentials& credentials) {
  if (credentials.empty()) return;
  request.with(std::string(kUser), credentials.user);
  std::vector<protocol::ExtField> fields;
  for (const auto& [key, value] : request.ext) fields.push_back({key, value});
  const Digest digest = signature(fields, request.body, request.version, credentials.password);
  request.with(std::string(kSignature), text_of(digest));
}

std::function<void(protocol::Command&)> signer(Credentials credentials) {
  if (credentials.empty()) return {};
  return [credentials = std::move(credentials)](protocol::Command& request) {
    sign(request, credentials);
  };
}

std::function<void(protocol::Command&)> signer(LiveCredentials credentials) {
  if (credentials.empty()) return {};
  return [credentials = std::move(credentials)](protocol::Command& request) {
    sign(request, credentials.get());
  };
}

bool is_signed_with(const protocol::CommandView& request, std::string_view password) {
  const auto given = from_base64(request.ext.get(kSignature));
  if (!given || given->size() != sizeof(Digest)) return false;
  const auto covers = [&](Fields fields) {
    const Digest expected = signature(fields, request.body, request.version, password);
    return CRYPTO_memcmp(given->data(), expected.data(), expected.size()) == 0;
  };
  const Fields all = request.ext.all();
  if (covers(all)) return true;
  // The Java client adds its zone after signing. The zone only filters routes, which are public.
  std::vector<protocol::ExtField> others(all.begin(), all.end());
  const auto is_zone = [](const protocol::ExtField& field) {
    return field.key == "__ZONE_NAME" || field.key == "__ZONE_MODE";
  };
  return std::erase_if(others, is_zone) > 0 && covers(others);
}

bool is_signed_by(const protocol::CommandView& request, const Credentials& credentials) {
  if (credentials.empty() || request.ext.get(kUser) != credentials.user) return false;
  const auto has_signed = [&](const std::string& password) {
    return is_signed_with(request, password);
  };
  return has_signed(credentials.password) ||
         std::ranges::any_of(credentials.also_accepted, has_signed);
}

CallSignature CallSignature::parse(std::string_view authorization) {
  const auto value_of = [&](std::string_view name) {
    const std::size_t at = authorization.find(name);
    if (at == std::string_view::npos) return std::string_view();
    const std::string_view rest = authorization.substr(at + name.size());
    return rest.substr(0, rest.find_first_of(",/ "));
  };
  return {value_of("Credential="), value_of("Signature=")};
}

bool CallSignature::is_made_with(std::string_view password, std::string_view date) const {
  // If any text were accepted as the date, a remoting request's signature would match too.
  const bool is_date =
      date.contains('T') && date.find_first_not_of("0123456789TZ:+-.") == std::string_view::npos;
  if (!is_date || hex.size() != 2 * sizeof(Digest)) return false;
  Digest given{};
  for (std::size_t i = 0; i < given.size(); ++i) {
    const auto byte = parse_integer<unsigned char>(hex.substr(2 * i, 2), 16);
    if (!byte) return false;
    given[i] = *byte;
  }
  Hmac hmac(password);
  hmac.add(date);
  return CRYPTO_memcmp(given.data(), hmac.take().data(), given.size()) == 0;
}

}  // namespace gantry::access

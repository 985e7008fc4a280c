// SPDX-License-Identifier: Apache-2.0
// A small certificate authority, for installations that have none. Keys are ECDSA P-256.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"

namespace gantry::tls {

struct KeyPair {
  std::string certificate, key;  // PEM
};

Result<KeyPair> make_authority(int valid_days);

// A new certificate with the same name and key. Certificates that the CA has issued, or will issue,
// verify against either version, so peers may load the new one in any order.
Result<KeyPair> renew_authority(const KeyPair& authority, int valid_days);

struct CertificateInfo {
  std::int64_t not_before_s = 0, not_after_s = 0;  // Unix time
  std::vector<std::string> names{};                // DNS names and IP addresses
  bool signed_by_authority = false;
};

// Describes the first certificate in `pem`.
Result<CertificateInfo> inspect(const std::string& pem, const KeyPair& authority);

// Whether `pair` has a certificate and its matching key.
bool is_key_pair(const KeyPair& pair);

// Whether a peer that trusts the certificates in `trusted` accepts the first one in `chain` today.
Result<void> verify(const std::string& chain, const std::string& trusted);

// Whether make_authority() created the issuer of the first certificate in `pem`.
bool has_generated_issuer(const std::string& pem);

// A certificate for servers and clients. `names` are DNS names or IP addresses.
Result<KeyPair> issue(const KeyPair& authority, const std::vector<std::string>& names,
                      int valid_days);

}  // namespace gantry::tls

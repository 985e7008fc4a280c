// SPDX-License-Identifier: Apache-2.0
#include "sidecar/hooks/make_certificates.h"

#include <fmt/core.h>

#include "config/option.h"
#include "kube/secrets.h"
#include "sidecar/hooks/make_secret.h"
#include "tls/authority.h"

namespace gantry::sidecar {
namespace {

// Whoever made the Secret first has made the authority, so it is always read back.
Result<tls::KeyPair> find_authority(const kube::ServiceAccount& account,
                                    const MakeCertificatesOptions& options) {
  const auto fresh = tls::make_authority(options.valid_days);
  if (!fresh) return fresh;
  GANTRY_TRY(make_secret(
      account, {options.authority, {"tls.crt=" + fresh->certificate, "tls.key=" + fresh->key}}));
  kube::ApiClient client(account, {});
  auto secret = kube::read_secret(client, account.name_space, options.authority);
  if (!secret) return make_error(ErrorCode::kUnavailable, secret.error().describe());
  return tls::KeyPair{secret->values["tls.crt"], secret->values["tls.key"]};
}

}  // namespace

Result<std::string> make_certificates(const kube::ServiceAccount& account,
                                      const MakeCertificatesOptions& options) {
  const auto authority = find_authority(account, options);
  if (!authority) return std::unexpected(authority.error());
  std::string report = "the CA is in Secret " + options.authority;
  for (const std::string& wanted : options.certificates) {
    const std::size_t sign = wanted.find('=');
    if (sign == std::string::npos) {
      return make_error(ErrorCode::kInvalidArgument,
                        fmt::format("'{}': expected SECRET=NAME,NAME,…", wanted));
    }
    const auto issued = tls::issue(*authority, config::split_list(wanted.substr(sign + 1), ','),
                                   options.valid_days);
    if (!issued) return make_error(issued.error().code, report + "; " + issued.error().message);
    const auto made =
        make_secret(account, {wanted.substr(0, sign),
                              {"tls.crt=" + issued->certificate, "tls.key=" + issued->key,
                               "ca.crt=" + authority->certificate}});
    if (!made) return made;
    report += "; " + *made;
  }
  return report;
}

}  // namespace gantry::sidecar

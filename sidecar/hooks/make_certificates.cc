// SPDX-License-Identifier: Apache-2.0
#include "sidecar/hooks/make_certificates.h"

#include <fmt/core.h>

#include <algorithm>
#include <string_view>

#include "config/option.h"
#include "kube/pods.h"
#include "kube/secrets.h"
#include "sidecar/hooks/make_secret.h"
#include "tls/authority.h"

namespace gantry::sidecar {
namespace {

constexpr int kAuthorityDaysMin = 3650;
constexpr std::int64_t kSecondsPerDay = 86'400;

class Certifier {
 public:
  Certifier(const kube::ServiceAccount& account, const MakeCertificatesOptions& options,
            const Clock& clock)
      : account_(account),
        options_(options),
        now_s_(clock.wall_ms() / 1000),
        client_(account, {}) {}

  // Of the certificates that exist. Those that cannot be read are left to certify().
  void read_existing() {
    for (const std::string& wanted : options_.certificates) {
      const std::string name = wanted.substr(0, wanted.find('='));
      auto secret = kube::read_secret(client_, account_.name_space, name);
      if (secret && tls::is_key_pair(pair_of(*secret))) existing_.push_back(*std::move(secret));
    }
  }

  // A new CA would issue certificates that the running servers reject.
  bool has_lost_authority() {
    const auto secret = kube::read_secret(client_, account_.name_space, options_.authority);
    return !secret && secret.error().is_status(kube::kHttpNotFound) && !distrusting().empty();
  }

  Result<std::string> keep_without_authority() {
    const std::string text = fmt::format(
        "Secret {} is missing, so certificates cannot be issued or renewed: restore it, or replace "
        "the CA",
        options_.authority);
    if (existing_.size() == options_.certificates.size()) return text;
    return make_error(ErrorCode::kInvalidArgument, text);
  }

  // Another run may have created the Secret first, so the CA is always read back.
  Result<std::string> prepare_authority() {
    const int days = std::max(options_.valid_days, kAuthorityDaysMin);
    const auto fresh = GANTRY_TRY(tls::make_authority(days));
    GANTRY_TRY(make_secret(
        account_, {options_.authority, {"tls.crt=" + fresh.certificate, "tls.key=" + fresh.key}}));
    auto secret = kube::read_secret(client_, account_.name_space, options_.authority);
    if (!secret) return make_error(ErrorCode::kUnavailable, secret.error().describe());
    authority_ = {secret->values["tls.crt"], secret->values["tls.key"]};
    const auto info = GANTRY_TRY(tls::inspect(authority_.certificate, authority_));
    // Only its issuer can renew an intermediate CA.
    if (!info.signed_by_authority || !expires_soon(info))
      return "the CA is in Secret " + options_.authority;
    authority_ = GANTRY_TRY(tls::renew_authority(authority_, days));
    secret->values = {{"tls.crt", authority_.certificate}};
    GANTRY_TRY(update(*secret));
    return "renewed the CA in Secret " + options_.authority;
  }

  Result<std::string> certify(const std::string& name, const std::vector<std::string>& names) {
    const auto issued = GANTRY_TRY(tls::issue(authority_, names, options_.valid_days));
    auto secret = kube::read_secret(client_, account_.name_space, name);
    if (!secret && !secret.error().is_status(kube::kHttpNotFound))
      return make_error(ErrorCode::kUnavailable, secret.error().describe());
    if (!secret || !tls::is_key_pair(pair_of(*secret))) {
      if (const std::string other = distrusting(); !other.empty()) {
        return make_error(
            ErrorCode::kInvalidArgument,
            fmt::format("Secret {} cannot be issued, because Secret {} does not trust "
                        "the CA in Secret {}: add that CA to its ca.crt first",
                        name, other, options_.authority));
      }
      if (!secret) {
        return make_secret(account_, {name,
                                      {"tls.crt=" + issued.certificate, "tls.key=" + issued.key,
                                       "ca.crt=" + common_bundle()}});
      }
      secret->values = {
          {"tls.crt", issued.certificate}, {"tls.key", issued.key}, {"ca.crt", common_bundle()}};
      GANTRY_TRY(update(*secret));
      return "replaced the broken certificate in Secret " + name;
    }
    const auto info = tls::inspect(secret->values["tls.crt"], authority_);
    if (!info || !info->signed_by_authority)
      return "Secret " + name + " is not from this CA, and is left alone";
    const std::string trusted = secret->values["ca.crt"];
    const bool has_names = std::ranges::all_of(
        names, [&](const std::string& wanted) { return std::ranges::count(info->names, wanted); });
    const bool too_long = info->not_after_s > now_s_ + (options_.valid_days + 1) * kSecondsPerDay;
    if (has_names && !too_long && !expires_soon(*info) && trusted.contains(authority_.certificate))
      return "Secret " + name + " is up to date";
    secret->values = {{"tls.crt", issued.certificate},
                      {"tls.key", issued.key},
                      {"ca.crt", authority_.certificate}};
    for (const std::string& pem : other_authorities(trusted)) secret->values["ca.crt"] += pem;
    GANTRY_TRY(update(*secret));
    return "renewed Secret " + name;
  }

 private:
  static tls::KeyPair pair_of(kube::Secret& secret) {
    return {secret.values["tls.crt"], secret.values["tls.key"]};
  }

  // A Secret from an earlier generated CA that does not trust the present one. Empty: there is
  // none.
  std::string distrusting() {
    for (kube::Secret& secret : existing_) {
      const std::string& certificate = secret.values["tls.crt"];
      const auto info = tls::inspect(certificate, authority_);
      if (tls::has_generated_issuer(certificate) && !(info && info->signed_by_authority) &&
          !tls::verify(authority_.certificate, secret.values["ca.crt"]))
        return secret.name;
    }
    return {};
  }

  // A new Secret trusts what all others do, such as the old CA while that is being replaced.
  std::string common_bundle() {
    std::string bundle = authority_.certificate;
    if (existing_.empty()) return bundle;
    for (const std::string& pem : other_authorities(existing_[0].values["ca.crt"])) {
      const auto trusts = [&](kube::Secret& other) { return other.values["ca.crt"].contains(pem); };
      if (std::ranges::all_of(existing_, trusts)) bundle += pem;
    }
    return bundle;
  }

  bool expires_soon(const tls::CertificateInfo& info) const {
    return 3 * (info.not_after_s - now_s_) < info.not_after_s - info.not_before_s;
  }

  // Those that somebody has added to a bundle, for example to change the CA.
  std::vector<std::string> other_authorities(std::string_view bundle) const {
    constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
    std::vector<std::string> others;
    for (std::size_t at = bundle.find(kBegin); at != std::string_view::npos;) {
      const std::size_t next = bundle.find(kBegin, at + 1);
      const std::string pem(bundle.substr(at, next - at));
      const auto info = tls::inspect(pem, authority_);
      if (info && !info->signed_by_authority) others.push_back(pem);
      at = next;
    }
    return others;
  }

  Result<void> update(const kube::Secret& secret) {
    const auto updated = kube::update_secret(client_, secret);
    if (!updated) return make_error(ErrorCode::kUnavailable, updated.error().describe());
    return {};
  }

  const kube::ServiceAccount& account_;
  const MakeCertificatesOptions& options_;
  const std::int64_t now_s_;
  kube::ApiClient client_;
  tls::KeyPair authority_;
  std::vector<kube::Secret> existing_;
};

}  // namespace

Result<std::string> make_certificates(const kube::ServiceAccount& account,
                                      const MakeCertificatesOptions& options, const Clock& clock) {
  for (const std::string& wanted : options.certificates) {
    const std::size_t sign = wanted.find('=');
    if (sign == std::string::npos || !kube::is_object_name(wanted.substr(0, sign))) {
      return make_error(ErrorCode::kInvalidArgument,
                        fmt::format("'{}': expected SECRET=NAME,NAME,…", wanted));
    }
  }
  if (!kube::is_object_name(options.authority)) {
    return make_error(ErrorCode::kInvalidArgument,
                      fmt::format("'{}' is not a valid Secret name", options.authority));
  }
  Certifier certifier(account, options, clock);
  certifier.read_existing();
  if (certifier.has_lost_authority()) return certifier.keep_without_authority();
  auto report = certifier.prepare_authority();
  if (!report) return report;
  for (const std::string& wanted : options.certificates) {
    const std::size_t sign = wanted.find('=');
    const auto done =
        certifier.certify(wanted.substr(0, sign), config::split_list(wanted.substr(sign + 1), ','));
    if (!done) return make_error(done.error().code, *report + "; " + done.error().message);
    *report += "; " + *done;
  }
  return report;
}

}  // namespace gantry::sidecar

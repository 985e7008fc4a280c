// SPDX-License-Identifier: Apache-2.0
#include "tls/authority.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <array>
#include <ctime>
#include <initializer_list>
#include <utility>

#include "secrets/secret_text.h"
#include "tls/openssl.h"

namespace gantry::tls {
namespace {

using Bio = Owned<BIO, BIO_free>;
using Extensions = std::initializer_list<std::pair<int, std::string>>;

constexpr long kBackdatedSeconds = 24L * 3600;  // for machines whose clocks are behind
constexpr int kSerialBits = 127;
constexpr const char* kAuthorityName = "Gantry authority ";

struct Identity {
  Owned<X509, X509_free> certificate;
  Owned<EVP_PKEY, EVP_PKEY_free> key;
};

std::unexpected<Error> failed(const std::string& what) {
  return make_error(ErrorCode::kInvalidArgument, what + ": " + openssl_error("no reason given"));
}

Result<Identity> from_pem(const KeyPair& pair) {
  const auto reader = [](const std::string& text) {
    return Bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  };
  Identity read;
  read.certificate.reset(
      PEM_read_bio_X509(reader(pair.certificate).get(), nullptr, nullptr, nullptr));
  const auto no_password = [](char*, int, int, void*) { return -1; };  // never prompt for one
  read.key.reset(PEM_read_bio_PrivateKey(reader(pair.key).get(), nullptr, no_password, nullptr));
  if (!read.certificate || !read.key ||
      X509_check_private_key(read.certificate.get(), read.key.get()) != 1) {
    return failed("expected a CA certificate and its key as PEM");
  }
  return read;
}

Result<KeyPair> to_pem(const Identity& identity) {
  const Bio certificate(BIO_new(BIO_s_mem())), key(BIO_new(BIO_s_mem()));
  if (PEM_write_bio_X509(certificate.get(), identity.certificate.get()) != 1 ||
      PEM_write_bio_PrivateKey(key.get(), identity.key.get(), nullptr, nullptr, 0, nullptr,
                               nullptr) != 1) {
    return failed("the certificate cannot be written");
  }
  const auto text_of = [](const Bio& bio) {
    char* text = nullptr;
    const long size = BIO_ctrl(bio.get(), BIO_CTRL_INFO, 0, static_cast<void*>(&text));
    return std::string(text, static_cast<std::size_t>(size));
  };
  return KeyPair{text_of(certificate), text_of(key)};
}

bool set_serial_and_validity(X509* certificate, int valid_days) {
  const Owned<BIGNUM, BN_free> serial(BN_new());
  return serial && BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
         BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) != nullptr &&
         X509_gmtime_adj(X509_getm_notBefore(certificate), -kBackdatedSeconds) != nullptr &&
         X509_time_adj_ex(X509_getm_notAfter(certificate), valid_days, 0, nullptr) != nullptr;
}

bool describe(X509* certificate, const std::string& subject, int valid_days) {
  return set_serial_and_validity(certificate, valid_days) &&
         X509_set_version(certificate, X509_VERSION_3) == 1 &&
         X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_ASC,
                                    reinterpret_cast<const unsigned char*>(subject.c_str()), -1, -1,
                                    0) == 1;
}

// Without an issuer, the certificate signs itself.
Result<KeyPair> make(const Identity* issuer, const std::string& subject, int valid_days,
                     Extensions extensions) {
  secrets::forbid_core_files();
  Identity made;
  made.certificate.reset(X509_new());
  made.key.reset(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  X509* const certificate = made.certificate.get();
  const Identity& signer = issuer != nullptr ? *issuer : made;
  if (certificate == nullptr || !made.key || !describe(certificate, subject, valid_days) ||
      X509_set_pubkey(certificate, made.key.get()) != 1 ||
      X509_set_issuer_name(certificate, X509_get_subject_name(signer.certificate.get())) != 1) {
    return failed("the certificate cannot be created");
  }
  X509V3_CTX context{};
  X509V3_set_ctx(&context, signer.certificate.get(), certificate, nullptr, nullptr, 0);
  for (const auto& [id, value] : extensions) {
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str()));
    if (!extension || X509_add_ext(certificate, extension.get(), -1) != 1) {
      return failed("a certificate cannot have '" + value + "'");
    }
  }
  if (X509_sign(certificate, signer.key.get(), EVP_sha256()) <= 0)
    return failed("the certificate cannot be signed");
  return to_pem(made);
}

std::int64_t unix_seconds(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

std::vector<std::string> alternative_names(const X509* certificate) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> all(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> names;
  for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
    int type = 0;
    const void* value = GENERAL_NAME_get0_value(sk_GENERAL_NAME_value(all.get(), i), &type);
    if (type != GEN_DNS && type != GEN_IPADD) continue;
    const unsigned char* bytes = ASN1_STRING_get0_data(static_cast<const ASN1_STRING*>(value));
    const auto size =
        static_cast<std::size_t>(ASN1_STRING_length(static_cast<const ASN1_STRING*>(value)));
    std::array<char, INET6_ADDRSTRLEN> address{};
    if (type == GEN_DNS) {
      names.emplace_back(reinterpret_cast<const char*>(bytes), size);
    } else if (size == sizeof(in_addr) || size == sizeof(in6_addr)) {
      inet_ntop(size == sizeof(in_addr) ? AF_INET : AF_INET6, bytes, address.data(),
                address.size());
      names.emplace_back(address.data());
    }
  }
  return names;
}

std::vector<Owned<X509, X509_free>> certificates_in(const std::string& pem) {
  const Bio reader(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  std::vector<Owned<X509, X509_free>> all;
  while (X509* const next = PEM_read_bio_X509(reader.get(), nullptr, nullptr, nullptr))
    all.emplace_back(next);
  ERR_clear_error();
  return all;
}

void free_list(STACK_OF(X509) * list) { sk_X509_free(list); }

}  // namespace

Result<KeyPair> renew_authority(const KeyPair& authority, int valid_days) {
  secrets::forbid_core_files();
  const auto renewed = GANTRY_TRY(from_pem(authority));
  if (!set_serial_and_validity(renewed.certificate.get(), valid_days) ||
      X509_sign(renewed.certificate.get(), renewed.key.get(), EVP_sha256()) <= 0) {
    return failed("the CA certificate cannot be renewed");
  }
  return to_pem(renewed);
}

Result<CertificateInfo> inspect(const std::string& pem, const KeyPair& authority) {
  const auto issuer = GANTRY_TRY(from_pem(authority));
  const Bio reader(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  const Owned<X509, X509_free> read(PEM_read_bio_X509(reader.get(), nullptr, nullptr, nullptr));
  if (!read) return failed("expected a certificate as PEM");
  const bool is_signed = X509_verify(read.get(), issuer.key.get()) == 1;
  ERR_clear_error();
  return CertificateInfo{.not_before_s = unix_seconds(X509_get0_notBefore(read.get())),
                         .not_after_s = unix_seconds(X509_get0_notAfter(read.get())),
                         .names = alternative_names(read.get()),
                         .signed_by_authority = is_signed};
}

bool is_key_pair(const KeyPair& pair) { return from_pem(pair).has_value(); }

Result<void> verify(const std::string& chain, const std::string& trusted) {
  const auto presented = certificates_in(chain);
  if (presented.empty()) return failed("expected a certificate as PEM");
  const Owned<X509_STORE, X509_STORE_free> store(X509_STORE_new());
  for (const auto& authority : certificates_in(trusted))
    X509_STORE_add_cert(store.get(), authority.get());
  X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN);
  const Owned<STACK_OF(X509), free_list> intermediates(sk_X509_new_null());
  for (const auto& certificate : presented) sk_X509_push(intermediates.get(), certificate.get());
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> context(X509_STORE_CTX_new());
  if (X509_STORE_CTX_init(context.get(), store.get(), presented[0].get(), intermediates.get()) != 1)
    return failed("the certificate cannot be verified");
  const bool is_valid = X509_verify_cert(context.get()) == 1;
  ERR_clear_error();
  if (is_valid) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get())));
}

bool has_generated_issuer(const std::string& pem) {
  const auto all = certificates_in(pem);
  std::array<char, 64> name{};
  return !all.empty() &&
         X509_NAME_get_text_by_NID(X509_get_issuer_name(all[0].get()), NID_commonName, name.data(),
                                   static_cast<int>(name.size())) > 0 &&
         std::string_view(name.data()).starts_with(kAuthorityName);
}

Result<KeyPair> make_authority(int valid_days) {
  // Two CAs in one trust store need different names.
  return make(nullptr, kAuthorityName + secrets::random_secret().substr(0, 8), valid_days,
              {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
               {NID_key_usage, "critical,keyCertSign"},
               {NID_subject_key_identifier, "hash"}});
}

Result<KeyPair> issue(const KeyPair& authority, const std::vector<std::string>& names,
                      int valid_days) {
  const auto issuer = GANTRY_TRY(from_pem(authority));
  std::string listed;
  for (const std::string& name : names) {
    const Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free> address(a2i_IPADDRESS(name.c_str()));
    if (!listed.empty()) listed += ',';
    listed += (address ? "IP:" : "DNS:") + name;
  }
  return make(&issuer, "Gantry", valid_days,
              {{NID_basic_constraints, "critical,CA:FALSE"},
               {NID_key_usage, "critical,digitalSignature"},
               {NID_ext_key_usage, "serverAuth,clientAuth"},
               {NID_subject_key_identifier, "hash"},
               {NID_authority_key_identifier, "keyid"},
               {NID_subject_alt_name, listed}});
}

}  // namespace gantry::tls

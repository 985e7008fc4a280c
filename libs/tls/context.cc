// SPDX-License-Identifier: Apache-2.0
#include "tls/context.h"

#include <fmt/core.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <new>

#include "secrets/secret_text.h"
#include "tls/authority.h"
#include "tls/openssl.h"

namespace gantry::tls {
namespace {

std::unexpected<Error> wrong(const std::string& file, std::string_view expected) {
  return make_error(
      ErrorCode::kInvalidArgument,
      fmt::format("{}: {}; expected {}", file, openssl_error("cannot be used"), expected));
}

SslContext make_context() {
  SslContext context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* const ctx = context.get();
  if (ctx == nullptr) throw std::bad_alloc();
  SSL_CTX_set_min_proto_version(ctx, TLS1_2_VERSION);
  SSL_CTX_set_mode(ctx, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                            SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_options(ctx, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                               SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_read_ahead(ctx, 1);
  // OpenSSL's three default TLS 1.3 suites, reordered so that the fastest comes first.
  SSL_CTX_set_ciphersuites(
      ctx, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256");
  // Otherwise OpenSSL would wait at the terminal for the passphrase of an encrypted key.
  SSL_CTX_set_default_passwd_cb(ctx, [](char*, int, int, void*) { return -1; });
  return context;
}

Result<void> show(SSL_CTX& context, const OwnFiles& own) {
  secrets::forbid_core_files();
  if (SSL_CTX_use_certificate_chain_file(&context, own.certificate.c_str()) != 1) {
    return wrong(own.certificate, "a certificate as PEM");
  }
  if (SSL_CTX_use_PrivateKey_file(&context, own.key.c_str(), SSL_FILETYPE_PEM) != 1 ||
      SSL_CTX_check_private_key(&context) != 1) {
    return wrong(own.key, "the key of the certificate as PEM, without a passphrase");
  }
  return {};
}

Result<void> show_self_made(SSL_CTX& context) {
  constexpr int kValidDays = 3650;
  const auto authority = make_authority(kValidDays);
  const auto made =
      GANTRY_TRY(authority ? issue(*authority, {"localhost"}, kValidDays) : authority);
  const std::string pem = made.certificate + made.key;
  const Owned<BIO, BIO_free> text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  const Owned<X509, X509_free> certificate(
      PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr));
  const Owned<EVP_PKEY, EVP_PKEY_free> key(
      PEM_read_bio_PrivateKey(text.get(), nullptr, nullptr, nullptr));
  if (SSL_CTX_use_certificate(&context, certificate.get()) == 1 &&
      SSL_CTX_use_PrivateKey(&context, key.get()) == 1)
    return {};
  return wrong("the self-signed certificate", "that OpenSSL accepts ECDSA P-256");
}

int choose_http2(SSL* /*ssl*/, const unsigned char** chosen, unsigned char* chosen_size,
                 const unsigned char* offered, unsigned offered_size, void* /*data*/) {
  // Each protocol name is prefixed with its length.
  for (unsigned at = 0; at + 2 < offered_size; at += 1U + offered[at]) {
    if (offered[at] != 2 || offered[at + 1] != 'h' || offered[at + 2] != '2') continue;
    *chosen = offered + at + 1;
    *chosen_size = 2;
    return SSL_TLSEXT_ERR_OK;
  }
  return SSL_TLSEXT_ERR_ALERT_FATAL;
}

// Rejects a certificate that peers would reject, because here the error can name its file.
Result<void> check_for_mutual_use(X509* certificate, const std::string& file,
                                  const std::string& name) {
  if (X509_check_host(certificate, name.data(), name.size(), X509_CHECK_FLAG_NO_WILDCARDS,
                      nullptr) != 1) {
    return wrong(file, "a certificate for the DNS name " + name);
  }
  constexpr std::uint32_t kBoth = XKU_SSL_SERVER | XKU_SSL_CLIENT;
  if ((X509_get_extended_key_usage(certificate) & kBoth) != kBoth) {
    return wrong(file, "a certificate for both serverAuth and clientAuth");
  }
  return {};
}

// Otherwise the first handshake decodes them, and other threads learn of it through an atomic flag
// inside OpenSSL. ThreadSanitizer cannot see that flag, and reports a race.
void decode_extensions_of_authorities(SSL_CTX& context) {
  const auto* const objects = X509_STORE_get0_objects(SSL_CTX_get_cert_store(&context));
  for (int i = 0; i < sk_X509_OBJECT_num(objects); ++i) {
    X509* const authority = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(objects, i));
    if (authority != nullptr) X509_get_extension_flags(authority);
  }
}

}  // namespace

Trust Trust::of(const std::string& whom, const std::string& name) {
  if (whom == "any") return {.anybody = true};
  return {.authorities = whom == "system" ? std::string() : whom, .name = name};
}

Result<void> require_trust(SSL_CTX& context, const Trust& trust) {
  if (trust.anybody) return {};
  if (trust.authorities.empty() && trust.name.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "anybody can get a certificate that the system trusts: expected a CA file, "
                      "or the name that the certificates of the servers have");
  }
  const int found = trust.authorities.empty()
                        ? SSL_CTX_set_default_verify_paths(&context)
                        : SSL_CTX_load_verify_file(&context, trust.authorities.c_str());
  if (found != 1) return wrong(trust.authorities, "certificates as PEM");
  decode_extensions_of_authorities(context);
  if (!trust.name.empty() &&
      X509_VERIFY_PARAM_set1_host(SSL_CTX_get0_param(&context), trust.name.data(),
                                  trust.name.size()) != 1) {
    return wrong(trust.name, "a DNS name");
  }
  SSL_CTX_set_verify(&context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  return {};
}

Result<Context> server_context(const OwnFiles& own) {
  return Context::from({own.certificate, own.key}, [own]() -> Result<SslContext> {
    SslContext context = make_context();
    GANTRY_TRY(show(*context, own));
    return context;
  });
}

Result<Context> optional_server_context(const OwnFiles& own) {
  if (own.certificate.empty()) return Context();
  return server_context(own);
}

Result<Context> http2_server_context(const OwnFiles& own) {
  return Context::from({own.certificate, own.key}, [own]() -> Result<SslContext> {
    SslContext context = make_context();
    GANTRY_TRY(own.certificate.empty() ? show_self_made(*context) : show(*context, own));
    SSL_CTX_set_alpn_select_cb(context.get(), choose_http2, nullptr);
    return context;
  });
}

Result<Context> client_context(const Trust& trust) {
  return Context::from({trust.authorities}, [trust]() -> Result<SslContext> {
    SslContext context = make_context();
    GANTRY_TRY(require_trust(*context, trust));
    return context;
  });
}

Result<Context> mutual_context(const OwnFiles& own, const Trust& trust) {
  const auto read = [own, trust]() -> Result<SslContext> {
    SslContext context = make_context();
    SSL_CTX* const ctx = context.get();
    GANTRY_TRY(show(*ctx, own));
    GANTRY_TRY(check_for_mutual_use(SSL_CTX_get0_certificate(ctx), own.certificate, trust.name));
    GANTRY_TRY(require_trust(*ctx, trust));
    X509_VERIFY_PARAM_set_hostflags(SSL_CTX_get0_param(ctx), X509_CHECK_FLAG_NO_WILDCARDS);
    SSL_CTX_set_min_proto_version(ctx, TLS1_3_VERSION);
    SSL_CTX_set_num_tickets(ctx, 0);  // no resumption, so every connection presents its certificate
    return context;
  };
  return Context::from({own.certificate, own.key, trust.authorities}, read);
}

}  // namespace gantry::tls

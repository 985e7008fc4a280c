// SPDX-License-Identifier: Apache-2.0
#include "operator/autoscaling/scaler_tls.h"

#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

namespace gantry::ops {
namespace {

constexpr unsigned kRenewalSeconds = 10;

// gRPC would report an invalid key pair only to connecting clients.
Result<void> check_pair(const std::string& certificate, const std::string& key) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_server_method()),
                                                                  &SSL_CTX_free);
  ERR_clear_error();
  const bool fits = context != nullptr &&
                    SSL_CTX_use_certificate_chain_file(context.get(), certificate.c_str()) == 1 &&
                    SSL_CTX_use_PrivateKey_file(context.get(), key.c_str(), SSL_FILETYPE_PEM) == 1;
  if (fits) return {};
  std::string reason(256, '\0');
  ERR_error_string_n(ERR_peek_last_error(), reason.data(), reason.size());
  ERR_clear_error();
  return make_error(ErrorCode::kInvalidArgument, "expected a certificate in " + certificate +
                                                     " and its key in " + key + ": " +
                                                     reason.c_str());
}

}  // namespace

Result<std::shared_ptr<grpc::ServerCredentials>> scaler_credentials(const std::string& directory) {
  if (directory.empty()) return grpc::InsecureServerCredentials();
  const std::string certificate = directory + "/tls.crt", key = directory + "/tls.key";
  GANTRY_TRY(check_pair(certificate, key));
  grpc::experimental::TlsServerCredentialsOptions options(
      std::make_shared<grpc::experimental::FileWatcherCertificateProvider>(key, certificate,
                                                                           kRenewalSeconds));
  options.watch_identity_key_cert_pairs();
  return grpc::experimental::TlsServerCredentials(options);
}

}  // namespace gantry::ops

// SPDX-License-Identifier: Apache-2.0
// The certificate that one side of a TLS connection presents, and the CAs that it trusts. New
// connections pick up changes to the files; open connections are unaffected. Thread-safe.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "secrets/reloadable.h"

struct ssl_ctx_st;

namespace gantry::tls {

// The first byte that a TLS client sends. No remoting or HTTP request begins with it.
inline constexpr char kHandshakeByte = 0x16;

struct OwnFiles {
  std::string certificate;  // PEM, followed by any intermediate certificates
  std::string key;          // PEM
};

// Brokers and NameServers are often known by addresses that no certificate names. So a certificate
// is compared with `name`, never with the address that was dialled.
struct Trust {
  std::string authorities{};  // a PEM file; if empty, the system's CAs, and `name` is required
  std::string name{};         // if empty, any certificate from those CAs is accepted
  bool anybody = false;       // disables verification

  // `whom` is the configured value: a file, "system" or "any".
  static Trust of(const std::string& whom, const std::string& name);
};

using SslContext = std::shared_ptr<ssl_ctx_st>;
using Context = secrets::Reloadable<SslContext>;  // empty if TLS is off

// Errors name the file.
Result<Context> server_context(const OwnFiles& own);
// Like server_context(), but returns an empty context if no certificate is configured.
Result<Context> optional_server_context(const OwnFiles& own);
// Offers HTTP/2 (ALPN). Without files it presents a certificate that it generates, for clients that
// insist on TLS but verify nothing.
Result<Context> http2_server_context(const OwnFiles& own);
Result<Context> client_context(const Trust& trust);
// Mutual TLS, for both ends of a connection between peers. Each must present a certificate with
// exactly the name in `trust`; wildcards do not count.
Result<Context> mutual_context(const OwnFiles& own, const Trust& trust);

// Applies `trust` to a context that another library has created.
Result<void> require_trust(ssl_ctx_st& context, const Trust& trust);

}  // namespace gantry::tls

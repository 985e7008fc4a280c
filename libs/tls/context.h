// SPDX-License-Identifier: Apache-2.0
// What one side of a TLS connection shows, and whom it trusts. New connections follow changes of
// the files; open connections stay as they are. Any thread.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "secrets/reloadable.h"

struct ssl_ctx_st;

namespace gantry::tls {

// The first byte of a client that speaks TLS. No request of remoting or HTTP begins with it.
inline constexpr char kHandshakeByte = 0x16;

struct OwnFiles {
  std::string certificate;  // PEM, with the certificates between it and its authority
  std::string key;          // PEM
};

// Brokers and NameServers are often known by addresses that no certificate names. So a certificate
// is compared with `name`, never with the address that was dialled.
struct Trust {
  std::string authorities{};  // a PEM file; empty: those of the system, which requires a name
  std::string name{};         // empty: any certificate of those authorities
  bool anybody = false;       // nothing is checked

  // `whom` as people write it: a file, "system" or "any".
  static Trust of(const std::string& whom, const std::string& name);
};

using SslContext = std::shared_ptr<ssl_ctx_st>;
using Context = secrets::Reloadable<SslContext>;  // empty: no TLS

// Errors name the file.
Result<Context> server_context(const OwnFiles& own);
// The same, but empty without a certificate.
Result<Context> optional_server_context(const OwnFiles& own);
// Offers HTTP/2 (ALPN). Without files it shows a certificate that it makes itself: that is for
// clients which insist on TLS but check nothing.
Result<Context> http2_server_context(const OwnFiles& own);
Result<Context> client_context(const Trust& trust);
// For both ends of a connection between equals. Each must show a certificate with exactly the name
// of `trust`; wildcards do not count.
Result<Context> mutual_context(const OwnFiles& own, const Trust& trust);

// For libraries that make their own context.
Result<void> require_trust(ssl_ctx_st& context, const Trust& trust);

}  // namespace gantry::tls

# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME tls
  SRCS authority.cc context.cc layers.cc offloaded_handshake.cc openssl.cc session.cc
  DEPS base logging net runtime secrets LINK OpenSSL::SSL)

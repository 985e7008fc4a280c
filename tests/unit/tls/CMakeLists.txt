# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME tls_test LABEL unit SRCS tls_test.cc ../net/net_test_util.cc DEPS tls net protocol runtime LINK OpenSSL::SSL)

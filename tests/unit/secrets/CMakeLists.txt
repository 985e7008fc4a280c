# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME secrets_test LABEL unit SRCS reloadable_test.cc DEPS secrets)

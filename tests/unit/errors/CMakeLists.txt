# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME errors_test LABEL unit SRCS cause_test.cc DEPS errors)

# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME bucket_test LABEL unit SRCS s3_test.cc DEPS bucket)

# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME raft_transport_test LABEL unit
  SRCS codec_test.cc formation_test.cc group_test.cc proof_test.cc removal_test.cc transport_test.cc
  DEPS raft_transport replog raft net protocol runtime io logging)

# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME raft
  SRCS
    core.cc
    election.cc
    invariants.cc
    epoch_table.cc
    following.cc
    leading.cc
    membership.cc
    progress.cc
    quorum.cc
    recovery.cc
    speakers.cc
  DEPS base)

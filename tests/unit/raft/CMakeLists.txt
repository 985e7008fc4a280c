# SPDX-License-Identifier: Apache-2.0
gantry_test(NAME raft_test LABEL unit
  SRCS core_test.cc epoch_table_test.cc membership_test.cc progress_test.cc quorum_test.cc recovery_test.cc
    speakers_test.cc
  DEPS raft)
gantry_test(NAME raft_random_test LABEL unit
  SRCS random_run.cc random_test.cc
  DEPS raft
  LINK gantry_raft_model)
# Messages are written with the fields that matter.
target_compile_options(raft_test PRIVATE -Wno-missing-field-initializers)

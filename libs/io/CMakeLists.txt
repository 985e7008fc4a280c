# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME io
  SRCS directory_lock.cc posix_file_system.cc space_reserve.cc spool.cc two_slot_file.cc volatile_words.cc
  DEPS base)

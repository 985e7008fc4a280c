# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME backup SRCS back_up.cc manifest.cc record_check.cc recovery_points.cc restore.cc series.cc source.cc
               DEPS base bucket errors client io protocol raft replog state)

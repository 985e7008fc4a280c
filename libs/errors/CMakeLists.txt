# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME errors
  SRCS catalogue.cc cause.cc
       entries/cluster.cc entries/consuming.cc entries/general.cc entries/kubernetes.cc
       entries/machine.cc entries/requests.cc entries/sending.cc entries/tool.cc
  DEPS base)

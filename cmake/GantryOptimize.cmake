# SPDX-License-Identifier: Apache-2.0
# Link-time and profile-guided optimisation, for images and packages (ADR 0041).
option(GANTRY_OPTIMIZE "Optimise at link time, and with the checked-in profile where it fits" OFF)
option(GANTRY_INSTRUMENT "Build programs that record a profile" OFF)

# The preset `release` compiles code off the message path with -O1, which takes two thirds of the time. -O0 and -Og are hardly
# quicker, and the linker could then give the message path their unoptimised copies of shared templates.
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND NOT GANTRY_OPTIMIZE AND NOT GANTRY_INSTRUMENT)
  # The beginnings of the names of unity units, after "gantry_".
  set(GANTRY_COLD_UNITS backup bucket cli client cluster_operator_app config errors http json kube membership_client namesrv_app
                        operator_app otlp process sidecar_app broker_app_control broker_app_frontend_grpc_admin broker_app_frontend_http)
  list(JOIN GANTRY_COLD_UNITS "|" GANTRY_COLD_UNITS)
  set(GANTRY_COLD_OPTIONS -O1)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    # -O2 implies these, and GCC refuses the precompiled header if a -m option differs.
    list(APPEND GANTRY_COLD_OPTIONS -munroll-only-small-loops -mvzeroupper)
  endif()
endif()

if(GANTRY_INSTRUMENT)
  add_compile_options(-fprofile-generate -fprofile-update=atomic)
  add_link_options(-fprofile-generate)
endif()
if(NOT GANTRY_OPTIMIZE)
  return()
endif()

set(CMAKE_INTERPROCEDURAL_OPTIMIZATION ON)
# Line tables, for the debug files of a release. Images and packages are stripped.
add_compile_options(-g1)
add_link_options(-g1)
# Code may be miscompiled if two units disagree about a type. For the other warning, see GANTRY_WARNINGS.
add_link_options(-Werror=odr -Wno-stringop-overflow)

# A profile fits one architecture and one major version of GCC.
string(REGEX MATCH "^[0-9]+" major "${CMAKE_CXX_COMPILER_VERSION}")
set(profile "${CMAKE_CURRENT_LIST_DIR}/profiles/${CMAKE_SYSTEM_PROCESSOR}-gcc${major}.tar.xz")
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR NOT EXISTS "${profile}")
  message(STATUS "Optimising without a profile: there is none for this compiler and architecture")
  return()
endif()

# GCC looks for each unit's counters beside its object file.
file(GLOB_RECURSE earlier "${CMAKE_BINARY_DIR}/*.gcda")
if(earlier)
  file(REMOVE ${earlier})
endif()
file(ARCHIVE_EXTRACT INPUT "${profile}" DESTINATION "${CMAKE_BINARY_DIR}")
# A new profile changes the command line, so everything compiles again.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${profile}")
file(SHA1 "${profile}" checksum)
add_compile_definitions(GANTRY_PROFILE_${checksum})
# Functions that the training did not run, or that have changed since, are optimised as usual.
add_compile_options(-fprofile-use -fprofile-partial-training -fprofile-correction
                    -Wno-missing-profile -Wno-coverage-mismatch)

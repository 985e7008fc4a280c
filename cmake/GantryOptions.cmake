# SPDX-License-Identifier: Apache-2.0
# Language, warnings, sanitizers, compiler cache and linker, for every target of the project.
option(GANTRY_TESTS "Build the unit, script and simulation tests" ON)
option(GANTRY_MINIMAL "Configure only what the program gantry needs: no operators, sidecar or tests" OFF)
option(GANTRY_FUZZ "Build the fuzzers (needs clang)" OFF)
option(GANTRY_BENCH "Build the micro benchmarks (needs Google Benchmark)" OFF)
option(GANTRY_WERROR "Treat warnings as errors, as the presets do" OFF)
set(GANTRY_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined or thread")

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16)
  message(FATAL_ERROR "Gantry needs GCC 16 or later, but ${CMAKE_CXX_COMPILER} is GCC ${CMAKE_CXX_COMPILER_VERSION}. "
                      "See CONTRIBUTING.md, and delete ${CMAKE_BINARY_DIR} after you change the compiler.")
endif()

# Clang uses the standard library of the g++ on the PATH. By itself, it would choose Debian's older one.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  file(REAL_PATH "${gcc_folder}" gcc_folder)
  set(GANTRY_GCC_OPTION "--gcc-install-dir=${gcc_folder}")
  add_compile_options(${GANTRY_GCC_OPTION})
  add_link_options(${GANTRY_GCC_OPTION})
endif()

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")

find_program(GANTRY_CCACHE ccache)
if(GANTRY_CCACHE)
  # With CCACHE_DEPEND, a file that is not in the cache is preprocessed only once. Without the other
  # setting, ccache leaves out every file that uses a precompiled header.
  set(settings CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros)
  if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
    # ccache does not recognise GCC behind a script named c++. It would then compile the precompiled header, and so every
    # file, again in each checkout.
    list(APPEND settings CCACHE_COMPILERTYPE=gcc)
  endif()
  set(CMAKE_CXX_COMPILER_LAUNCHER "${CMAKE_COMMAND}" -E env ${settings} "${GANTRY_CCACHE}")
endif()

find_program(GANTRY_MOLD mold)
if(GANTRY_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

# Debian's GCC does this by default, and conda-forge's does not. Debuggers find a program's debug file by its build id.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  add_link_options(LINKER:--build-id,--as-needed)
endif()

# g++ spends much of a large unit's time on its garbage collector. Where memory allows, it starts only at 1.5 GB.
cmake_host_system_information(RESULT host_mib QUERY TOTAL_PHYSICAL_MEMORY)
cmake_host_system_information(RESULT host_cpus QUERY NUMBER_OF_LOGICAL_CORES)
math(EXPR mib_per_job "${host_mib} / (${host_cpus} + 1)")
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND mib_per_job GREATER 4000)
  set(GANTRY_AMPLE_MEMORY ON)
  add_compile_options(--param=ggc-min-heapsize=1500000 --param=ggc-min-expand=30)
endif()

# Invariants are checked in every build: a member that goes on with a broken one can spread the damage.
add_compile_options(-UNDEBUG)

# A libstdc++ that was configured for glibc 2.17, as conda-forge's is, times the waits of condition variables by the wall
# clock. If that clock is set back, they last longer by the same amount.
add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)

add_compile_options(-fno-omit-frame-pointer)
if(GANTRY_SANITIZE)
  add_compile_options(-fsanitize=${GANTRY_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${GANTRY_SANITIZE})
  add_compile_definitions(_GLIBCXX_ASSERTIONS GANTRY_SANITIZED)
else()
  # Hardening of the programs that we ship; tools/image/check-hardening looks for its traces.
  add_compile_options(-fstack-protector-strong -fstack-clash-protection)
  add_compile_definitions($<$<NOT:$<CONFIG:Debug>>:_FORTIFY_SOURCE=2>)
  add_link_options(LINKER:-z,relro,-z,now,-z,noexecstack)
endif()
# libFuzzer finds its way by the coverage of the code under test; the unit tests use the same objects.
if(GANTRY_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link)
endif()

set(GANTRY_WARNINGS
    -Wall -Wextra -Wshadow -Wconversion -Wold-style-cast -Wnon-virtual-dtor -Woverloaded-virtual
    -Wimplicit-fallthrough)
if(GANTRY_WERROR)
  list(APPEND GANTRY_WARNINGS -Werror)
endif()

# SPDX-License-Identifier: Apache-2.0
# Toolchain file: the cross compiler of tools/dev/toolchain.sh and Debian's libraries for arm64, on x86-64.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_CXX_COMPILER aarch64-linux-gnu-g++)
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
set(ENV{PKG_CONFIG_LIBDIR} /usr/lib/aarch64-linux-gnu/pkgconfig:/usr/share/pkgconfig)
# `char` has a sign on x86-64 and none on arm64; here it is the same type everywhere.
set(CMAKE_CXX_FLAGS_INIT -fsigned-char)
# The compiler for another architecture does not find it.
set(GANTRY_MOLD OFF CACHE FILEPATH "")

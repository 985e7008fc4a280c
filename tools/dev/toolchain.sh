# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The tools that Gantry needs in newer versions than Debian has (ADR 0062). The machine's own are used if they are new enough.
# Others are installed from conda-forge, without root. ./dev and the Dockerfile both use this file.

GCC=16.2.0
CMAKE=4.4.4
PYTHON=3.15
JAVA=25

toolchain=${GANTRY_TOOLCHAIN:-${HOME:-}/.cache/gantry/toolchain}
[[ :$PATH: == *:$toolchain/bin:* ]] || PATH=$toolchain/bin:$PATH

version_of() { "$1" --version 2> /dev/null | grep -oE ' [0-9]+(\.[0-9]+)*( |$)' | sed -n '1s/ //gp'; }

# Succeeds if PROGRAM is missing or older than VERSION.
is_older() { # PROGRAM VERSION
  local found
  found=$(version_of "$1") || found=0
  ! printf '%s\n' "$2" "${found:-0}" | sort -VC
}

# Installs a package into $toolchain/PROGRAM. Each has its own folder, so that no tool finds the libraries of another.
from_conda_forge() { # PROGRAM VERSION PACKAGE
  local conda found
  if ! conda=$(command -v micromamba || command -v mamba || command -v conda); then
    found=$(version_of "$1") || true
    echo "dev: Gantry needs $1 $2 or later, and this machine has ${found:-none}." >&2
    echo "Install it, or install micromamba, with which ./dev fetches it from conda-forge." >&2
    exit 1
  fi
  echo "dev: installing $3 into $toolchain" >&2
  rm -rf "${toolchain:?}/$1"
  "$conda" create -q -y -p "$toolchain/$1" --override-channels -c conda-forge "$3" >&2 || exit
  mkdir -p "$toolchain/bin"
  hash -r
}

# The first program is the one whose version is checked. Its link is made last, so an interrupted installation starts again.
need_programs() { # VERSION PACKAGE PROGRAM...
  is_older "$3" "$1" || return 0
  from_conda_forge "$3" "$1" "$2"
  local program
  for program in "${@:4}" "$3"; do ln -sf "$toolchain/$3/bin/$program" "$toolchain/bin"; done
}

# GCC for this machine, or with a PREFIX such as aarch64-linux-gnu- for another one. It uses the system's headers and libraries.
need_gcc() { # ARCHITECTURE [PREFIX]
  local name=${2:-}g++ target=$1-conda-linux-gnu tool
  is_older "$name" "${GCC%%.*}" || return 0
  from_conda_forge "$name" "${GCC%%.*}" "gxx_impl_linux-${1/x86_64/64}=$GCC"
  local home=$toolchain/$name
  local libraries=$home/lib/gcc/$target/$GCC
  # Programs must not look for libraries in the compiler's folder, which also has another zlib and zstd.
  sed -i 's/%{!static:-rpath [^}]*}//' "$libraries/specs"
  local options=--sysroot=/ debian=$1-linux-gnu
  if [ -n "${2:-}" ]; then
    options+=" -idirafter /usr/include/$debian -B/usr/lib/$debian -Wl,-rpath-link=/usr/lib/$debian"
  else
    ln -sf "$home"/lib/lib*san.so.* "$libraries"
  fi
  for tool in ar ranlib gcc-ar gcc-ranlib objcopy strip; do
    ln -sf "$home/bin/$target-$tool" "$toolchain/bin/${2:-}$tool"
  done
  for tool in c++ g++; do
    printf '#!/bin/sh\nexec "%s" %s "$@"\n' "$home/bin/$target-g++" "$options" |
      install -m 755 /dev/stdin "$toolchain/bin/${2:-}$tool"
  done
}

install_build_tools() {
  need_gcc "$(uname -m)"
  need_programs "${CMAKE%.*}" "cmake=$CMAKE" cmake ctest
}

install_test_tools() {
  need_programs "$PYTHON" "python=$PYTHON" python3 pip3
  need_programs "$JAVA" "openjdk=$JAVA" javac java
}

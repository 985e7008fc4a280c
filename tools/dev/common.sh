# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Shared by the ./dev scripts: packages, presets, lists of files.

here_common=$(dirname "${BASH_SOURCE[0]}")
# shellcheck source=tools/dev/packages.sh
. "$here_common/packages.sh"
# shellcheck source=tools/dev/toolchain.sh
. "$here_common/toolchain.sh"

os_release=${GANTRY_OS_RELEASE:-/etc/os-release} # tests name another file
system_name() { sed -nE 's/^PRETTY_NAME="?([^"]*)"?$/\1/p' "$os_release" 2> /dev/null | grep . || uname -s; }

is_supported_system() {
  grep -qsx 'ID=debian' "$os_release" && grep -qsxE 'VERSION_ID="1[23]"' "$os_release"
}

refuse_system() { # PACKAGE...
  {
    echo "dev: this is $(system_name), and ./dev installs packages only on Debian 12 and 13."
    echo "Install Docker, and ./dev run builds and runs Gantry in a container."
    echo "Or install GCC ${GCC%%.*}, CMake ${CMAKE%.*} and your system's equivalents of these Debian packages, and set GANTRY_NATIVE=1:"
    echo "$*" | fold -sw 100 | sed 's/^/  /'
  } >&2
  exit 1
}

# Installs the packages that are missing, and needs root only then. It also installs the compiler and CMake. Concurrent commands take turns.
install_packages() { # PACKAGE...
  [ -z "${GANTRY_NATIVE:-}" ] || return 0
  is_supported_system || refuse_system "$@"
  { flock 9; install_missing_packages "$@"; install_build_tools; } 9< "$here_common/packages.sh"
}

install_missing_packages() { # PACKAGE...
  local missing=()
  local p
  for p in "$@"; do
    [ "$(dpkg-query -W -f '${db:Status-Status}' "$p" 2>/dev/null)" = installed ] || missing+=("$p")
  done
  [ ${#missing[@]} -eq 0 ] && return
  echo "dev: installing ${missing[*]}" >&2
  local sudo=()
  if [ "$(id -u)" -ne 0 ]; then
    command -v sudo > /dev/null || { echo "dev: there is no sudo; as root, run: apt-get install ${missing[*]}" >&2; exit 1; }
    sudo=(sudo)
  fi
  "${sudo[@]}" apt-get update -qq
  # An update of libc asks process 1 to start again. Where that is not an init system, as in a
  # container, process 1 would end, and everything with it: there the request goes nowhere.
  local path=/usr/sbin:/usr/bin:/sbin:/bin no_init
  no_init=$(mktemp -d)
  if [ ! -d /run/systemd/system ]; then
    ln -s /bin/true "$no_init/telinit"
    path=$no_init:$path
  fi
  "${sudo[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Path="$path" \
    install -y -qq --no-install-recommends "${missing[@]}" >&2 || exit
  rm -r "$no_init"
}

# The same object files serve every checkout: ccache must not hash the directory.
export CCACHE_NOHASHDIR=1 CCACHE_BASEDIR="$PWD" CCACHE_MAXSIZE="${CCACHE_MAXSIZE:-5G}"

build() { # PRESET TARGET...
  local preset=$1
  shift
  [ "$preset" != dev ] || install_packages "${clang_packages[@]}"
  if [ ! "build/$preset/build.ninja" -nt CMakePresets.json ] || grep -qs MINIMAL:BOOL=ON "build/$preset/CMakeCache.txt"; then
    cmake --preset "$preset" >&2 || return
  fi
  ninja -C "build/$preset" "$@" >&2
}

# Unpacks an earlier commit and configures its build, with Debian's compiler if it was written for that. Of the
# levels that pass the images' hardening check, -Og compiles fastest.
configure_earlier() { # COMMIT FOLDER
  mkdir -p "$2"
  git archive "$1" | tar -x -C "$2"
  local compiler=/usr/bin/g++
  [ ! -e "$2/tools/dev/toolchain.sh" ] || compiler=g++
  cmake -S "$2" --preset release -DGANTRY_TESTS=OFF -DCMAKE_CXX_COMPILER="$compiler" -Wno-author \
    -DCMAKE_CXX_FLAGS_{RELEASE,RELWITHDEBINFO}='-Og -w -march=x86-64-v2' >&2
}

install_for_tests() {
  install_packages "${build_packages[@]}" "${test_packages[@]}"
  [ -n "${GANTRY_NATIVE:-}" ] || { flock 9; install_test_tools; } 9< "$here_common/packages.sh"
}

sources() {
  git ls-files -co --exclude-standard '*.h' '*.cc' ':!:tests/interop'
}

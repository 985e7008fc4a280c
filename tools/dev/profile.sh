#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# ./dev profile: runs an instrumented broker under load, and packs its counters into cmake/profiles (ADR 0041).
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cd "$here/../.."
# shellcheck source=tools/dev/common.sh
. "$here/common.sh"
tree=build/instrumented
archive=$PWD/cmake/profiles/$(uname -m)-gcc$(c++ -dumpversion | cut -d. -f1).tar.xz

build release gantry gantry-namesrv
build instrumented gantry-broker
ln -sf ../../release/bin/{gantry,gantry-namesrv} "$tree/bin"
find "$tree" -name '*.gcda' -delete
GANTRY_BIN_DIR=$PWD/$tree/bin tests/bench/train
mkdir -p cmake/profiles
(cd "$tree" && find . -name '*.gcda' | LC_ALL=C sort |
  tar --create --files-from - --owner 0 --group 0 --numeric-owner --mode 644 --mtime @0 | xz -9e > "$archive")
du -h "$archive"

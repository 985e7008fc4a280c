#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# tools/dev/earlier-images.sh COMMIT: builds the images of an earlier commit with the tag COMMIT, for the adoption test, and
# prints the folder of its chart. Needs a Docker daemon and Debian 12.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
commit=${1:?usage: earlier-images.sh COMMIT}
tree=$PWD/build/earlier/tree-$commit
if [ ! -e "$tree/build/release/build.ninja" ]; then
  mkdir -p "$tree"
  git archive "$commit" | tar -x -C "$tree"
  # The lowest optimisation level that passes the images' hardening check compiles fastest.
  cmake -S "$tree" --preset release -DGANTRY_TESTS=OFF \
    -DCMAKE_CXX_FLAGS_{RELEASE,RELWITHDEBINFO}='-Og -w -march=x86-64-v2' >&2
fi
docker image inspect "gantry/operator:$commit" > /dev/null 2>&1 || "$tree/tools/dev/image.sh" --built "$commit" >&2
echo "$tree/charts/gantry"

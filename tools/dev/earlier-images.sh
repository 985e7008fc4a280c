#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# tools/dev/earlier-images.sh COMMIT: builds the images of an earlier commit with the tag COMMIT, for the adoption test, and
# prints the folder of its chart. Needs a Docker daemon and Debian 12.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
# shellcheck source=tools/dev/common.sh
. tools/dev/common.sh
commit=${1:?usage: earlier-images.sh COMMIT}
tree=$PWD/build/earlier/tree-$commit
[ -e "$tree/build/release/build.ninja" ] || configure_earlier "$commit" "$tree"
docker image inspect "gantry/operator:$commit" > /dev/null 2>&1 || "$tree/tools/dev/image.sh" --built "$commit" >&2
echo "$tree/charts/gantry"

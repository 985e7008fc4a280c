#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# ./dev release TAG: everything that belongs to a release, in build/dist. It publishes nothing: see docs/internals/releasing.md.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cd "$here/../.."
PATH=$PATH:${KUBE_CACHE:-$HOME/.cache/gantry/cluster}/bin
tag=${1:-}
version=${tag#v}
out=build/dist

refuse() {
  echo "release: $1" >&2
  exit 2
}

expect_version() { # FILE PATTERN
  local found
  found=$(sed -nE "s/$2/\\1/p" "$1")
  [ "$found" = "$version" ] || refuse "$1 has the version '$found', expected $version"
}

notes() { awk -v heading="## $version" '/^## / { inside = $0 == heading; next } inside' CHANGELOG.md; }

save_images() { # ARCH IMAGE_TAG
  APT_SNAPSHOT=${APT_SNAPSHOT:-true} "$here/image.sh" --arch "$1" "$2"
  docker save gantry/{broker,namesrv,sidecar,operator,cli,cluster-operator,gantry}:"$2" | gzip -n > "$out/gantry-images-$version-$1.tar.gz"
  docker run --rm --network none "gantry/build${2#"$version"}" tools/image/debug-files build/release \
    gantry{,-broker,-namesrv,-sidecar,-operator,-cluster-operator,-compat} > "$out/gantry-debug-$version-images-$1.tar.xz"
}

[[ $tag =~ ^v[0-9]+\.[0-9]+\.[0-9]+$ ]] || refuse "expected a tag such as v1.2.3, not '$tag'"
commit=$(git rev-parse -q --verify "refs/tags/$tag^{commit}") || refuse "there is no tag $tag"
[ "$commit" = "$(git rev-parse HEAD)" ] || refuse "another commit is checked out: run git checkout $tag"
[ -z "$(git status --porcelain)" ] || refuse "the work tree differs from $tag: see git status"
expect_version CMakeLists.txt '^project\(gantry VERSION (\S+).*'
for chart in charts/*/Chart.yaml; do
  expect_version "$chart" '^version: (.*)'
  expect_version "$chart" '^appVersion: "(.*)"'
done
[ -n "$(notes)" ] || refuse "CHANGELOG.md has nothing under '## $version'"
command -v helm > /dev/null || refuse "helm is not on the PATH"
docker info > /dev/null 2>&1 || refuse "no Docker daemon answers (DOCKER_HOST=${DOCKER_HOST:-unset})"

rm -rf "$out"
mkdir -p "$out"
notes > "$out/NOTES.md"
helm package charts/* --destination "$out"
git archive --prefix="gantry-$version/" -o "$out/gantry-$version-source.tar.gz" "$commit"
cp cli/kubectl-gantry "$out"
"$here/package.sh"
cp build/package/gantry* "$out"
save_images amd64 "$version" # the tag that the chart asks for
save_images arm64 "$version-arm64"
docker image inspect --format '{{.RepoTags}} {{.RepoDigests}} {{.Id}}' {,arm64v8/}debian:bookworm-slim > "$out/BASE-IMAGES"
# Last, so that a run that has failed leaves nothing that looks complete.
sums=$(cd "$out" && sha256sum -- *)
echo "$sums" > "$out/SHA256SUMS"
du -h "$out"/*

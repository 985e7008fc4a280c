#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# container.sh DATA [ARG...]: ./dev run on systems other than Debian 12 and 13. Builds and runs Gantry in the Dockerfile's
# toolchain image, as the calling user. The build tree and the compiler cache stay in build/container.
# Keep this script compatible with bash 3.2, which macOS has.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
image=gantry/toolchain

if ! problem=$(docker info 2>&1 > /dev/null); then
  echo "dev: this system needs Docker for ./dev run, but its daemon does not answer: $problem" >&2
  exit 1
fi
mkdir -p "$1" build/container build/release/bin
data=$(cd "$1" && pwd)
shift

echo "dev: this is neither Debian 12 nor 13, so Gantry is built and run in a container" >&2
build=(docker build --quiet --target tools --tag "$image")
for variable in APT_MIRROR http_proxy https_proxy no_proxy; do
  [ -z "${!variable:-}" ] || build+=(--build-arg "$variable=${!variable}")
done
"${build[@]}" . > /dev/null

# `gantry up` listens on loopback only, so the container shares the host's network.
run=(docker run --rm --init --network host --volume "$PWD:/src:z" --volume "$PWD/build/container:/src/build:z")
# With rootless Docker, the container's root is the calling user.
docker info --format '{{.SecurityOptions}}' | grep rootless > /dev/null || run+=(--user "$(id -u):$(id -g)")
# The preset's -march is for x86-64.
# shellcheck disable=SC2016
"${run[@]}" --workdir /src --env CCACHE_DIR=/src/build/ccache "$image" bash -ec '
  options=(-DGANTRY_TESTS=OFF)
  [ "$(uname -m)" = x86_64 ] || options+=("-DCMAKE_CXX_FLAGS_RELEASE=-O2 -fsigned-char")
  [ build/release/build.ninja -nt CMakePresets.json ] || cmake --preset release "${options[@]}"
  ninja -C build/release gantry' >&2

# The README puts this directory on the PATH. The wrapper sees only the files below its working directory.
rm -f build/release/bin/gantry
cat > build/release/bin/gantry <<EOT
#!/usr/bin/env bash
[ -t 0 ] && [ -t 1 ] && terminal=--tty
exec $(printf '%q ' "${run[@]}") --interactive \${terminal:-} --volume "\$PWD:/pwd" --workdir /pwd \\
  --env NAMESRV_ADDR --env GANTRY_USER --env GANTRY_PASSWORD --env GANTRY_TLS --env GANTRY_TLS_NAME \\
  $image /src/build/release/bin/gantry "\$@"
EOT
chmod +x build/release/bin/gantry
touch -t 200001010000 build/release/bin/gantry # older than its inputs, so that a native build replaces it

exec "${run[@]}" --volume "$data:$data:z" "$image" /src/build/release/bin/gantry up --data "$data" "$@"

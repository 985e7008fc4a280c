#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Dispatches ./dev COMMAND. Each command is a function or a script beside this file.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
root=$(cd "$here/../.." && pwd)
cd "$root"
# shellcheck source=tools/dev/common.sh
. "$here/common.sh"

usage() {
  cat <<'EOT'
usage: ./dev COMMAND [ARG...]

  run [ARG...]     build, then run a NameServer and a broker in one process (gantry up ARG...);
                   in a container if this is neither Debian 12 nor 13
  build [PRESET [TARGET...]]
                   build the programs -> build/PRESET/bin: release (default), dev (clang with sanitizers), tsan,
                   shipped (as in images and packages); TARGET: something else, "all" with every test
  test             the tests for every change
  test full        every suite that is not only for releases, and lint
  test SUITE...    only these suites; ./dev test --list names them
  e2e [ARG...]     images and chart in a Kubernetes cluster: that of KUBECONFIG, else a local one;
                   --smoke: only the short test of CI
  sim [ARG...]     broker sets in a simulated, failing world: --seeds N [--seed S] [--fresh N] [--logs];
                   --features ...: random combinations of all features, through the real front ends;
                   --mistakes [--only REGEX]: whether it finds mistakes that are planted
  bench [ARG...]   measure beside Apache RocketMQ and write docs/reference/benchmarks.md; --quick: only show that it works;
                   --only PART: one of the parts in docs/internals/testing.md, such as application; --baseline NAME=FOLDER: also measure the programs of another commit
  bench sets [...] the same for broker sets of three, beside DLedger: docs/reference/benchmarks-sets.md; --quick
  profile          record the profile with which images and packages are optimised -> cmake/profiles
  image [TAG]      container images gantry/gantry, broker, namesrv, sidecar, operator, cli, cluster-operator (TAG: dev) with Docker;
                   --built [TAG] takes the programs of build/release, for tests; --reproduce [TAG] builds twice
                   and compares the layers; --arch arm64 [TAG] builds for arm64 (TAG: dev-arm64) and starts them with qemu
  package          Debian packages and a tarball for any Linux -> build/package
  release TAG      images for both architectures, chart, packages, checksums and notes -> build/dist
  lint             formatting, dependency direction, style, static analysis, scripts, chart, workflows
  fmt              format every source file
EOT
}

case "${1:-help}" in
  run)
    shift
    data="${GANTRY_DATA:-$root/build/data}"
    if ! is_supported_system && [ -z "${GANTRY_NATIVE:-}" ] && command -v docker > /dev/null; then
      exec "$here/container.sh" "$data" "$@"
    fi
    install_packages "${run_packages[@]}"
    # Later commands configure the rest of this tree, and reuse its objects.
    [ build/release/build.ninja -nt CMakePresets.json ] || cmake --preset release -DGANTRY_MINIMAL=ON >&2
    ninja -C build/release gantry >&2
    exec build/release/bin/gantry up --data "$data" "$@"
    ;;
  build)
    install_for_tests
    shift
    preset=${1:-release}
    shift || true
    build "$preset" "${@:-products}"
    ;;
  test) shift; exec "$here/test.sh" "$@" ;;
  sim)
    shift
    install_for_tests
    if [ "${1:-}" = --mistakes ]; then
      shift
      exec tests/sim/mistakes/run "$@"
    fi
    if [ "${1:-}" = --features ]; then
      shift
      build release feature_sim
      exec build/release/bin/feature_sim "$@"
    fi
    build release raft_sim
    exec build/release/bin/raft_sim "$@"
    ;;
  bench)
    shift
    install_for_tests
    preset=${GANTRY_PRESET:-shipped}
    build "$preset" gantry gantry-broker gantry-namesrv bench_programs
    export GANTRY_BIN_DIR=$root/build/$preset/bin
    if [ "${1:-}" = sets ]; then
      shift
      exec tests/bench/sets/run "$@"
    fi
    exec tests/bench/alone/run "$@"
    ;;
  profile) install_for_tests; exec "$here/profile.sh" ;;
  e2e) shift; install_for_tests; exec "$root/tests/e2e/run" "$@" ;;
  image) shift; exec "$here/image.sh" "$@" ;;
  package) install_for_tests; exec "$here/package.sh" ;;
  release) shift; install_for_tests; exec "$here/release.sh" "$@" ;;
  lint) exec "$here/lint.sh" ;;
  fmt) install_packages clang-format-22; sources | xargs -r clang-format-22 -i ;;
  help | -h | --help) usage ;;
  *)
    echo "dev: unknown command '$1'" >&2
    usage >&2
    exit 2
    ;;
esac

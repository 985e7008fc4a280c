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

  run [ARG...]     build, then run a NameServer and a broker in one process (gantry up ARG...)
  build [PRESET [TARGET...]]
                   build the programs -> build/PRESET/bin: release (default), dev (clang with sanitizers), tsan;
                   TARGET: something else, "all" with every test
  test [SUITE...]  run the tests that need no cluster, or only the suites named: unit fuzz integration interop
                   interop-set; on request: sanitized (all unit tests with sanitizers),
                   races (what several threads run, with ThreadSanitizer),
                   upgrade (from an earlier commit: GANTRY_EARLIER), packages (installs them),
                   source (./dev run on a bare Debian 12); the last two need Docker
  test full        all suites except packages and source, and e2e as well; takes hours
  e2e [ARG...]     images and chart in a Kubernetes cluster: that of KUBECONFIG, else ../shared/cluster
  sim [ARG...]     broker sets in a simulated, failing world: --seeds N [--seed S] [--fresh N] [--logs];
                   --mistakes [--only REGEX]: whether it finds mistakes that are planted
  bench [ARG...]   measure beside Apache RocketMQ and write docs/benchmarks.md; --quick: only show that it works;
                   --only PART: comparison, latency, quiet, greedy, security, scale, startup, shard or grpc
  bench sets [...] the same for broker sets of three, beside DLedger: docs/benchmarks-sets.md; --quick
  image [TAG]      container images gantry/broker, namesrv, sidecar, operator, cli (TAG: dev) with Docker;
                   --built [TAG] takes the programs of build/release, for tests; --reproduce [TAG] builds twice
                   and compares the layers; --arch arm64 [TAG] builds for arm64 (TAG: dev-arm64) and starts them with qemu
  package          Debian packages and a tarball for any Linux -> build/package
  release TAG      images for both architectures, chart, packages, checksums and notes -> build/dist
  lint             formatting, dependency direction, style, static analysis
  fmt              format every source file
EOT
}

case "${1:-help}" in
  run)
    shift
    packages=("${build_packages[@]}" "${test_libraries[@]}")
    install_packages
    build release gantry
    data="${GANTRY_DATA:-$root/build/data}"
    exec build/release/bin/gantry up --data "$data" "$@"
    ;;
  build)
    install_packages
    shift
    preset=${1:-release}
    shift || true
    build "$preset" "${@:-products}"
    ;;
  test) shift; install_packages; exec "$here/test.sh" "$@" ;;
  sim)
    shift
    install_packages
    if [ "${1:-}" = --mistakes ]; then
      shift
      exec tests/sim/mistakes/run "$@"
    fi
    build release raft_sim
    exec build/release/bin/raft_sim "$@"
    ;;
  bench)
    shift
    install_packages
    build release gantry gantry-broker gantry-namesrv bench_programs
    if [ "${1:-}" = sets ]; then
      shift
      exec tests/bench/sets/run "$@"
    fi
    exec tests/bench/alone/run "$@"
    ;;
  e2e) shift; install_packages; exec "$root/tests/e2e/run" "$@" ;;
  image) shift; exec "$here/image.sh" "$@" ;;
  package) install_packages; exec "$here/package.sh" ;;
  release) shift; install_packages; exec "$here/release.sh" "$@" ;;
  lint) install_packages; exec "$here/lint.sh" ;;
  fmt) install_packages; sources | xargs -r clang-format-19 -i ;;
  help | -h | --help) usage ;;
  *)
    echo "dev: unknown command '$1'" >&2
    usage >&2
    exit 2
    ;;
esac

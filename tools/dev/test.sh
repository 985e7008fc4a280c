#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# ./dev test [full | SUITE... | --list]: runs suites of suites.sh. Every suite runs, also after a failure. The output of
# each stays in build/test-logs, and the last line is "N passed, N failed, N skipped".
set -uo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cd "$here/../.." || exit
# shellcheck source=tools/dev/common.sh
. "$here/common.sh"
# shellcheck source=tools/dev/suites.sh
. "$here/suites.sh"

list_suites() {
  echo "./dev test:      ${quick_suites[*]}"
  echo "./dev test full: ${full_suites[*]}"
  echo "only by name:    ${other_suites[*]}"
}

case "$*" in
  --list) list_suites; exit ;;
  '') suites=("${quick_suites[@]}") ;;
  full) suites=("${full_suites[@]}") ;;
  *) suites=("$@") ;;
esac
for suite in "${suites[@]}"; do
  declare -F "suite_$suite" > /dev/null || { echo "dev test: unknown suite '$suite'"; list_suites; exit 2; } >&2
done

install_for_tests
case "$*" in
  '' | full) prepare_quick_suites || { printf 'failed: the build\n0 passed, 1 failed\n'; exit 1; } ;;
esac

# The suites before sim leave a core idle for much of their time. The simulators use it, because they have a virtual
# clock. They get the lowest priority, and a process group of their own, which the trap kills.
simulators=
trap '[ -z "$simulators" ] || kill -- "-$simulators" 2> /dev/null' EXIT
start_simulators() {
  setsid chrt --idle 0 bash -o pipefail -c 'echo 19 > /proc/self/autogroup
    . tools/dev/suites.sh; run_suite sim simulate' < /dev/null &> build/test-logs/sim.log &
  simulators=$!
}

mkdir -p build/test-logs
[ $# -gt 0 ] || start_simulators
logs=()
for suite in "${suites[@]}"; do
  logs+=("build/test-logs/$suite.log")
  echo "== suite ${#logs[@]} of ${#suites[@]}: $suite, after $SECONDS s"
  if [ -n "$simulators" ] && [ "$suite" = sim ]; then
    wait "$simulators"
    simulators=
    cat "${logs[-1]}"
  else
    run_suite "$suite" "suite_$suite" | tee "${logs[-1]}"
  fi
done
python3 -B "$here/test_report.py" "${logs[@]}"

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

mkdir -p build/test-logs
logs=()
for suite in "${suites[@]}"; do
  logs+=("build/test-logs/$suite.log")
  echo "== suite ${#logs[@]} of ${#suites[@]}: $suite, after $SECONDS s"
  began=$SECONDS
  "suite_$suite" 2>&1 | tee "${logs[-1]}"
  echo "== $suite: exit $? after $((SECONDS - began)) s" >> "${logs[-1]}"
done
python3 -B "$here/test_report.py" "${logs[@]}"

#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# ./dev test [SUITE...|full]: runs the suites and adds up their counts. Every suite runs, also after a
# failure; the last line is "N passed, N failed".
set -uo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cd "$here/../.."
# shellcheck source=tools/dev/common.sh
. "$here/common.sh"

suites=("$@")
case "${1:-}" in
  '') suites=(unit fuzz integration interop interop-set) ;;
  full) suites=(integration interop interop-set sanitized fuzz races upgrade e2e lint) && unset GANTRY_TURN ;;
esac
passed=0
failed=0
failures=()

# The tests that failed, as their suite printed them: nobody should have to look for them above.
failed_tests() { # LOG
  grep -hE '^[^ ]+ +FAIL( |$)|^[[:space:]]*[0-9]+ - .*\((Failed|Timeout|SEGFAULT|Subprocess aborted)\)' "$1" | cut -c1-400
}

# Adds "N passed, M failed" of a log's last such line; a suite without one has failed.
count_plain() { # NAME LOG STATUS
  local line p f
  line=$(grep -E '^[0-9]+ passed, [0-9]+ failed' "$2" | tail -1)
  if [ -z "$line" ]; then
    failed=$((failed + 1))
    failures+=("$1: no result (exit $3)")
    return
  fi
  p=${line%% *}
  f=$(sed -E 's/^[0-9]+ passed, ([0-9]+) failed.*/\1/' <<< "$line")
  passed=$((passed + p))
  failed=$((failed + f))
  [ "$f" -eq 0 ] || failures+=("$1: $line" "$(failed_tests "$2")")
  [ "$3" -eq 0 ] || [ "$f" -gt 0 ] || { failed=$((failed + 1)); failures+=("$1: exit $3"); }
}

run_ctest() { # PRESET LABEL
  ctest --test-dir "build/$1" --output-on-failure -L "$2" -j "$(nproc)" 2>&1
}

# Adds up what the runs of ctest in LOG closed with, and fails when one was not as expected.
sum_ctest() { # LOG RUNS
  sed -nE 's/.*, ([0-9]+) tests failed out of ([0-9]+)$/\1 \2/p' "$1" |
    awk -v runs="$2" '{ failed += $1; passed += $2 - $1 }
      END { if (NR != runs) failed += 1; printf "%d passed, %d failed\n", passed, failed }' | tee -a "$1"
}

# Libraries with sanitizers, products as they are shipped: their objects are there already.
run_unit() { # LOG
  build dev library_tests && run_ctest dev library | tee "$1"
  build release product_tests && run_ctest release product | tee -a "$1"
  sum_ctest "$1" 2
}

run_sanitized() { # LOG
  build dev all && run_ctest dev 'library|product' | tee "$1"
  sum_ctest "$1" 1
}

# Whoever runs races under ThreadSanitizer: the tests of all code that several threads run, and a whole
# broker that is killed, left by its clients, and led by others.
threaded=(log_test shard_test net_test tls_test http_test replog_test store_key_index_test broker_rig_test)
build_races() { build tsan "${threaded[@]}" gantry-broker gantry-namesrv; }
run_races() { # LOG
  local tests
  tests=$(IFS='|'; echo "${threaded[*]}")
  build_races && ctest --test-dir build/tsan --output-on-failure -j "$(nproc)" -R "^($tests)" | tee "$1"
  sum_ctest "$1" 1
  GANTRY_BIN_DIR=$PWD/build/tsan/bin TSAN_OPTIONS=halt_on_error=1 \
    tests/integration/run --only '^(crash|group\.kill-9)' | tee -a "$1"
  awk '/^[0-9]+ passed, [0-9]+ failed/ { passed += $1; failed += $3 }
    END { printf "%d passed, %d failed\n", passed, failed }' "$1" | tee -a "$1"
}

earlier() { GANTRY_EARLIER_BIN_DIR=${GANTRY_EARLIER_BIN_DIR:-$("$here/earlier.sh")} && export GANTRY_EARLIER_BIN_DIR; }

run_suite() { # SUITE LOG
  case "$1" in
    unit) run_unit "$2" ;;
    sanitized) run_sanitized "$2" ;;
    races) run_races "$2" ;;
    fuzz) build dev fuzzers && tests/fuzz/run | tee "$2" ;;
    integration) build release products && tests/integration/run | tee "$2" ;;
    upgrade) build release products && earlier && tests/integration/run --only '^upgrade\.' | tee "$2" ;;
    interop) build release products && tests/interop/run --target gantry | tee "$2" ;;
    e2e) tests/e2e/run | tee "$2" ;;
    lint) "$here/lint.sh" | tee "$2" ;;
    packages) "$here/package.sh" && tests/package/run | tee "$2" ;;
    source) tests/package/from-source | tee "$2" ;;
    interop-set) build release products && tests/interop/run --target gantry-set | tee "$2" ;;
    *) echo "dev test: unknown suite '$1'" >&2; exit 2 ;;
  esac
}

[ "${1:-}" != --build-sanitized ] || { build dev library_tests fuzzers && build_races; exit; }

# The tests with real processes mostly wait. A full run compiles the others with the time that they leave.
builds=
if [ "${1:-}" = full ]; then
  { chrt --idle -p 0 "$BASHPID" && build dev all && build_races; } > /dev/null 2>&1 &
  builds=$!
fi

beside=
for suite in "${suites[@]}"; do
  log=$(mktemp)
  echo "== $suite, after $SECONDS s"
  [ "$suite" != sanitized ] || [ -z "$builds" ] || wait "$builds" # the suite repeats what went wrong
  if [ "$suite" = interop-set ] && [ -n "$beside" ]; then
    wait "$beside"
    status=$?
    cat "$beside_log"
    log=$beside_log
  else
    # Their clients wait most of the time, so the two run side by side.
    if [ "$suite" = interop ] && [[ " ${suites[*]} " == *' interop-set '* ]]; then
      build release products
      beside_log=$(mktemp)
      run_suite interop-set /dev/null > "$beside_log" 2>&1 &
      beside=$!
    fi
    run_suite "$suite" "$log"
    status=$?
  fi
  count_plain "$suite" "$log" "$status"
done

for f in "${failures[@]}"; do echo "failed: $f"; done
echo "$passed passed, $failed failed"
[ "$failed" -eq 0 ] && [ "$passed" -gt 0 ]

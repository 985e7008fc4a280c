# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034
# The suites of ./dev test. Suite NAME is the function suite_NAME. It prints a line per test and one or more lines
# "N passed, N failed". docs/internals/testing.md describes each of them.

# These use only build/release, and run the same tests every time. test.sh starts sim beside the suites before it.
quick_suites=(dev compat corpora unit java sim processes)
full_suites=(dev compat corpora unit timed sim seeds mistakes integration threads clients interop-chart docker smoke e2e managed rehearsal sanitized fuzz races upgrade first-release lint)
other_suites=(sanitized-seeds essentials slice shipped interop interop-set interop-proxy interop-tiered packages source debian-13 container)

# Everything that the quick suites need, so that no compiler runs beside a test.
prepare_quick_suites() {
  build release products library_tests product_tests fuzzers && tests/integration/run --build-only &&
    java_clients --build-only
}

# Ends with the line from which test_report.py reads the suite's exit status and duration.
run_suite() { # SUITE COMMAND
  local began=$SECONDS
  "$2" 2>&1
  echo "== $1: exit $? after $((SECONDS - began)) s"
}

# Runs ctest, and adds the skipped GoogleTest cases with their reasons, which ctest does not show. In its summary, the
# fourth word is the number of failures, or a word that awk reads as 0.
run_ctest() { # PRESET ARG...
  ctest --test-dir "build/$1" --output-on-failure --no-tests=error -j "$(nproc)" "${@:2}" |
    awk '{ print; fflush() } /% tests passed.* out of / { printf "%d passed, %d failed\n", $NF - $4, $4 }'
  local status=$?
  awk '/: Skipped$/ { getline reason } /^\[  SKIPPED \] .* ms\)$/ { print $4, "SKIP 0.00s ", reason; skipped++ }
    END { if (skipped) printf "0 passed, 0 failed, %d skipped\n", skipped }' "build/$1/Testing/Temporary/LastTest.log"
  return "$status"
}

# Whole brokers of a sanitizer's build, with socket threads.
with_socket_threads() { # PRESET
  GANTRY_TEST_SHARDS=3 GANTRY_BIN_DIR=$PWD/build/$1/bin TSAN_OPTIONS=halt_on_error=1 \
    tests/integration/run --jobs "$(nproc)" --only '^(threads|crash|group\.kill-9|leases|grpc\.(a-stop|large|messages|oversized))'
}

# For clients, which wait most of the time. Prints the second command's output after the first one's.
both_at_once() { # COMMAND COMMAND
  local log status=0
  log=$(mktemp)
  $2 > "$log" 2>&1 &
  $1 || status=1
  wait $! || status=1
  cat "$log"
  rm "$log"
  return "$status"
}

java_clients() { tests/interop/run --target gantry --quick "$@"; }

suite_dev() { tests/dev/run; }
suite_corpora() { build release fuzzers && tests/fuzz/run --replay; }
suite_compat() { build release products && tests/compat/run; }
suite_unit() {
  build release library_tests product_tests && GTEST_FILTER='-*_WallTime' run_ctest release -L 'unit|script' \
    -j $(($(nproc) + 2)) # the longest three mostly wait
}
simulate() { run_ctest release -L sim; }
suite_sim() { build release raft_sim feature_sim && simulate; }
suite_processes() { build release products && tests/integration/run --tier quick; }
suite_java() {
  build release products && java_clients --build-only || return
  local status=0
  both_at_once 'java_clients --client java5' 'java_clients --client wire --client grpc' || status=1
  tests/interop/run --target gantry-chart --quick && return "$status"
}

suite_timed() {
  build release library_tests product_tests &&
    GTEST_FILTER='*_WallTime' run_ctest release -j 1 -R '^(shard_test|kube_test|sidecar_test)$'
}
suite_seeds() { build release raft_sim feature_sim && run_ctest release -L fresh --verbose; }
suite_mistakes() { build release raft_sim feature_sim && tests/sim/mistakes/run; }
suite_integration() { build release products && tests/integration/run; }
suite_threads() { build release products && GANTRY_TEST_SHARDS=3 tests/integration/run --tier quick; }
suite_shipped() { build shipped products && GANTRY_BIN_DIR=$PWD/build/shipped/bin tests/integration/run; }
suite_interop() { build release products && tests/interop/run --target gantry; }
suite_interop-set() { build release products && tests/interop/run --target gantry-set; }
suite_interop-chart() { build release products && tests/interop/run --target gantry-chart; }
suite_interop-tiered() { build release products && tests/interop/run --target gantry-tiered; }
behind_apaches_proxy() { tests/interop/run --target gantry-proxy --client grpc; }
suite_interop-proxy() { build release products && behind_apaches_proxy; }
suite_docker() { tests/containers/run; }
suite_smoke() { tests/e2e/run --smoke; }
suite_e2e() { tests/e2e/run; }
suite_managed() { tests/e2e/run --managed; }
suite_rehearsal() { tests/e2e/run --rehearsal; }
suite_sanitized() { build dev all && run_ctest dev -L 'library|product' && with_socket_threads dev; }
# Callback lifetimes rest on a convention, so CI runs some seeds with AddressSanitizer.
suite_sanitized-seeds() { build dev feature_sim && run_ctest dev -R '^feature_sim$' --verbose; }
suite_fuzz() { build dev fuzzers && tests/fuzz/run; }
suite_lint() { tools/dev/lint.sh; }
suite_packages() { tools/dev/package.sh && tests/package/run; }
suite_source() { tests/package/from-source; }
suite_debian-13() { tests/package/debian-13; }
suite_container() { tests/package/container; }

against_one_broker() {
  local status=0
  tests/interop/run --target gantry || status=1
  behind_apaches_proxy && return "$status"
}
suite_clients() {
  build release products && tests/interop/run --target gantry --build-only &&
    both_at_once against_one_broker 'tests/interop/run --target gantry-set'
}

# ThreadSanitizer: the unit tests of multithreaded code, and whole brokers that are killed.
threaded_tests=(logging_test shard_test net_test tls_test http_test replog_test key_index_test broker_rig_test broker_runs_test)
suite_races() {
  build tsan "${threaded_tests[@]}" gantry-broker gantry-namesrv || return
  local status=0
  run_ctest tsan -R "^($(IFS='|'; echo "${threaded_tests[*]}"))" || status=1
  with_socket_threads tsan || status=1
  return "$status"
}

with_earlier() { # COMMIT REGEX
  local earlier
  earlier=$(GANTRY_EARLIER=$1 tools/dev/earlier.sh) && GANTRY_EARLIER_BIN_DIR=$earlier tests/integration/run --only "$2"
}
suite_upgrade() { build release products && with_earlier "${GANTRY_EARLIER:-c408a99}" '^upgrade\.'; }
suite_first-release() { build release products && with_earlier e48fb80 '^first-release\.'; }

# CI runs these with every slice.
essential_tests=(standby.a-switch-keeps-everything repair.reads-and-catch-up-without-tiering migrate.the-manuals-transcript
  upgrade.member-by-member)
suite_essentials() { build release products && with_earlier c408a99 "^($(IFS='|'; echo "${essential_tests[*]}"))$"; }
suite_slice() { build release products && python3 -B tools/dev/slices.py; }

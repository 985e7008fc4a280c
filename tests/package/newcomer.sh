# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The steps of the tests that follow the README on another system. They run in the root of a clone.

# Starts ./dev run, sends and receives a message, and stops it.
first_message() (
  set -e
  GANTRY_DATA=$(mktemp -d)
  export GANTRY_DATA PATH="$PWD/build/release/bin:$PATH"
  exec 3< <(exec ./dev run)
  server=$!
  trap 'kill "$server" 2> /dev/null; cat <&3 > /dev/null; rm -rf "$GANTRY_DATA"' EXIT
  read -r -u 3 # it prints its addresses when it is ready
  gantry topic create orders
  gantry produce orders hello
  [ "$(gantry consume orders --from earliest --count 1 --body)" = hello ]
)

passed=0
failed=0
check() { # NAME COMMAND...
  local began=$SECONDS result=PASS
  "${@:2}" || result=FAIL
  if [ $result = PASS ]; then passed=$((passed + 1)); else failed=$((failed + 1)); fi
  printf '%-52s %s %3ds\n' "$1" $result $((SECONDS - began))
}

finish() {
  echo "$passed passed, $failed failed"
  [ "$failed" -eq 0 ]
}

#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# ./dev lint: formatting, dependency direction, style rules, clang-tidy on files that differ from the base,
# new scripts, the chart and the workflows.
set -uo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cd "$here/../.."
# shellcheck source=tools/dev/common.sh
. "$here/common.sh"
install_for_tests
install_packages "${lint_packages[@]}"
bad=0
tools/cluster/install lint || bad=1

sources | xargs -r clang-format-22 --dry-run -Werror > /tmp/format.$$ 2>&1 || {
  echo "lint: not formatted (./dev fmt):"
  grep -oE '^[^:]+:[0-9]+' /tmp/format.$$ | cut -d: -f1 | sort -u
  bad=1
}
rm -f /tmp/format.$$
python3 tools/check-deps || bad=1
python3 tools/check-style || bad=1
python3 tools/check-names || bad=1
python3 tools/check-examples || bad=1
python3 tools/check-scripts || bad=1
tests/sim/mistakes/run --check || bad=1
tests/dev/run --lint || bad=1

# Where this branch left the base (GANTRY_LINT_BASE, else origin/main or main); on the base itself,
# the commit before.
lint_base() {
  local ref base
  for ref in ${GANTRY_LINT_BASE:-origin/main main}; do
    base=$(git merge-base HEAD "$ref" 2> /dev/null) || continue
    [ "$base" = "$(git rev-parse HEAD)" ] || { echo "$base"; return; }
  done
  git rev-parse --verify -q HEAD~1 || true
}

# Changed sources, and for a changed header the source of its name. New files count before they are
# committed, too.
changed_sources() { # BASE
  { git diff --name-only --diff-filter=AMR "$1" -- "${analysed[@]}"
    git ls-files -o --exclude-standard -- "${analysed[@]}"; } | sed 's/\.h$/.cc/' | sort -u |
    while read -r file; do [ ! -f "$file" ] || echo "$file"; done
}

# Static analysis takes about ten seconds of CPU a file: of everything that is not on the base yet; of all files with
# GANTRY_TIDY_ALL=1.
analysed=('libs/*.cc' 'libs/*.h' 'broker/*.cc' 'broker/*.h' 'namesrv/*.cc' 'namesrv/*.h' 'sidecar/*.cc'
  'sidecar/*.h' 'operator/*.cc' 'operator/*.h' 'cli/*.cc' 'cli/*.h')
base=$(lint_base)
if [ -n "${GANTRY_TIDY_ALL:-}" ] || [ -z "$base" ]; then
  files=$(git ls-files 'libs/*.cc' 'broker/*.cc' 'namesrv/*.cc' 'sidecar/*.cc' 'operator/*.cc' 'cli/*.cc')
else
  files=$(changed_sources "$base")
fi
if [ -n "$files" ]; then
  [ -f build/lint/compile_commands.json ] || cmake --preset lint > /dev/null || bad=1
  # Generated sources are needed before the files that include them can be parsed.
  ninja -C build/lint gantry_otlp_proto gantry_state_proto gantry_raft_transport_proto gantry_scaler_proto \
    gantry_wire_proto > /dev/null || bad=1
  # shellcheck disable=SC2086
  printf '%s\n' $files | xargs -r -P "$(nproc)" -n 1 clang-tidy-22 -p build/lint --quiet 2> /dev/null || bad=1
fi

# Some chart tests start the servers with the chart's configuration files.
build release products || bad=1
PATH=${KUBE_CACHE:-$HOME/.cache/gantry/cluster}/bin:$PATH
tests/chart/run || bad=1
actionlint || bad=1
[ "$bad" -eq 0 ] && echo "lint: ok"
exit "$bad"

# SPDX-License-Identifier: Apache-2.0
"""Runs one slice of the full suites: a tenth of the long integration tests, and one part of the other suites (ADR 0067).

GANTRY_SLICE chooses the slice. The default is the number of commits, so consecutive commits get consecutive slices.
"""

import argparse
import os
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
INTEGRATION_PARTS = 10
INTEGRATION_MINUTES = 8
LATEST_START_MINUTES, LATEST_END_MINUTES = 60, 85  # CI ends a run after 90
EARLIER_RELEASES = {"upgrade.": "c408a99", "first-release.": "e48fb80"}  # by the beginning of a test's name


@dataclass(frozen=True)
class Part:
    command: tuple[str, ...]
    minutes: int = 12  # an estimate for two cores


def e2e(files: str, *options: str, minutes: int = 12) -> Part:
    """The tests of one file share their state, so a part has whole files."""
    return Part(("tests/e2e/run", *options, "--only", "|".join(f"{name}_tests" for name in files.split())), minutes)


def suites(*names: str, minutes: int) -> Part:
    return Part(("./dev", "test", *names), minutes)


PARTS = (
    e2e("install example console"),
    e2e("declared", "--managed"),
    suites("timed", "threads", minutes=8),
    e2e("client external grpc backup"),
    e2e("rendered", "--managed"),
    e2e("fault"),
    e2e("mistake", "--managed", minutes=18),
    suites("interop-chart", minutes=15),
    e2e("volume lifecycle"),
    e2e("change", "--managed", minutes=25),
    e2e("member"),
    e2e("standby", "--standby"),
    suites("clients", minutes=20),
    e2e("operator set"),
    e2e("trial", "--managed"),
    e2e("scaling_rule scaling load_curve"),
    e2e("upgrade", "--upgrade", minutes=25),
    suites("docker", minutes=12),
    e2e("monitoring bad_input"),
    e2e("condition drain", "--managed"),
    e2e("node_port without_sidecar network"),
    suites("seeds", minutes=30),
    e2e("security"),
    e2e("endpoint tier"),
    e2e("rehearsal", "--rehearsal", minutes=45),
)


def output_of(*command: str, **variables: str) -> str:
    return subprocess.check_output(command, cwd=ROOT, text=True, env=os.environ | variables).strip()


def integration_tests(number: int, long_tests: list[str]) -> list[str]:
    """Tests of one feature take similar times, so each part gets every tenth name."""
    return sorted(long_tests)[number % INTEGRATION_PARTS :: INTEGRATION_PARTS]


def fits(minutes_used: int, minutes: int) -> bool:
    return minutes_used < LATEST_START_MINUTES and minutes_used + minutes <= LATEST_END_MINUTES


def passes(*command: str, **variables: str) -> bool:
    return subprocess.run(command, cwd=ROOT, env=os.environ | variables, check=False).returncode == 0


def integration_passes(names: list[str]) -> bool:
    by_release: dict[str, list[str]] = {}
    for name in names:
        release = next((commit for start, commit in EARLIER_RELEASES.items() if name.startswith(start)), "")
        by_release.setdefault(release, []).append(re.escape(name))
    results = []
    for release, patterns in by_release.items():
        earlier = output_of("tools/dev/earlier.sh", GANTRY_EARLIER=release) if release else ""
        results.append(passes("tests/integration/run", "--only", f"^({'|'.join(patterns)})$", GANTRY_EARLIER_BIN_DIR=earlier))
    return all(results)


def main() -> int:
    number = int(os.environ.get("GANTRY_SLICE") or output_of("git", "rev-list", "--count", "--first-parent", "HEAD"))
    part = PARTS[number % len(PARTS)]
    names = integration_tests(number, output_of("tests/integration/run", "--list", "--tier", "long").split())
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--fits", type=int, metavar="MINUTES", help="run nothing; fail if it is too late after MINUTES")
    minutes_used = parser.parse_args().fits
    print(f"slice {number}: {len(names)} long integration tests, and {' '.join(part.command)}")
    print(f"slice {number}: repeat it with GANTRY_SLICE={number} ./dev test slice", flush=True)
    if minutes_used is not None:
        return 0 if fits(minutes_used, INTEGRATION_MINUTES + part.minutes) else 1
    results = [integration_passes(names), passes(*part.command)]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())

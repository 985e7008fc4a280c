# SPDX-License-Identifier: Apache-2.0
"""The slices of CI leave no test out."""

import re
import subprocess
import sys
from pathlib import Path

from suite import expect, test

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools/dev"))

import slices  # noqa: E402


def listed(*options):
    return subprocess.check_output([ROOT / "tests/integration/run", "--list", *options], text=True).split()


@test("slices.ten-in-a-row-have-every-long-integration-test-once")
def integration():
    names = listed("--tier", "long")
    run = [name for number in range(1234, 1244) for name in slices.integration_tests(number, names)]
    expect(names and sorted(run) == sorted(names), set(names) ^ set(run))


@test("slices.every-file-of-e2e-tests-is-in-one-part")
def e2e():
    sliced = [name for part in slices.PARTS if part.command[0] == "tests/e2e/run" for name in part.command[-1].split("|")]
    files = [path.stem for path in (ROOT / "tests/e2e").glob("*_tests.py")]
    expect(sorted([*sliced, "smoke_tests"]) == sorted(files), set(sliced) ^ set(files))


@test("slices.the-tests-that-always-run-exist")
def essentials():
    names = re.search(r"essential_tests=\((.*?)\)", (ROOT / "tools/dev/suites.sh").read_text(), re.S)[1].split()
    expect({name.partition(".")[0] for name in names} == {"standby", "repair", "migrate", "upgrade"}, names)
    expect(set(names) <= set(listed()), set(names) - set(listed()))


@test("slices.a-late-run-skips-its-slice")
def late():
    expect([slices.fits(used, 20) for used in (0, 59, 60)] == [True, True, False], "a slice of 20 minutes")
    expect([slices.fits(used, 50) for used in (35, 36)] == [True, False], "a slice of 50 minutes")

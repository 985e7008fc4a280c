# SPDX-License-Identifier: Apache-2.0
"""./dev test contains a test for each rule of docs/internals/architecture.md."""

import fnmatch
import re
import subprocess
from pathlib import Path

from driver import quick
from harness import tiers
from suite import expect, test

ROOT = Path(__file__).resolve().parents[2]


def integration_tests(*options):
    return subprocess.check_output([ROOT / "tests/integration/run", "--list", *options], text=True).split()


def is_quick(reference, quick_integration_tests):
    if reference.endswith("_test"):  # all unit tests are quick
        return any((ROOT / "tests/unit").rglob(f"{reference}.cc"))
    if reference.startswith("wire/"):
        sources = "".join(path.read_text() for path in (ROOT / "tests/interop/wire").glob("*_tests.py"))
        return re.search(quick.TESTS, reference) and f'"{reference.removeprefix("wire/")}"' in sources
    return fnmatch.filter(quick_integration_tests, reference)


@test("gate.has-a-test-for-each-rule")
def rules():
    section = (ROOT / "docs/internals/architecture.md").read_text().partition("\n## Rules\n")[2].partition("\n## ")[0]
    rows = re.findall(r"^\| (\d+) \|.*\|([^|]*)\|$", section, re.M)
    expect(rows and [int(number) for number, _ in rows] == list(range(1, len(rows) + 1)), f"the table has the rules {rows}")
    tests = integration_tests("--tier", "quick")
    uncovered = [number for number, cell in rows if not any(is_quick(name, tests) for name in re.findall("`(.*?)`", cell))]
    expect(not uncovered, f"./dev test has no test for the rules {uncovered}")


@test("gate.every-pattern-of-the-tiers-matches-a-test")
def patterns():
    tests = {tier: integration_tests("--tier", tier) for tier in ("quick", "long")}
    stale = [pattern for speed, patterns in tiers.PATTERNS.items() for pattern in patterns
             if not fnmatch.filter(tests[speed.tier], pattern)]
    expect(not stale, f"no test of that tier matches {stale}")


@test("gate.each-promise-names-its-check-and-tests")
def promises():
    table = (ROOT / "docs/start/guarantees.md").read_text().partition("| promise | check | tests |")[2]
    rows = re.findall(r"^\| (.*) \|(.*)\| (.*) \|$", table, re.M)
    simulator = "".join(path.read_text() for path in (ROOT / "tests/sim/features").rglob("*.cc"))
    tests = integration_tests()
    expect(rows, "the page has no table of promises")
    for promise, check, cell in rows:
        expect(not check.strip() or f'"{check.strip()}"' in simulator, f"the simulator has no check{check}")
        for name in cell.split(", "):
            expect(is_quick(name.strip("`"), tests), f"there is no test {name} for: {promise}")

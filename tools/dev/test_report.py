# SPDX-License-Identifier: Apache-2.0
"""Summarises the logs of ./dev test: time per suite, the slowest tests, skips, failures and the total."""
import re
import sys
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

SLOWEST_SHOWN = 10
COUNTS = re.compile(r"^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$", re.M)
ENDING = re.compile(r"^== \S+: exit (\d+) after (\d+) s$", re.M)
RUNNER_LINE = re.compile(r"^(?:\[ *\d+/\d+\] )?(\S+) +(PASS|FAIL|SKIP) +([\d.]+)s(?: \(CPU \S+\))? *(.*)$", re.M)
CTEST_LINE = re.compile(r"^ *\d+/\d+ Test +#\d+: (\S+) \.*[ *]*(.*?) +([\d.]+) sec$", re.M)


@dataclass
class Test:
    name: str
    status: str
    seconds: float
    reason: str


@dataclass
class Suite:
    name: str
    seconds: int
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    tests: list[Test] = field(default_factory=list)


def parse(name: str, log: str) -> Suite:
    """A suite fails if it exits with an error, is killed or passes no test, even if it names no failed test."""
    endings = ENDING.findall(log)
    status, seconds = map(int, endings[-1]) if endings else (1, 0)
    suite = Suite(name, seconds)
    for passed, failed, skipped in COUNTS.findall(log):
        suite.passed += int(passed)
        suite.failed += int(failed)
        suite.skipped += int(skipped or 0)
    for test, verdict, took, reason in RUNNER_LINE.findall(log):
        suite.tests.append(Test(test, verdict, float(took), reason))
    for test, verdict, took in CTEST_LINE.findall(log):
        suite.tests.append(Test(test, "PASS" if verdict == "Passed" else "FAIL", float(took), verdict))
    if not suite.failed and (status or not suite.passed):
        suite.failed = 1
        suite.tests.append(Test("(suite)", "FAIL", 0, f"exit {status}, {suite.passed} tests passed"))
    return suite


def report(suites: list[Suite]) -> list[str]:
    lines = ["", "Suites:"]
    lines += [f"  {s.seconds:>5} s  {s.name:<12} passed {s.passed}, failed {s.failed}, skipped {s.skipped}" for s in suites]
    tests = [(suite.name, test) for suite in suites for test in suite.tests]
    lines.append("Slowest tests:")
    slowest = sorted(tests, key=lambda entry: -entry[1].seconds)[:SLOWEST_SHOWN]
    lines += [f"  {test.seconds:>5.0f} s  {suite}: {test.name}" for suite, test in slowest]
    skips = Counter((suite, test.reason) for suite, test in tests if test.status == "SKIP")
    lines += [f"skipped: {suite}: {reason} ({count})" for (suite, reason), count in skips.items()]
    lines += [f"failed: {suite}: {test.name}: {test.reason[:400]}" for suite, test in tests if test.status == "FAIL"]
    lines.append(f"{sum(s.passed for s in suites)} passed, {sum(s.failed for s in suites)} failed, "
                 f"{sum(s.skipped for s in suites)} skipped")
    return lines


def main(logs: list[Path]) -> int:
    suites = [parse(log.stem, log.read_text(errors="replace")) for log in logs]
    print(*report(suites), sep="\n")
    return 1 if any(suite.failed for suite in suites) else 0


if __name__ == "__main__":
    sys.exit(main([Path(argument) for argument in sys.argv[1:]]))

# SPDX-License-Identifier: Apache-2.0
"""Compares responses field by field with those of Apache RocketMQ 5.5.1, which reference.json records.

Against Apache RocketMQ, this checks the record. With GANTRY_RECORD=1, it writes the record instead.
"""

import fnmatch
import json
import os
import re
import sys
from pathlib import Path

from parity import grpc_cases, namesrv_cases, remoting_cases, shapes
from wire import framework
from wire.framework import check, equal, test

REFERENCE = Path(__file__).with_name("reference.json")
PROTOCOL_PAGES = Path(__file__).resolve().parents[3] / "docs" / "reference" / "protocol"
RECORDS = os.environ.get("GANTRY_RECORD") == "1"
SCENARIOS = [*remoting_cases.SCENARIOS, *namesrv_cases.SCENARIOS, *grpc_cases.SCENARIOS]
# Apache RocketMQ accepts any request with these codes.
WITHOUT_ERROR = {
    18,
    21,
    26,
    28,
    43,
    45,
    60,
    61,
    106,
    201,
    206,
    225,
    304,
    305,
    306,
    311,
    312,
    313,
    316,
    317,
    319,
    328,
    329,
    402,
    907,
    3005,
    3010,
    200056,
    200074,
}

reference = json.loads(REFERENCE.read_text()) if REFERENCE.exists() else {}


def intended_differences():
    """The patterns of `case: field` in the manual's table."""
    rows = re.findall(r"^\|.*\| (`[^|]+`) \|$", (PROTOCOL_PAGES / "differences.md").read_text(), re.M)
    return [pattern for row in rows for pattern in re.findall(r"`([^`]+)`", row)]


def compare(scenario, context):
    actual = dict(scenario(context))
    if RECORDS:
        equal(context.target, "apache", "the target to record")
        reference[scenario.__name__] = actual
        return
    expected = reference[scenario.__name__]
    equal(sorted(actual), sorted(expected), "cases")
    intended = intended_differences() if context.target.startswith("gantry") else []
    wrong = [
        f"{case}: {field} is {got!r}, expected {wanted!r}"
        for case in expected
        for field, (wanted, got) in shapes.differences(expected[case], actual[case]).items()
        if not any(fnmatch.fnmatchcase(f"{case}: {field}", pattern) for pattern in intended)
    ]
    check(not wrong, "\n".join([f"{len(wrong)} fields differ", *wrong]))


for one in SCENARIOS:
    test(one.__name__.replace("_", "-"))(lambda context, scenario=one: compare(scenario, context))


@test("every-code-and-method-is-compared", alone=True)
def coverage(_):
    cases = {tuple(case.split()[:2]) for scenario in reference.values() for case in scenario}
    page = (PROTOCOL_PAGES / "request-codes.md").read_text()
    codes = {int(code) for code in re.findall(r"^\| (\d+) \| (?!GANTRY_)\w+ \|[^|]+\| (?:supported|partly) ", page, re.M)}
    wanted = {(str(code), "ok") for code in codes} | {(str(code), "error") for code in codes - WITHOUT_ERROR}
    wanted |= {(method, outcome) for method in grpc_cases.METHODS for outcome in ("ok", "error")}
    equal(sorted(wanted - cases), [], "missing cases")


if __name__ == "__main__":
    status = framework.run_all(sys.argv[1:])
    if RECORDS:
        lines = [
            f" {json.dumps(name)}: {{\n"
            + ",\n".join(f"  {json.dumps(case)}: {json.dumps(shape, sort_keys=True)}" for case, shape in cases.items())
            + "\n }"
            for name, cases in sorted(reference.items())
        ]
        REFERENCE.write_text("{\n" + ",\n".join(lines) + "\n}\n")
    sys.exit(status)

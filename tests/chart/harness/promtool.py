# SPDX-License-Identifier: Apache-2.0
"""promtool, which tests alerts and evaluates queries with Prometheus' own engine."""
import json
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import debian_program
from suite import Skip, expect


def path():
    try:
        return shutil.which("promtool") or debian_program.unpacked("prometheus", "promtool")
    except debian_program.DownloadFailed as error:
        raise Skip(f"no promtool on PATH, and apt-get does not get it: {error}") from error


def labels_of(text):
    """Of a series in Prometheus' notation, without its name."""
    return dict(re.findall(r'(?<!\w)(?!__name__)(\w+)="([^"]*)"', text))


def series(name, labels, values):
    """One value per minute. None is a scrape without the series, after which Prometheus marks it as stale."""
    words = [repr(value) if value is not None else "_" if before is None else "stale"
             for before, value in zip([None, *values], values, strict=False)]
    return {"series": name + "{" + ",".join(f'{key}="{value}"' for key, value in labels.items()) + "}", "values": " ".join(words)}


def evaluate(input_series, queries, minutes, rules=None):
    """{(query, minute): {labels as a frozenset of pairs: value}}. promtool prints a result only if it is unexpected, so
    every query is expected to return nothing."""
    results = {(query, minute): {} for query in queries for minute in minutes}
    asked = list(results)
    tests = [{"expr": f"{query} # {number}", "eval_time": f"{minute}m"} for number, (query, minute) in enumerate(asked)]
    with tempfile.TemporaryDirectory() as directory:
        (Path(directory) / "rules.json").write_text(json.dumps(rules or {"groups": []}))
        (Path(directory) / "test.json").write_text(json.dumps({
            "rule_files": ["rules.json"], "evaluation_interval": "1m",
            "tests": [{"interval": "1m", "input_series": input_series, "promql_expr_test": tests}]}))
        done = subprocess.run([path(), "test", "rules", "test.json"], cwd=directory, text=True, capture_output=True, check=False)
    before, *reports = re.split(r"^\s*expr: ", done.stdout + done.stderr, flags=re.M)
    expect(re.fullmatch(r"\s*(Unit Testing: +test.json)?\s*(SUCCESS|FAILED:)\s*", before), f"promtool: {before}")
    for report in reports:
        found = re.search(r' # (\d+)", time: \w+,\s+exp: nil\s+got: (.*)', report)
        expect(found, f"Prometheus cannot evaluate {report}")
        results[asked[int(found[1])]] = {frozenset(labels_of(labels).items()): float(value)
                                         for labels, value in re.findall(r"(\{.*?\}) ([^\s,]+)", found[2])}
    return results

# SPDX-License-Identifier: Apache-2.0
"""Grafana's own packages check the dashboards. The scripts in grafana/ run in a copy below build/, with their packages."""

import functools
import json
import os
import shutil
import subprocess
from pathlib import Path

import dashboards
from harness import helm
from suite import expect, test

SOURCES = Path(__file__).resolve().parent / "grafana"
WORK = helm.ROOT / "build" / "grafana-checks"
PACKAGES = json.loads((SOURCES / "package.json").read_text())["dependencies"]
MAJORS = [name.removeprefix("data-") for name in PACKAGES if name.startswith("data-")]
# (title of a panel of the dashboard Gantry, path in it, wrong value, words of the finding)
MISTAKES = (
    ("Term", "gridPos.width", 8, '"width"'),
    ("Term", "options.legend.placement", "below", "below"),
    ("Term", "fieldConfig.defaults.custom.drawStyle", "curve", "curve"),
    ("Full disks", "options.colorMode", "text", '"text"'),
    ("Leaders", "type", "graph", "Leaders: no schema"),
    ("Timers", "fieldConfig.defaults.unit", "seconds", "Timers: unknown unit"),
    ("Messages in", "options.reduceOptions.calcs", ["latest"], "Messages in: unknown calculation"),
    ("Healthy members", "fieldConfig.overrides.0.matcher.options", "^well$", "Healthy members: override 1 matches no"),
    ("Healthy members", "fieldConfig.overrides.0.properties.0.id", "colour", "Healthy members: unknown property"),
    ("Unavailable broker sets", "fieldConfig.defaults.mappings", [], "Unavailable broker sets: an empty result"),
    ("Recovery point age", "fieldConfig.defaults.noValue", "0", "Recovery point age: an empty result"),
    ("Consumer lag", "fieldConfig.defaults.thresholds.steps.1.color", "amber", "Consumer lag: unknown colour"),
)


def run(program, *arguments):
    path = os.pathsep.join([str(Path(helm.tool("node")).parent), os.environ["PATH"]])
    return subprocess.run(
        [helm.tool(program), *arguments],
        cwd=WORK,
        env=os.environ | {"PATH": path},
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        check=False,
    )


@functools.cache
def set_up():
    shutil.copytree(SOURCES, WORK, dirs_exist_ok=True)
    lock, installed = SOURCES / "package-lock.json", WORK / "node_modules" / "installed-lock.json"
    if not installed.exists() or installed.read_text() != lock.read_text():
        done = run("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund")
        expect(done.returncode == 0, f"npm ci: {done.stdout}")
        shutil.copy(lock, installed)


def check(major, *files):
    set_up()
    return run("node", "check.mjs", major, *files)


def accepts(major):
    done = check(major, *dashboards.FILES)
    expect(done.returncode == 0, done.stdout)


def finds_mistakes(major):
    board = json.loads((helm.CHART / "dashboards" / "gantry.json").read_text())
    for title, path, value, _ in MISTAKES:
        place = next(panel for panel in board["panels"] if panel["title"] == title)
        *parents, key = [int(part) if part.isdigit() else part for part in path.split(".")]
        for parent in parents:
            place = place[parent]
        place[key] = value
    set_up()
    (WORK / "mistakes.json").write_text(json.dumps(board))
    done = check(major, "mistakes.json")
    missed = [words for *_, words in MISTAKES if words not in done.stdout]
    expect(done.returncode == 1 and not missed, f"{missed} not in: {done.stdout}")


for each in MAJORS:
    test(f"grafana.{each}-accepts-the-dashboards")(functools.partial(accepts, each))
    test(f"grafana.{each}-finds-planted-mistakes")(functools.partial(finds_mistakes, each))


@test("grafana.the-manual-names-the-pinned-versions")
def versions():
    page = (helm.ROOT / "docs" / "operations" / "dashboards.md").read_text()
    for name, package in PACKAGES.items():
        expect("@grafana/" not in package or package.rpartition("@")[2] in page, f"dashboards.md does not name {name}: {package}")
    expect('"resolved"' not in (SOURCES / "package-lock.json").read_text(), "package-lock.json names a registry")

# SPDX-License-Identifier: Apache-2.0
"""What Debian's Prometheus gets from the pods, and whether the dashboard's panels have something to show."""
import json
import math
import os
import re
from pathlib import Path

import fault_tests
from fault_tests import scene
from harness import client_image, load, prometheus, release
from harness.load import until
from harness.shell import ROOT, CommandFailed, say
from suite import expect, test

DASHBOARDS = sorted((release.CHART / "dashboards").glob("*.json"))
EXPORTER_FAMILIES = ROOT / "tests/unit/broker/fixtures/exporter_metrics.tsv"
TARGETS = 3 * release.BROKERS + release.NAME_SERVERS + 1  # both pages of the brokers, their sidecars, NameServers, the operator
CLUSTER = "DefaultCluster"
TOPIC, GROUP = "monitored", f"steady_{fault_tests.TOPIC}"  # that of the Java client of the scene
state = {"started": False}


def started():
    if not state["started"]:
        scene.start()
        prometheus.start(client_image.running["image"])
        state["started"] = True


def answers(expression):
    try:
        return prometheus.query(expression)
    except CommandFailed:  # it starts
        return []


@test("monitoring.every-pod-is-scraped")
def scraped():
    started()
    until(f"{TARGETS} targets to answer", lambda: answers("sum(up)") == [TARGETS] and answers("count(up)") == [TARGETS],
          detail=lambda: f"up: {answers('up')}", interval=1)
    say(f"{TARGETS} targets: both pages of the brokers, sidecars, NameServers, the operator")


def panels(board):
    for panel in board["panels"]:
        yield panel
        yield from panels(panel) if "panels" in panel else ()


def expressions(path):
    """(where it stands, query as Grafana would send it with everything chosen)."""
    board = json.loads(path.read_text())
    for panel in panels(board):
        for target in panel.get("targets", ()):
            yield f"{path.name}: {panel['title']}", filled(target["expr"])
    for variable in board["templating"]["list"]:
        if variable["type"] == "query":
            query = variable["query"] if isinstance(variable["query"], str) else variable["query"]["query"]
            series, label = re.fullmatch(r"label_values\((.*), ?(\w+)\)", query).groups()
            yield f"{path.name}: variable {variable['name']}", f'count by ({label}) ({filled(series)}) unless on ({label}) vector(0)'


def filled(expression):
    for variable, value in (("$__rate_interval", f"{6 * prometheus.INTERVAL_SECONDS}s"), ('="$cluster"', f'="{CLUSTER}"'),
                            ("$env", release.NAMESPACE)):
        expression = expression.replace(variable, value)
    return re.sub(r"\$(cluster|broker|topic|group|namespace|pod)\b", ".*", expression)


def dead_letter():
    """A consumer gives a message up: code 36 with a delay level below zero."""
    client_image.execute("python3", "/clients/python/dead_letter.py", release.name_server(), TOPIC, GROUP)


def until_all_have_data(wanted):
    missing = []

    def complete():
        missing[:] = [(title, query) for title, query in wanted if not any(map(math.isfinite, answers(query)))]
        return not missing
    until("every query to return data", complete, seconds=90, interval=2,
          detail=lambda: "; ".join(f"{title}: {query}" for title, query in missing))
    say(f"{len(wanted)} queries return data")


@test("monitoring.every-panel-has-data-under-load")
def dashboard():
    started()
    dead_letter()
    wanted = [query for path in DASHBOARDS for query in expressions(path)]
    expect(len(wanted) > 50, f"only {len(wanted)} queries were found in {DASHBOARDS}")
    until_all_have_data(wanted)


@test("monitoring.boards-of-the-exporter-have-data")
def exporter_boards():
    """Each family that boards 10477 and 14612 use has series with the labels that they filter by. The boards are not ours to
    ship: if GANTRY_BOARDS names a folder with their JSON files, their own queries are sent as well."""
    started()
    dead_letter()
    rows = [line.split("\t") for line in EXPORTER_FAMILIES.read_text().splitlines() if not line.startswith("#")]
    wanted = [(boards, f'{family}{{Cluster="{CLUSTER}",Env="{release.NAMESPACE}"}}') for family, _, boards in rows if boards != "-"]
    expect(len(wanted) > 50, f"only {len(wanted)} families were found in {EXPORTER_FAMILIES}")
    until_all_have_data(wanted)
    if folder := os.environ.get("GANTRY_BOARDS"):
        wanted = [query for path in sorted(Path(folder).glob("*.json")) for query in expressions(path)]
        expect(wanted, f"there are no boards in {folder}")
        # Two panels show only groups whose lag is negative or huge.
        until_all_have_data([(title, re.sub(r"\) [<>] \d+$", ")", query)) for title, query in wanted])

# SPDX-License-Identifier: Apache-2.0
"""What Debian's Prometheus gets from the pods, and whether the dashboard's panels have something to show."""
import math
import os
import re
from pathlib import Path

import dashboards
import fault_tests
from fault_tests import scene
from harness import client_image, load, prometheus, release
from harness.load import until
from harness.shell import ROOT, CommandFailed, say
from suite import expect, test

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


def expressions(files, **chosen):
    """(where it stands, query as Grafana would send it), except in panels that may be empty."""
    for query in dashboards.queries(files):
        if not query.may_be_empty and "gantry_operator_group_" not in query.expression:  # the scene autoscales no group
            yield str(query), query.filled(6 * prometheus.INTERVAL_SECONDS, **chosen, **({"group": GROUP} if query.board == "group" else {}))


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
    wanted = list(expressions(dashboards.FILES))
    expect(len(wanted) > 50, f"only {len(wanted)} queries were found in {dashboards.FILES}")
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
        wanted = list(expressions(sorted(Path(folder).glob("*.json")), cluster=CLUSTER, env=release.NAMESPACE))
        expect(wanted, f"there are no boards in {folder}")
        # Two panels show only groups whose lag is negative or huge.
        until_all_have_data([(title, re.sub(r"\) [<>] \d+$", ")", query)) for title, query in wanted])

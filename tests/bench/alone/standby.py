# SPDX-License-Identifier: Apache-2.0
"""A standby behind a slow link: its lag, its cost at the primary, and the clients' pause in a switch."""

import contextlib
import json
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import markdown

sys.path.append(str(Path(__file__).resolve().parents[2] / "integration"))
from harness import runner, sites, steady_clients, tool

DELAY_SECONDS = 0.1
BYTES_PER_SECOND = 50_000_000


@contextlib.contextmanager
def _distant_sites(members):
    with tempfile.TemporaryDirectory() as work, contextlib.closing(runner.Context(work, None)) as context:
        east, west = sites.two_sites(context, "mappedFileSizeCommitLog=268435456", linked=True, members=members)
        east.link.delay = DELAY_SECONDS
        tool.gantry(east.names.address, "topic", "create", "orders")
        yield context, east, west


def _cpu_seconds(site):
    stats = (Path(f"/proc/{member.pid()}/stat").read_text().rsplit(")", 1)[1].split() for member in site.group.members)
    return sum(int(fields[11]) + int(fields[12]) for fields in stats) / os.sysconf("SC_CLK_TCK")


def _load(east, seconds, rate, standby=(), prefix=()):
    """Returns the primary's share of a CPU, the rate in MB/s, and the standby's highest lag in ms."""
    words = ["bench", "produce", "orders", "--size", 1024, "--rate", rate // 1024, "--seconds", seconds, "--json"]
    before, lags = _cpu_seconds(east), [0]
    with subprocess.Popen([*prefix, *tool.command(east.names.address, *words)], stdout=subprocess.PIPE) as producer:
        while producer.poll() is None:
            time.sleep(0.1)
            lags += [member.request("GET", "/v1/site")[1]["members"][0]["lagMs"] for member in standby]
        report = json.load(producer.stdout)
    sent, seconds = report["messages"] * 1024, report["seconds"]  # a busy client stops late
    return (_cpu_seconds(east) - before) / seconds, sent / seconds / 1e6, max(lags)


@contextlib.contextmanager
def _warm_sites(members, seconds):
    with _distant_sites(members) as (_, east, west):
        for member in west.group.followers(west.front()):  # they would take the primary's CPUs
            member.kill()
        _load(east, seconds, BYTES_PER_SECOND)
        west.await_copy_of(east)
        yield east, west


def _pin(pid, cpus):
    for thread in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(ProcessLookupError):
            os.sched_setaffinity(int(thread.name), cpus)


@contextlib.contextmanager
def _own_cpu(east, west):
    """Gives the primary one CPU. A spinner keeps the other one awake, so that waking the client always costs the same."""
    cpus = os.sched_getaffinity(0)
    for member in east.group.members:
        _pin(member.pid(), {min(cpus)})
    for pid in os.getpid(), west.front().pid():
        _pin(pid, {max(cpus)})
    with subprocess.Popen(["chrt", "--idle", "0", "sh", "-c", "while :; do :; done"]) as spinner:
        try:
            yield
        finally:
            spinner.kill()
            _pin(os.getpid(), cpus)


def _cost(east, west, options):
    """A client that waits for its CPU sends in bursts, which are cheaper. It therefore has real-time priority."""
    rate, urgent = BYTES_PER_SECOND // len(east.group.members), ("chrt", "--fifo", "1")
    alone, followed = [], []
    with _own_cpu(east, west):
        for _ in range(options.rounds):
            west.await_copy_of(east)
            followed.append(_load(east, options.seconds, rate, prefix=urgent))
            east.link.cut()
            alone.append(_load(east, options.seconds, rate, prefix=urgent))
            east.link.heal()
    without, with_standby = (statistics.median(cpu / reached for cpu, reached, _ in runs) for runs in (alone, followed))
    reached = statistics.median(run[1] for run in followed)
    return f"{with_standby / without - 1:+.0%} of {without * reached:.2f} CPUs at {reached:.0f} MB/s"


def _following(members, options):
    with _warm_sites(members, options.seconds) as (east, west):
        runs = [_load(east, options.seconds, BYTES_PER_SECOND, west.group.alive()) for _ in range(options.rounds)]
        _, rates, lags = zip(*runs, strict=True)
        return [str(members), f"{statistics.median(rates):.0f} MB/s", f"{max(lags)} ms", _cost(east, west, options)]


def _pause(members):
    with _distant_sites(members) as (context, east, west):
        west.wait("the route", lambda: west.names.master("orders"))
        client = steady_clients.SteadyClient(context, "java5", f"{east.names.address};{west.names.address}", "orders")
        client.wait_for(20)
        began = time.monotonic()
        for primary, standby in ((east, west), (west, east)):
            standby.take_over_from(primary)
            client.wait_for(20)
        lines = client.finish()
        return f"{max(end - begin for begin, end in lines.sent.silences(began))} ms, {len(lines.refusals)} errors"


def measure(options):
    rows = [[*_following(members, options), _pause(members)] for members in (1, 3)]
    return "## Standby\n\n" + markdown.table(["members", "rate", "highest lag", "primary's CPU", "longest pause"], rows)

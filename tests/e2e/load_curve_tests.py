# SPDX-License-Identifier: Apache-2.0
"""An autoscaled group under a steady load, three times that load, the first load again, none, and one message.

The run takes about 21 minutes. Its figures are printed and decide nothing. plot_load_curve.py draws its samples.
"""

import contextlib
import csv
import math
import threading
import time

from harness import scaled
from harness.load import until
from harness.shell import ROOT, say
from suite import expect, test

SAMPLES = ROOT / "build" / "autoscaling.csv"
SAMPLE_SECONDS = 5
QUEUES = 2
RATE_PER_REPLICA = 2  # a replica sleeps for half a second on each message
NEED = 5.5
LOAD = NEED * RATE_PER_REPLICA
STEADY_SECONDS, PEAK_SECONDS, BACK_SECONDS = 600, 150, 30
LAST_SECONDS = 20  # Kubernetes looks every 15 s, and the group is idle after 20 s


@contextlib.contextmanager
def recorded(app):
    ending = threading.Event()

    def record(file):
        rows = csv.writer(file, lineterminator="\n")
        rows.writerow(("seconds", "sent", "lag", "wanted", "replicas"))
        began = time.monotonic()
        while True:
            figures, seconds = scaled.lag(app.name), time.monotonic() - began
            if figures:
                rows.writerow((f"{seconds:.1f}", app.stream.sent, figures["messages"], figures["wantedReplicas"], app.replicas()))
            if ending.wait(SAMPLE_SECONDS - seconds % SAMPLE_SECONDS):
                return

    SAMPLES.parent.mkdir(exist_ok=True)
    with SAMPLES.open("w", buffering=1) as file:
        thread = threading.Thread(target=record, args=(file,))
        thread.start()
        try:
            yield
        finally:
            ending.set()
            thread.join()


def hold_steady(app):
    first = len(app.changes) - 1
    time.sleep(STEADY_SECONDS)
    counts = [count for _, count in app.changes[first:]]
    say(
        f"    steady for {STEADY_SECONDS} s: {min(counts)} to {max(counts)} replicas for a need of {NEED}, "
        f"at most {max(counts) / NEED - 1:.0%} above it"
    )
    expect(min(counts) >= NEED, f"consumers that kept up were scaled in: {counts}")
    status = app.status()
    expect(status.get("arrivalsPerSecond", 0) > 0 and status.get("wantedReplicas", 0) > QUEUES, status)


def triple(app):
    began, enough = time.monotonic(), math.ceil(3 * NEED)
    app.set_rate(3 * LOAD)
    until(f"{enough} replicas", lambda: app.replicas() >= enough, 300, app.describe)
    say(f"    three times the load: {enough} or more replicas after {time.monotonic() - began:.0f} s")
    app.wait_for_workers(enough)
    until("the backlog to clear", lambda: app.stream.sent - len(app.stream.got) < 2 * 3 * LOAD, 600, app.describe)
    say(f"    the backlog is below two seconds of load after {time.monotonic() - began:.0f} s, with {app.replicas()} replicas")
    time.sleep(max(0, began + PEAK_SECONDS - time.monotonic()))


def go_back(app):
    began = time.monotonic()
    app.set_rate(LOAD)
    app.wait_for_replicas(math.ceil(NEED), 900)  # Kubernetes waits five minutes before it scales in
    say(f"    the first load again: {app.replicas()} replicas after {time.monotonic() - began:.0f} s")
    time.sleep(BACK_SECONDS)


def go_idle(app):
    began = time.monotonic()
    app.set_rate(0)
    app.wait_for_replicas(0, 600)
    say(f"    no load: no replicas after {time.monotonic() - began:.0f} s")
    until("the pods to end", lambda: not app.kubectl("get", "pods", "-l", f"app={app.name}", "-o", "name"), interval=2)


@test("scaling.replicas-follow-the-load")
def follow_the_load():
    """Autoscaling takes over a running Deployment, because the backlog of a cold start adds replicas for five minutes."""
    with scaled.Application("curve", QUEUES, 1000 // RATE_PER_REPLICA, topic={"brokerSets": ["broker-0"]}) as app:
        app.kubectl("scale", f"deployment/{app.name}", f"--replicas={math.ceil(NEED)}")
        app.set_rate(RATE_PER_REPLICA)
        app.wait_for_workers(math.ceil(NEED))
        app.set_rate(LOAD)
        app.scale(ratePerReplica=RATE_PER_REPLICA, maxReplicas=24, idleSeconds=20)
        with recorded(app):
            for phase in (hold_steady, triple, go_back, go_idle):
                phase(app)
            app.wake()
            time.sleep(LAST_SECONDS)
        app.audit()

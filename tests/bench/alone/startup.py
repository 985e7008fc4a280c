# SPDX-License-Identifier: Apache-2.0
"""From exec to ready: of brokers with an empty store, and with a store that was full of messages at a kill -9."""
import shutil
import signal
import statistics
import time

import load
from servers import Apache, Gantry, alone, started

MESSAGE_BYTES = 1024


def _produce(server, count):
    load.bench(server, "produce", "Fill", "--size", MESSAGE_BYTES, "--inflight", 64, "--count", count)


def _start_ms(server):
    began = time.monotonic()
    server.start_broker()
    return 1000 * (time.monotonic() - began)


def _with_nothing(server):
    server.stop_broker(signal.SIGTERM)
    shutil.rmtree(server.store)
    return _start_ms(server)


def _after_kill(server):
    _produce(server, 10_000)  # what is not in the checkpoint yet
    server.stop_broker(signal.SIGKILL)
    return _start_ms(server)


def _in_turns(start, servers, rounds):
    """The median of each server's starts."""
    runs = {server.name: [] for server in servers}
    for _ in range(rounds):
        for server in servers:
            with alone(server, servers):
                runs[server.name].append(start(server))
    return {name: statistics.median(times) for name, times in runs.items()}


def measure(options):
    gb = 0.2 if options.quick else 1  # in the bodies of the messages
    with started(Apache, Gantry) as servers:
        rows = {"empty": _in_turns(_with_nothing, servers, options.rounds)}
        for server in servers:
            load.create_topic(server, "Fill")
            _produce(server, int(gb * 1e9) // MESSAGE_BYTES)
        rows[f"{gb:g} GB of 1 KB messages, after `kill -9`"] = _in_turns(_after_kill, servers, options.rounds)
    lines = ["## Start-up time", "", "From exec until the NameServer has the broker's route and the broker responds, in ms:", "",
             "| store | Gantry | Apache RocketMQ 5.5.1 | × Apache |", "|---|---:|---:|---:|"]
    for store, ms in rows.items():
        ours, peer = ms[Gantry.name], ms[Apache.name]
        lines.append(f"| {store} | {ours:,.0f} | {peer:,.0f} | {peer / ours:.2f} |")
    return "\n".join(lines)

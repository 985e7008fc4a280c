# SPDX-License-Identifier: Apache-2.0
"""What a message costs the one thread of a broker that decides about the log.

The sockets of clients have threads of their own in this run, as on a machine with more than two CPUs. The log shard's CPU time
per message then says how many messages one broker set can take at most, however many cores there are. CPU time is that of the
thread's own clock, so other processes matter little. It is given beside that of the limit server, which does nothing but frame,
copy and answer.
"""
import statistics
from pathlib import Path

import load
from servers import Gantry, Limit, started

SHARD = "broker"
SENDS = ("produce", "--size", 128, "--inflight", 128)
CASES = {
    "sends of 128 B": SENDS,
    "sends of 128 B in batches of 32": ("produce", "--size", 128, "--inflight", 16, "--batch", 32),
    "pulls": ("consume",),
}


def cpu_ns(pid, thread):
    """Of the thread of that name so far."""
    for task in Path(f"/proc/{pid}/task").iterdir():
        if (task / "comm").read_text(encoding="ascii").strip() == thread:
            return int((task / "schedstat").read_text(encoding="ascii").split()[0])
    raise SystemExit(f"process {pid} has no thread named {thread}")


def _measure(server, pid, thread, arguments, seconds):
    """Nanoseconds of the thread per message."""
    time = ("--seconds", seconds) if arguments[0] == "produce" else ()
    before = cpu_ns(pid, thread)
    report = load.bench(server, *arguments, *time)
    return (cpu_ns(pid, thread) - before) / report["messages"]


def measure(options):
    limits, runs = [], {case: [] for case in CASES}
    for _ in range(options.rounds):
        with started(Limit, lambda work: Gantry(work, "shards=3", separate=False)) as (limit, server):
            limits.append(_measure(limit, limit.process.pid, "limit_server", SENDS, options.seconds))
            for case, arguments in CASES.items():
                runs[case].append(_measure(server, server.restartable.child.pid, SHARD, arguments, options.seconds))
    limit = statistics.median(limits)
    lines = ["## CPU cost of the log's event loop", "",
             "One event loop owns the log. With sockets on other threads, its CPU time per message bounds the throughput of a broker "
             f"set on many cores. The limit server, whose one thread also handles the sockets, needs {limit:.0f} ns per send of 128 B:", "",
             "| case | ns per message | of the limit server's send | maximum messages/s |", "|---|---:|---:|---:|"]
    for case, measured in runs.items():
        ns = statistics.median(measured)
        lines.append(f"| {case} | {ns:.0f} | {100 * ns / limit:.0f} % | {1e3 / ns:.2f} million |")
    return "\n".join(lines)

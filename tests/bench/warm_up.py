# SPDX-License-Identifier: Apache-2.0
"""Loads a JVM until its compilers are done and its result has stopped improving."""

import contextlib
import os
import statistics
import time
from pathlib import Path

WINDOW_SECONDS, WINDOWS_MAX = 5, 120
GAIN_MIN = 1.05  # a window that beats all earlier ones by this much is still improving
COMPILING_MAX = 0.05  # of one CPU, for each JVM
METHOD = (
    f"RocketMQ first runs each kind of load in windows of {WINDOW_SECONDS} s, until two in a row have not beaten the best by "
    f"{100 * (GAIN_MIN - 1):.0f} % and its JIT compilers use less than {100 * COMPILING_MAX:.0f} % of a CPU."
)


def compiler_seconds(pid):
    ticks = 0
    for stat in Path(f"/proc/{pid}/task").glob("*/stat"):
        with contextlib.suppress(OSError):  # the thread has ended
            name, _, fields = stat.read_text().rpartition(")")
            if "CompilerThre" in name:
                ticks += sum(map(int, fields.split()[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK")


def windows(pids, rate):
    """Yields each window's median rate, and the largest share of a CPU that a JVM spent compiling."""
    while True:
        began, before, rates = time.monotonic(), [compiler_seconds(pid) for pid in pids], []
        while (seconds := time.monotonic() - began) < WINDOW_SECONDS:
            rates.append(rate())
        yield statistics.median(rates), max(compiler_seconds(pid) - old for pid, old in zip(pids, before, strict=True)) / seconds


def wait_for_plateau(what, measured):
    """Returns the rates so far. Without a plateau, it ends the run, which then publishes nothing."""
    rates = []
    for rate, compiling in measured:
        rates.append(rate)
        if len(rates) > 2 and max(rates[-2:]) < GAIN_MIN * max(rates[:-2]) and compiling < COMPILING_MAX:
            return rates
        if len(rates) == WINDOWS_MAX:
            break
    raise SystemExit(f"bench: {what} did not warm up, so nothing is published; its rates were {rates}")


def warm_up(options, what, pids, rate):
    """`rate()` runs the case once, and returns a figure of which more is better."""
    if not options.quick:
        rates = wait_for_plateau(what, windows(pids, rate))
        print(f"  warm-up of {what}: {' '.join(f'{one:.6g}' for one in rates)}", flush=True)

# SPDX-License-Identifier: Apache-2.0
"""Gives each measurement the whole machine, and shares one warm JVM among the parts of a run."""

import contextlib
import os
import signal
import time
from pathlib import Path

import load
from servers import Apache, pids, resident_mb, started

SAMPLE_SECONDS, WAIT_SECONDS_MAX = 0.2, 5
IDLE_MIN = 0.85  # of all CPUs


def idle_share():
    def ticks():
        counts = [int(word) for word in Path("/proc/stat").read_text().split()[1:9]]
        return counts[3], sum(counts)

    idle_before, all_before = ticks()
    time.sleep(SAMPLE_SECONDS)
    idle, everything = ticks()
    return (idle - idle_before) / max(everything - all_before, 1)


class Turns(contextlib.ExitStack):
    """A JVM runs only in its own turn: it compiles, indexes and collects long after its load has ended."""

    def __init__(self, waits):
        super().__init__()
        self.waits = waits
        self.jvms = {}
        self.taken = self.disturbed = 0

    def apache(self, *settings):
        """Starts at the first call with these settings, and lives until the run ends."""
        if settings not in self.jvms:
            (server,) = self.enter_context(started(lambda work: Apache(work, *settings)))
            server.idle_mb = resident_mb(server)
            self.jvms[settings] = server
        self.give(self.jvms[settings])
        return self.jvms[settings]

    def give(self, server):
        """Pauses all JVMs but this server."""
        for jvm in self.jvms.values():
            for pid in pids(jvm):
                os.kill(pid, signal.SIGCONT if jvm is server else signal.SIGSTOP)

    def begin(self, server):
        """Also waits for the work that earlier turns have left."""
        self.give(server)
        os.sync()
        self.taken += 1
        deadline = time.monotonic() + (WAIT_SECONDS_MAX if self.waits else 0)
        while idle_share() < IDLE_MIN:
            if time.monotonic() > deadline:
                self.disturbed += 1
                if self.waits:
                    print("  ! the machine is busy", flush=True)
                return

    def create_topics(self, server, topics):
        self.give(server)
        for topic in topics:
            load.create_topic(server, topic)

    def describe(self):
        return f"{self.taken - self.disturbed} of {self.taken} runs began on an idle machine"

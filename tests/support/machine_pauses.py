# SPDX-License-Identifier: Apache-2.0
"""When a processor or the disk of this machine stood still: a gap that clients see then is not the broker's. The host of a
virtual machine stops it for up to 100 ms when it has used its share. Containers that come and go keep the disk busy, and
with SYNC_FLUSH, all members wait for that one disk."""
import os
import select
import subprocess
import sys
import tempfile
import threading
import time

LOOK_EVERY_SECONDS = 0.002
SYNC_EVERY_SECONDS = 0.01
WORTH_TELLING_SECONDS = 0.01


def watch_processor(processor):
    """Comes before everything else on its processor, so it is late only if that stands still. Ends with its parent."""
    os.sched_setaffinity(0, {processor})
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    last = time.monotonic()
    while not select.select([sys.stdin], [], [], LOOK_EVERY_SECONDS)[0]:
        now = time.monotonic()
        if now - last > WORTH_TELLING_SECONDS:
            print(1000 * last, 1000 * now, flush=True)
        last = now


def watch_disk():
    """Overwrites one block, which is the least that a sync can ask of a disk."""
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    with tempfile.TemporaryFile(dir="/var/tmp") as file:
        while not select.select([sys.stdin], [], [], SYNC_EVERY_SECONDS)[0]:
            began = time.monotonic()
            os.pwrite(file.fileno(), b"x", 0)
            os.fdatasync(file.fileno())
            if (now := time.monotonic()) - began > WORTH_TELLING_SECONDS:
                print(1000 * began, 1000 * now, flush=True)


class MachinePauses:
    """Of these parts, from start() on. None are seen by a user who may not ask for a real-time priority."""

    def __init__(self, parts):
        self.parts = parts
        self.pauses, self.watchers = [], None  # pauses: (begin, end) in ms of time.monotonic()
        self.starting = threading.Lock()

    def start(self):
        with self.starting:
            if self.watchers is None:
                self.watchers = [subprocess.Popen([sys.executable, __file__, str(part)], stdin=subprocess.PIPE,
                                                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
                                 for part in self.parts]
                for watcher in self.watchers:
                    threading.Thread(target=self._read, args=(watcher.stdout,), daemon=True).start()

    def _read(self, lines):
        for line in lines:
            begin, end = line.split()
            self.pauses.append((float(begin), float(end)))


processors, disk = MachinePauses(os.sched_getaffinity(0)), MachinePauses(["disk"])


def covered_ms(pauses, begin_ms, end_ms):
    """How much of that time lies in at least one of the pauses."""
    total = 0
    for begin, end in sorted(pauses):
        begin, end = max(begin, begin_ms), min(end, end_ms)
        if end > begin:
            total, begin_ms = total + end - begin, end
    return round(total)


if __name__ == "__main__":
    watch_disk() if sys.argv[1] == "disk" else watch_processor(int(sys.argv[1]))

# SPDX-License-Identifier: Apache-2.0
"""What a client program says of its messages: MS ACK queue offset body, MS GOT body, MS REFUSED reason. MS are
milliseconds of the client's own clock, as its lines may be late. MS PAUSED milliseconds says that the client itself
has just stood still for so long."""
import datetime
import re
import time

from acknowledged import Acknowledged
from machine_pauses import covered_ms, disk, processors

LINE = re.compile(r"(\d+) (ACK|GOT|REFUSED|PAUSED) (.*)")


class Moments:
    def __init__(self):
        self.said_ms, self.came = [], []  # `came`: time.monotonic() here

    def add(self, said_ms):
        self.said_ms.append(int(said_ms))
        self.came.append(time.monotonic())

    def __len__(self):
        return len(self.came)

    def silences(self, since):
        """(begin, end) in ms of the client's clock, of those that ended after `since`, by time.monotonic() here."""
        count = len(self)
        return [(a, b) for a, b, came in zip(self.said_ms[:count], self.said_ms[1:count], self.came[1:count]) if came > since]


class ClientLines:
    """Filled by one thread, read by another. `here`: client and brokers run on this machine, and have its clock."""

    def __init__(self, here=False):
        self.here = here
        if here:
            processors.start()
        self.acked = Acknowledged()
        self.sent, self.received = Moments(), Moments()
        self.got, self.refusals, self.pauses = set(), [], []

    def read(self, stream):
        """To its end. Other lines are those of a JVM."""
        for said_ms, word, rest in (line.groups() for line in map(LINE.match, stream) if line):
            if word == "ACK":
                queue, offset, body = rest.split(" ", 2)
                self.acked[(int(queue), int(offset))] = body
                self.sent.add(said_ms)
            elif word == "GOT":
                self.got.add(rest)
                self.received.add(said_ms)
            elif word == "PAUSED":
                self.pauses.append((int(said_ms) - int(rest), int(said_ms)))
            else:
                self.refusals.append(rest)

    def more(self, count, consumes=True):
        """A condition: from now on that many messages were acknowledged, and one more has come."""
        goal, got = len(self.sent) + count, len(self.received)
        return lambda: len(self.sent) >= goal and (not consumes or len(self.received) > got)

    def gap_text(self, since):
        """The longest silences. If the machine or the client stood still, also the longest that are left without that. `here`:
        also when they began, as the logs of brokers say it."""
        pauses = {"processors": processors.pauses, "disk": disk.pauses, "client": self.pauses}
        return ", ".join(f"{what} {_longest_ms(moments.silences(since), pauses, self.here)}" for what, moments in
                         (("sending", self.sent), ("receiving", self.received)) if moments.silences(since))


def _longest_ms(silences, pauses, here):
    longest, began = max((end - begin, begin) for begin, end in silences)
    every_pause, without_pauses = sum(pauses.values(), []), 0
    for begin, end in silences:
        if end - begin > without_pauses:
            without_pauses = max(without_pauses, end - begin - covered_ms(every_pause, begin, end))
    causes = ", ".join(f"{name} {ms}" for name, own in pauses.items() if (ms := covered_ms(own, began, began + longest)))
    at = datetime.datetime.fromtimestamp(time.time() - time.monotonic() + began / 1000, datetime.timezone.utc)
    return (f"{longest} ms" + (f" at {at:%H:%M:%S}.{at.microsecond // 1000:03}" if here else "") +
            (f" (pauses: {causes}; at most {without_pauses} without pauses)" if without_pauses < longest else ""))

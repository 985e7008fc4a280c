# SPDX-License-Identifier: Apache-2.0
"""Sends a stream of harness/ledger.py to the first broker set of its topic, at the pace that standard input sets.

usage: paced.py NAMESERVER STREAM QUEUES KEYS
A message has one of KEYS message groups; with 0, it has none, and the queues take turns.
The line `rate N` sets the messages per second, and `send N` adds N messages at once. The program ends when its input does.
"""

import itertools
import sys
import threading
import time

from recorder import Sender


class Pace:
    def __init__(self):
        self.lock, self.rate, self.base, self.since = threading.Lock(), 0.0, 0.0, time.monotonic()

    def due(self):
        """How many messages should have been sent by now."""
        with self.lock:
            return self.base + self.rate * (time.monotonic() - self.since)

    def obey(self, word, number):
        with self.lock:
            now = time.monotonic()
            self.base += self.rate * (now - self.since) + (number if word == "send" else 0)
            self.rate, self.since = number if word == "rate" else self.rate, now


def produce(pace, namesrv, stream, queues, keys):
    sender = Sender(namesrv, stream)
    for number in itertools.count():
        while pace.due() < number + 1:
            time.sleep(0.02)
        body, key = f"{stream}-{number}", number % (keys or queues)
        while not (said := sender.send(key % queues, body, f"key{key}" if keys else None)).startswith("ACK"):
            print("@@FAILED", body, said)
            time.sleep(1)
        print("@@SENT", body)


if __name__ == "__main__":
    pace = Pace()
    threading.Thread(target=produce, args=(pace, *sys.argv[1:3], *map(int, sys.argv[3:])), daemon=True).start()
    for word, number in map(str.split, sys.stdin):
        pace.obey(word, float(number))

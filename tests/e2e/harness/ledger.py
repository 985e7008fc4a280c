# SPDX-License-Identifier: Apache-2.0
"""Official clients that send and consume numbered messages all the time, and the record of what became of each.

A client has one or more streams. A stream's bodies are STREAM-0, STREAM-1 and so on, and each is repeated until it is
acknowledged. The client prints `@@SENT BODY`, `@@FAILED BODY REASON` and `@@GOT BODY [POD]`, and ends when its input does.
"""

import collections
import re
import subprocess
import tempfile
import threading

from harness import client_image
from harness.load import until
from harness.shell import environment
from suite import expect

KEYS = 7  # a message's key is its number modulo this
LINE = re.compile(r"@@(SENT|FAILED|GOT) ([a-z]+)-(\d+) ?(.*)")
JAVA = ("java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Duser.home=/tmp")


def java_client(name, address, program="Client"):
    return [*JAVA, "-cp", f"/clients/ledger/{name}/classes:/clients/ledger/{name}/jars/*", f"ledger.{program}", address]


class Stream:
    def __init__(self):
        self.sent, self.failures = 0, []  # the numbers below `sent` are acknowledged
        self.got, self.duplicates = {}, 0  # `got` maps the numbers, in the order of first delivery, to the pod

    def note(self, event, number, detail):
        if event == "SENT":
            self.sent = number + 1
        elif event == "FAILED":
            self.failures.append(detail)
        elif number in self.got:
            self.duplicates += 1
        else:
            self.got[number] = detail

    def missing(self, below):
        return [number for number in range(below) if number not in self.got]

    def overtaken(self):
        """The messages that were first delivered after a later one with their key."""
        newest, late = collections.defaultdict(int), []
        for number in self.got.copy():
            if number < newest[number % KEYS]:
                late.append(number)
            newest[number % KEYS] = max(number, newest[number % KEYS])
        return late


class Ledger:
    def __init__(self, streams, ordered):
        self.streams, self.ordered, self.clients = {name: Stream() for name in streams}, ordered, []

    def start(self, namespace, command):
        """Runs a client in the pod of the clients."""
        errors = tempfile.TemporaryFile("w+")  # noqa: SIM115
        in_pod = ["kubectl", "--namespace", namespace, "exec", "--stdin", client_image.POD, "--"]
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": errors}
        process = subprocess.Popen([*in_pod, *command], text=True, env=environment(), **pipes)
        self.clients.append((process, errors))
        threading.Thread(target=self.read, args=(process.stdout,), daemon=True).start()
        return process

    def read(self, lines):
        for line in filter(None, map(LINE.search, lines)):
            self.streams[line[2]].note(line[1], int(line[3]), line[4])

    def ended(self):
        """What the clients that have ended said last."""
        return [errors.seek(0) or errors.read()[-1500:] for process, errors in self.clients if process.poll() is not None]

    def end(self):
        for process, _ in self.clients:
            process.kill()
            process.wait()

    def sent(self):
        return {name: stream.sent for name, stream in self.streams.items()}

    def failures(self):
        return {name: len(stream.failures) for name, stream in self.streams.items()}

    def await_sends(self, seconds=300):
        """Until each stream has had some more messages acknowledged."""
        before = self.sent()

        def stuck():
            return {name: each.failures[-1:] for name, each in self.streams.items() if each.sent < before[name] + 2 * KEYS}

        until("more sends of every stream", lambda: not stuck(), seconds, lambda: (stuck(), self.ended()), self.ended, 1)

    def audit(self, seconds=300):
        """Every stream goes on, all that is acknowledged by then arrives, and no key is out of order."""
        self.await_sends(seconds)
        return self.await_deliveries(seconds)

    def await_deliveries(self, seconds=300):
        sent = self.sent()

        def missing():
            return {name: (len(lost), lost[:5]) for name, each in self.streams.items() if (lost := each.missing(sent[name]))}

        until("every acknowledged message", lambda: not missing(), seconds, missing, self.ended, 1)
        late = {name: numbers[:5] for name in self.ordered if (numbers := self.streams[name].overtaken())}
        expect(not late, f"out of order: {late}")
        return sent

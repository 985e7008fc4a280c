# SPDX-License-Identifier: Apache-2.0
"""The official Java client with its default settings, sending and consuming all the time."""
import subprocess
import threading

from client_lines import ClientLines
from driver import install
from harness.broker import READY_SECONDS
from harness.runner import Skip

DRAIN_SECONDS = 60  # the program waits so long for what was acknowledged to come


def class_path(folders=("common", "v5")):
    """Fetches and compiles what is missing: call it before the test has a network of its own."""
    try:
        return install.java_classes("java5", folders)
    except (install.InstallError, OSError) as error:
        raise Skip(f"no Java client: {str(error).splitlines()[0]}") from error


class JavaClient:
    """A recorder like the others (see witness.py): what was acknowledged has to be there."""

    def __init__(self, context, group, classes, namesrv, topic, inside=()):
        self.lines = ClientLines(here=True)
        self.group = group
        self.log = context.work / "java-client.log"
        self.home = context.work / "java-home"
        self.home.mkdir()
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                [*inside, "java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Duser.home={self.home}",
                 "-cp", classes, "gantry.interop.SteadyClient", namesrv.address, topic],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        context.processes.append(self.process)
        self.thread = threading.Thread(target=self.lines.read, args=(self.process.stdout,), daemon=True)

    @property
    def acked(self):
        return self.lines.acked.encoded()

    def __enter__(self):
        self.thread.start()
        self.wait_for_more(20)
        return self

    def __exit__(self, kind, *_):
        self.process.stdin.close()
        self.process.wait(DRAIN_SECONDS + READY_SECONDS)
        self.thread.join(READY_SECONDS)
        if kind is None:
            assert self.process.returncode == 0, f"the Java client ended with {self.process.returncode}, see {self.log}"

    def wait_for_more(self, count, seconds=60):
        try:
            self.group.until(f"{count} more messages of the Java client", self.lines.more(count), seconds)
        except AssertionError:
            print(f"--- the Java client (exit status: {self.process.poll()})")
            for log in (self.log, *self.home.rglob("rocketmq_client.log")):
                print(log.read_text(errors="replace")[-4000:], flush=True)
            raise

# SPDX-License-Identifier: Apache-2.0
"""Official Java producers and consumers that cause incidents; see IncidentClient.java."""
import subprocess
import threading

from harness.java_client import class_path
from harness.wait import until


class IncidentClient:
    def __init__(self, context, namesrv):
        self.log, self.lines = context.work / "incident-client.log", []
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                ["java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                 f"-Duser.home={context.work}", f"-Drocketmq.namesrv.addr={namesrv}",
                 "-cp", class_path(["incidents"]), "IncidentClient"],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        context.processes.append(self.process)
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self.process.stdout:
            self.lines.append(line.strip())

    def run(self, command):
        def is_done():
            assert self.process.poll() is None, self.log.read_text()[-4000:]
            return self.lines.count("done") > before

        before = self.lines.count("done")
        print(command, file=self.process.stdin, flush=True)
        until(command, is_done, 120)

    def received(self, consumer):
        """The keys of the messages that its listener was given."""
        return {line.split()[-1] for line in self.lines if line.startswith(f"got {consumer} ")}

# SPDX-License-Identifier: Apache-2.0
"""The shell of somebody who follows the documentation."""
import os
import subprocess

from harness.broker import BINARIES
from harness.runner import Skip
from harness.wait import until


class Terminal:
    def __init__(self, context, **variables):
        self.context = context
        self.inside = []  # the command that enters its namespaces
        self.variables = {"PATH": f"{BINARIES}:{os.environ['PATH']}", "HOME": str(context.work), **variables}

    def isolate(self, *host_names):
        """From now on, all usual ports are free, and these names lead to loopback."""
        hosts = self.context.work / "hosts"
        hosts.write_text(f"127.0.0.1 localhost {os.uname().nodename} {' '.join(host_names)}\n")
        script = f"ip link set lo up && mount --bind {hosts} /etc/hosts && echo ready && exec sleep infinity"
        holder = subprocess.Popen(["unshare", "--net", "--mount", "sh", "-c", script], stdout=subprocess.PIPE)
        self.context.processes.append(holder)
        if not holder.stdout.readline():
            raise Skip("it needs network and mount namespaces")
        self.inside = ["nsenter", f"--target={holder.pid}", "--net", "--mount", f"--wd={self.context.work}"]
        return self

    def start(self, command, ready, seconds=60):
        """Returns the process when it has said `ready`. Its attribute `log` is the file with its output."""
        log = self.context.work / f"terminal-{len(self.context.processes)}.out"
        with open(log, "w") as out:
            process = subprocess.Popen([*self.inside, "bash", "-c", f"exec {command}"], stdout=out, stderr=out, **self._options())
        process.log = log
        self.context.processes.append(process)
        until(f"{command} to say '{ready}'", lambda: ready in log.read_text() or process.poll() is not None, seconds)
        assert process.poll() is None, log.read_text()
        return process

    def attempt(self, commands, shell="bash"):
        """The finished shell. It ends at the first command that fails."""
        return subprocess.run([*self.inside, shell, "-ec", commands], capture_output=True, timeout=120, **self._options())

    def run(self, commands, status=0, shell="bash"):
        """What the commands print, on both streams."""
        done = self.attempt(commands, shell)
        assert done.returncode == status, done
        return done.stdout + done.stderr

    def _options(self):
        return {"cwd": self.context.work, "env": self.variables, "stdin": subprocess.DEVNULL, "text": True}

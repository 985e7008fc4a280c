# SPDX-License-Identifier: Apache-2.0
"""The official clients with their default settings."""

import subprocess
import threading

from client_lines import ClientLines
from driver import install
from harness.runner import Skip
from harness.wait import until
from rpc.agent import Agent

LANGUAGES = ("java5", "java4", "go")
RETRY_SOON = {"type": "CUSTOMIZED", "customizedRetryPolicy": {"next": [1000]}}
TOPICS = {"Plain": "NORMAL", "Timed": "DELAY", "Halves": "TRANSACTION"}


def command_of(language, home):
    if language == "go":
        return [install.go_program("steady")]
    classes = install.java_classes(language, ["common", f"v{language[-1]}"])
    options = ("-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Duser.home={home}")
    return ["java", *options, "-cp", classes, "gantry.interop.SteadyClient"]


def grpc_client(context, language, endpoint):
    try:
        agent = Agent(language, endpoint, None, context.work / "home")
    except install.NoToolchain as missing:
        raise Skip(str(missing)) from None
    context.processes.append(agent.child)
    return agent


class SteadyClient:
    """A synchronous producer and a push consumer over remoting."""

    def __init__(self, context, language, namesrv, topic):
        self.lines = ClientLines()
        command = [*command_of(language, context.work / language), namesrv, topic]
        with (context.work / f"{language}.log").open("a") as log:
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": log}
            self.process = subprocess.Popen(command, text=True, cwd=context.work, **pipes)
        context.processes.append(self.process)
        self.reader = threading.Thread(target=self.lines.read, args=(self.process.stdout,), daemon=True)
        self.reader.start()

    def wait_for(self, count):
        goal = len(self.lines.sent) + count
        until(f"{count} more acknowledged messages", lambda: len(self.lines.sent) >= goal, 120)

    def finish(self):
        """It stops sending, and consumes what was acknowledged."""
        self.process.stdin.close()
        assert self.process.wait(120) == 0
        self.reader.join()
        return self.lines

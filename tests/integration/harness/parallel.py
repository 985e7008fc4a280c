# SPDX-License-Identifier: Apache-2.0
"""Runs each test in a forked process, several at a time.

A process per test keeps namespaces, resource limits and the interpreter lock apart. The output of a test is printed in
one piece when the test ends.
"""
import json
import os
import sys
import tempfile
import time
import traceback
from dataclasses import dataclass


@dataclass
class Result:
    name: str
    status: str
    reason: str
    seconds: float
    cpu_seconds: float
    output: str


class Child:
    def __init__(self, name, run, capture):
        self.name = name
        self.began = time.monotonic()
        # Appending, because the test's own children share the descriptor.
        self.output = tempfile.TemporaryFile("a+", errors="replace")
        self.verdict = tempfile.TemporaryFile("w+")
        sys.stdout.flush()
        self.pid = os.fork()
        if self.pid == 0:
            self._run(run, capture)

    def _run(self, run, capture):
        try:
            if capture:
                os.dup2(self.output.fileno(), 1)
                os.dup2(self.output.fileno(), 2)
            json.dump(run(self.name), self.verdict)
            self.verdict.flush()
        except BaseException:
            traceback.print_exc()
        finally:
            sys.stdout.flush()
            os._exit(0)

    def result(self, wait_status, usage):
        with self.output, self.verdict:
            self.output.seek(0)
            self.verdict.seek(0)
            verdict = self.verdict.read()
            status, reason = json.loads(verdict) if verdict else (
                "FAIL", f"the test process ended without a result (exit {os.waitstatus_to_exitcode(wait_status)})")
            return Result(self.name, status, reason, time.monotonic() - self.began, usage.ru_utime + usage.ru_stime,
                          self.output.read())


def results(names, run, jobs, weight):
    """Yields a Result as each test ends. `run(name)` returns its status and the reason for it.

    Tests start in the order of `names`, as long as the weights of the running tests add up to at most `jobs`. Tests
    that are heavier than `jobs` run alone, after all others.
    """
    pending, running = sorted(names, key=lambda name: weight(name) > jobs), {}
    capture = jobs > 1 and len(pending) > 1
    try:
        while pending or running:
            while pending and (not running or sum(weight(c.name) for c in running.values()) + weight(pending[0]) <= jobs):
                child = Child(pending.pop(0), run, capture)
                running[child.pid] = child
            pid, wait_status, usage = os.wait4(-1, 0)
            yield running.pop(pid).result(wait_status, usage)
    finally:
        for pid in running:  # Ctrl-C has reached them too: they stop their servers
            os.waitpid(pid, 0)

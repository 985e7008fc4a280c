# SPDX-License-Identifier: Apache-2.0
"""Costs that grow with the number of topics and groups."""

import json
import resource
import signal
import subprocess
import time
import urllib.request

import markdown
from driver import target
from servers import cpu_seconds, gantries, started
from wire import remoting
from wire.framework import send_ext

QUEUES = 8
WINDOW = 200
TOOLS = {"`gantry doctor`": ("doctor",), "`gantry top --once`": ("top", "--once")}


def _call_all(connection, requests):
    for first in range(0, len(requests), WINDOW):
        window = requests[first : first + WINDOW]
        connection.send_bytes(b"".join(remoting.encode_json(*request) for request in window))
        for _ in window:
            if (answer := connection.read_frame()).code != 0:
                raise SystemExit(f"a request was refused: {answer}")


def fill(server, topics, groups):
    """Each queue has two messages. Each group has consumed the first ones of one topic."""
    configs = [{"topicName": f"t{n}", "readQueueNums": QUEUES, "writeQueueNums": QUEUES, "perm": 6} for n in range(topics)]
    lists = [json.dumps({"topicConfigList": configs[n : n + 500]}).encode() for n in range(0, topics, 500)]
    queues = [(f"t{n}", queue) for n in range(topics) for queue in range(QUEUES)]
    commits = [
        {"consumerGroup": f"g{topic}", "topic": topic, "queueId": str(queue), "commitOffset": "1"}
        for topic, queue in queues[: groups * QUEUES]
    ]
    with remoting.Connection(server.broker, 120) as connection:
        _call_all(connection, [(18, {}, body) for body in lists])
        _call_all(connection, [(200, {}, json.dumps({"groupName": f"gt{n}"}).encode()) for n in range(groups)])
        _call_all(connection, [(310, send_ext(*queue), bytes(128)) for queue in queues * 2])
        _call_all(connection, [(15, fields, b"") for fields in commits])


def _program(server):
    return server.programs / "gantry" if hasattr(server, "programs") else target.program("gantry")


def _tool_seconds(server, arguments):
    def spent():
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        return children.ru_utime + children.ru_stime + cpu_seconds(server.restartable.child.pid)

    program = _program(server)
    before = spent()
    done = subprocess.run([program, "--namesrv", server.namesrv, "--json", *arguments], capture_output=True, check=False)
    if not done.stdout:
        raise SystemExit(f"gantry {arguments[0]} failed: {done.stderr.decode()}")
    return spent() - before


def _overview_seconds(server):
    command = [_program(server), "--namesrv", server.namesrv, "--json", "console", "--port", "0"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as console:
        try:
            address = json.loads(console.stdout.readline())["console"].partition("#")[0]
            pids = (console.pid, server.restartable.child.pid)
            before = sum(map(cpu_seconds, pids))
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{address}api/top") as response:
                response.read()
            return sum(map(cpu_seconds, pids)) - before
        finally:
            console.terminate()


def measure(options):
    topics = 500 if options.quick else 10_000
    columns = {}
    for make in gantries(options):
        with started(make) as (server,):
            fill(server, topics, topics // 10)
            server.restart(signal.SIGTERM)
            start = cpu_seconds(server.restartable.child.pid)
            time.sleep(1)  # the registration ends
            tools = [_tool_seconds(server, arguments) for arguments in TOOLS.values()]
            columns[server.name] = [start, *tools, _overview_seconds(server)]
    cases = ("start after a clean stop", *TOOLS, "a refresh of the console's overview")
    rows = [[case, *(f"{column[index]:.2f}" for column in columns.values())] for index, case in enumerate(cases)]
    text = (
        f"CPU seconds of the broker and the tool together, with {topics:,} topics of {QUEUES} queues "
        f"and {topics // 10:,} groups. Every queue has messages, and every group lags."
    )
    return "\n\n".join(("## Many topics", text, markdown.table(["case", *columns], rows)))

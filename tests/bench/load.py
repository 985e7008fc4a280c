# SPDX-License-Identifier: Apache-2.0
"""The load of every measurement is the project's own client, `gantry bench`, which speaks to Apache RocketMQ as well."""
import json
import os
import subprocess

from driver import target

ANSWER_MS = 30_000  # a JVM that has just started may take long, which the figures show


def _command(server, arguments):
    return [str(word) for word in (target.program("gantry"), "--namesrv", server.namesrv, "--timeout", ANSWER_MS, "--json", *arguments)]


def _environment(server, arguments):
    """A server with access control has a `user`, and a `load_user` for benchmarks."""
    user = getattr(server, "load_user" if arguments[0] == "bench" else "user", None)
    return {**os.environ, **({"GANTRY_USER": user[0], "GANTRY_PASSWORD": user[1]} if user else {})}


def gantry(server, *arguments, may_refuse=False, variables=None):
    """What this command prints as JSON. A request that fails ends the run, unless the server may refuse some."""
    command = _command(server, arguments)
    done = subprocess.run(command, capture_output=True, text=True, env={**_environment(server, arguments), **(variables or {})})
    if done.returncode != 0 and not (may_refuse and done.stdout):
        raise SystemExit(f"{' '.join(command)} ended with {done.returncode}: {done.stderr.strip()}")
    return json.loads(done.stdout or "null")


def bench_while(server, watch, *arguments):
    """Calls `watch` one second after the load's warm-up. Returns the load's report and what `watch` has returned."""
    arguments = ("bench", *arguments, "--progress")
    command = _command(server, arguments)
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=_environment(server, arguments)) as load:
        first = load.stderr.readline()
        found = watch()
        report, rest = load.communicate()
    if load.returncode != 0:
        raise SystemExit(f"{' '.join(command)} ended with {load.returncode}: {(first + rest).strip()}")
    return json.loads(report), found


def bench(server, *arguments, may_refuse=False, variables=None):
    return gantry(server, "bench", *arguments, may_refuse=may_refuse, variables=variables)


def create_topic(server, name, queues=8):
    gantry(server, "topic", "create", name, "--queues", queues)

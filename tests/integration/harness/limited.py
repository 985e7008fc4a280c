# SPDX-License-Identifier: Apache-2.0
"""A process with little of everything, and innocent clients beside whoever attacks it."""
import math
import multiprocessing
import shutil
import subprocess
import time

from harness.broker import free_port, pull, pull_ext, send_ext
from harness.runner import Skip
from wire import remoting

MEMORY, FILES, THREADS = 512 << 20, 1024, 64
FIRST_USER = 100_000
PAUSE_SECONDS = 0.005  # between two rounds of an innocent client


def little(context, memory=MEMORY):
    """A command prefix for a process that takes `memory` for the limit of its cgroup, and has FILES and THREADS."""
    missing = [tool for tool in ("prlimit", "setpriv", "unshare") if shutil.which(tool) is None]
    if missing:
        raise Skip(f"{missing[0]} is not installed")
    says_so = f"mount -t tmpfs limits /sys/fs/cgroup && echo {memory} > /sys/fs/cgroup/memory.max && exec \"$@\""
    # Root has as many threads as it likes, and others share the limit: each process is a user of its own.
    prefix = ["unshare", "--mount", "sh", "-c", says_so, "sh", "prlimit", f"--nofile={FILES}:{FILES}",
              f"--nproc={THREADS}:{THREADS}", "setpriv", f"--reuid={FIRST_USER + free_port()}", "--clear-groups"]
    if subprocess.run([*prefix, "true"], capture_output=True).returncode != 0:
        raise Skip("needs root, to mount its own cgroup file system and to change the user")
    context.work.chmod(0o777)  # the process makes its store there
    return prefix


class Little:
    """Where the members of a group run: on loopback, each with little of everything."""

    def __init__(self, context):
        self.context = context

    def add(self):
        return "127.0.0.1", little(self.context)


def peak_bytes(server):
    with open(f"/proc/{server.process.pid}/status", encoding="ascii") as f:
        return next(int(line.split()[1]) for line in f if line.startswith("VmHWM")) << 10


def assert_within_memory(server):
    assert server.process.poll() is None, f"the process has ended with {server.process.poll()}"
    assert peak_bytes(server) < MEMORY, f"{peak_bytes(server) >> 20} MiB at its peak, {MEMORY >> 20} are allowed"


class Innocent:
    """Does the same again and again while the block runs, in a process of its own, and must succeed each time. `connect`
    returns what it does, a function of the number of the round. Prints how long that took; no time fails a test."""

    def __init__(self, connect):
        here = multiprocessing.get_context("fork")
        self.pipe, other = here.Pipe()
        self.process = here.Process(target=self._run, args=(connect, other), daemon=True)

    @staticmethod
    def _run(connect, pipe):
        times = []
        try:
            do = connect()
            while not times or not pipe.poll(PAUSE_SECONDS):
                began = time.monotonic()
                do(len(times))
                times.append(time.monotonic() - began)
                if len(times) == 1:
                    pipe.send("goes on")
            pipe.send(times)
        except Exception as error:  # noqa: BLE001 - the test tells it
            pipe.send(f"round {len(times)} of the innocent client: {type(error).__name__}: {error}")

    def __enter__(self):
        self.process.start()
        self._hear("goes on")
        return self

    def _hear(self, expected=None):
        heard = self.pipe.recv()
        assert heard == expected or isinstance(heard, list), heard
        return heard

    def __exit__(self, kind, *_):
        try:
            self.pipe.send("stop")
            times = sorted(self._hear())
            p99 = times[math.ceil(len(times) * 0.99) - 1]
            print(f"    beside it: {len(times)} rounds, p99 {1000 * p99:.1f} ms, at most {1000 * times[-1]:.1f} ms", flush=True)
        finally:
            self.process.join()


def produce_and_consume(broker, topic="Innocent"):
    """For Innocent: a round is a message from its producer to a consumer that waits for it."""
    broker.create_topic(topic, 1)

    def connect():
        producer, consumer = broker.connect(), broker.connect()

        def do(number):
            body = f"message {number}".encode()
            waiting = consumer.request(11, pull_ext(topic, 0, number, suspend=15000))
            sent = producer.call(310, send_ext(topic, 0), body)
            assert sent.code == 0, sent
            found = consumer.answer_to(waiting)
            if found.code == 19:  # it could not wait there
                found = pull(consumer, topic, 0, number)
            assert found.code == 0, found
            assert [record["body"] for record in remoting.decode_records(found.body)] == [body]
        return do
    return connect


def ask_for_route(namesrv, topic):
    """For Innocent: a round is a request for the route of a topic that exists."""
    def connect():
        connection = remoting.Connection(namesrv.address, 20)

        def do(_):
            answer = connection.call(105, {"topic": topic})
            assert answer.code == 0, answer
        return do
    return connect

# SPDX-License-Identifier: Apache-2.0
"""How long a producer that sends little waits for its answers beside clients that take all they can get."""
import contextlib
import os
import resource
import socket
import ssl
import statistics
import subprocess
import time

import load
from authority import Authority, served
from busy_clients import CONNECTIONS, BusyClients
from driver import target
from quiet import quiet_p99
from servers import Gantry, started
from wire import remoting

MESSAGE_BYTES = 4096


@contextlib.contextmanager
def _old_data(server):
    for path in server.store.rglob("commitlog/0*"):
        with open(path, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    # The consumer belongs on another machine, so it must not take the processor from the producer.
    command = ["chrt", "--idle", "0", target.program("gantry"), "--namesrv", server.namesrv, "bench", "consume", "Old"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as reader:
        yield
        if reader.poll() is not None:
            print("the consumer of old data has ended before the measurement did")
        reader.kill()


def _pull(number):
    return 11, {"consumerGroup": "deaf", "topic": "Old", "queueId": "0", "maxMsgNums": "32", "sysFlag": "4", "commitOffset": "0",
                "suspendTimeoutMillis": "0", "subscription": "*", "subVersion": "0", "expressionType": "TAG", "queueOffset": str(32 * number)}


def _pop(_):
    """The messages come back soon, so the group never reaches its limit."""
    return 200050, {"consumerGroup": "deaf-pop", "topic": "Old", "queueId": "0", "maxMsgNums": "32", "invisibleTime": "200",
                    "pollTime": "30000", "bornTime": str(int(time.time() * 1000)), "initMode": "0"}


def _deaf(server, request):
    """New ones keep coming, because the broker works for them only when they ask."""
    requests = b"".join(remoting.encode_json(*request(n), b"", opaque=n) for n in range(100))
    with contextlib.ExitStack() as clients:
        while True:
            clients.enter_context(remoting.Connection(server.broker)).send_bytes(requests)
            yield 4


def _handshakes(server):
    """They all send the same first message, which costs the client nothing and the broker its key exchange and signature."""
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    outgoing = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname="bench").do_handshake()
    hello = outgoing.read()
    while True:
        yield 0.5
        with contextlib.ExitStack() as stack:
            clients = [stack.enter_context(socket.create_connection(("127.0.0.1", server.broker_port), 30)) for _ in range(CONNECTIONS)]
            for client in clients:
                client.sendall(hello)
            if not all(client.recv(1) == hello[:1] for client in clients):
                raise RuntimeError("a handshake was refused")


BESIDE = {
    "none": contextlib.nullcontext,
    "a group reading cold data from disk": _old_data,
    "four new consumers per second, each requesting 13 MB and reading nothing": lambda server: BusyClients(_deaf(server, _pull)),
    "the same with POP": lambda server: BusyClients(_deaf(server, _pop)),
    "2,000 TLS handshakes at once, every two seconds": lambda server: BusyClients(_handshakes(server)),
}


def _broker(work):
    return Gantry(work, "shards=3", *served(Authority(work / "authority.pem").issue(work / "server.pem", "bench")))


def measure(options):
    runs = {beside: ([], []) for beside in BESIDE}
    with started(_broker, _broker) as servers:
        busy, _ = servers
        for server in servers:
            load.create_topic(server, "Quiet")
        load.create_topic(busy, "Old")
        load.bench(busy, "produce", "Old", "--size", MESSAGE_BYTES, "--count", int(options.stored_gb * 1e9 / MESSAGE_BYTES), may_refuse=True)
        os.sync()
        for _ in range(options.rounds):
            for beside, clients in BESIDE.items():
                for server, p99s in zip(servers, runs[beside]):
                    with clients(busy):
                        p99s.append(quiet_p99(server, options.seconds))
    medians = {beside: [statistics.median(p99s) for p99s in both] for beside, both in runs.items()}
    lines = ["## Noisy neighbours", "",
             f"The p99 latency of a low-rate producer next to heavy clients, with {options.stored_gb} GB stored (`shards=3`). The *control* "
             "is a second broker on the same machine that serves only the producer, and shows the cost of sharing the CPUs.", "",
             "| other load | µs | × baseline | control, µs | × control |", "|---|---:|---:|---:|---:|"]
    return "\n".join(lines + [f"| {beside} | {p99:,.0f} | {p99 / medians['none'][0]:.2f} | {bystander:,.0f} | {p99 / bystander:.2f} |"
                              for beside, (p99, bystander) in medians.items()])

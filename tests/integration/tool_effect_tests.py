# SPDX-License-Identifier: Apache-2.0
"""The command line tells the truth, and disturbs nothing that it inspects."""
import json
import threading

from harness.broker import Load
from harness.namesrv import NameServer
from harness.runner import test
from harness.tool import gantry
from harness.wait import until
from waiting_tests import Client

UNSAFE = "\x1b[31m\x9b\u202e\u2066"


def cluster(context, *settings):
    names = NameServer(context)
    broker = context.broker(f"namesrvAddr={names.address}", *settings)
    broker.start()
    client = Client(broker, "Orders")
    until("the route", lambda: gantry(names.address, "topic", "describe", "Orders", status=None).returncode == 0)
    return broker, client, lambda *words: gantry(names.address, *words)


@test("tools.leave-no-consumer-metrics")
def metrics(context):
    broker, client, run = cluster(context)
    for _ in range(3):
        client.send("Orders", b"x")
    run("consume", "Orders", "--group", "billing", "--count", 1)
    run("consume", "Orders", "--from", "earliest")
    client.send("Orders", b"unread")
    page = broker.request("GET", "/metrics")[1]
    assert 'consumer_group="billing"' in page and "TOOLS_CONSUMER" not in page


@test("tools.reset-offset-moves-queues-that-are-only-read")
def reset(context):
    _, client, run = cluster(context)
    client.queues("Orders", 4, 4)
    client.group("replayers")
    for queue in range(4):
        client.send("Orders", b"x", queue)
        client.commit("replayers", "Orders", 1, queue)
    client.queues("Orders", 4, 2)
    until("four queues", lambda: len(json.loads(run("--json", "group", "reset-offset", "replayers", "--topic", "Orders",
                                                    "--to", "earliest", "--dry-run").stdout)["queues"]) == 4)
    run("group", "reset-offset", "replayers", "--topic", "Orders", "--to", "earliest", "--yes")
    assert [client.call(14, {"consumerGroup": "replayers", "topic": "Orders", "queueId": str(queue)}).ext["offset"]
            for queue in range(4)] == ["0"] * 4


@test("tools.escape-text-from-clients")
def escaping(context):
    broker, client, run = cluster(context)
    client.send("Orders", UNSAFE.encode(), TAGS=UNSAFE, KEYS="key " + UNSAFE, **{UNSAFE: UNSAFE})
    client.try_send(UNSAFE, b"x")
    get = ("message", "get", "--topic", "Orders", "--queue", "broker-a:0", "--offset", 0)
    consume = ("consume", "Orders", "--from", "earliest")
    dump = ("log", "dump", broker.store, "--live")
    for words in (get, consume, (*dump, "--body")):
        for shown in (run(*words).stdout, run("--json", *words).stdout):
            assert "[31m" in shown and not set(shown) & (set(UNSAFE) - set("[31m")), (words, shown)
    assert json.loads(run("--json", *consume).stdout)["properties"][UNSAFE] == UNSAFE
    assert run(*consume, "--body").stdout == UNSAFE + "\n", "a pipe gets the body as it is"


@test("tools.log-verify-ends-under-load")
def verify(context):
    broker, _, run = cluster(context, "mappedFileSizeCommitLog=268435456")
    load, stop = Load(broker, "Orders", queues=1, window=1), threading.Event()

    def write():
        while not stop.wait(0.001):
            load.run(1)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        for _ in range(3):
            assert "Every record is intact" in run("log", "verify", broker.store, "--live").stdout
    finally:
        stop.set()
        writer.join()

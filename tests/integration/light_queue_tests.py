# SPDX-License-Identifier: Apache-2.0
"""Light message queues are replicated, survive restarts, and need little memory."""

from access_tests import REFUSED, call, with_alice
from harness.broker import pull, send_ext
from harness.group import Group
from harness.limited import little, peak_bytes
from harness.runner import Speed, test
from harness.users import ADMIN, ALICE
from wire import remoting

ENABLED = ("enableLmq=true", "enableMultiDispatch=true")
DOOR, EVERY = "%LMQ%home%door", "%LMQ%home%+"
READER = {"consumerGroup": "%LMQ%device", "topic": DOOR, "queueId": "0"}


def publish(client, body, *queues):
    return client.call(310, send_ext("home", 0, f"INNER_MULTI_DISPATCH\x01{','.join(queues)}\x02"), body)


def bodies(client, queue):
    return [record["body"] for record in remoting.decode_records(pull(client, queue, 0, 0).body)]


@test("light-queues.survive-failover-and-restarts")
def failover(context):
    group = Group(context, *ENABLED, "flushConsumerOffsetInterval=1")
    group.start()
    group.leader().create_topic("home")
    for number in range(3):
        leader = group.leader()
        with leader.connect() as client:
            group.until("a send", lambda client=client, number=number: publish(client, b"%d" % number, DOOR, EVERY).code == 0)
            assert client.call(15, {**READER, "commitOffset": str(number)}).code == 0
            assert publish(client, b"light", EVERY).code == 0
        group.converge()
        leader.kill() if number == 0 else leader.stop()
        group.leader()
        leader.start()
    for member in group.members:
        member.stop()
    group.start()
    group.converge()
    with group.leader().connect() as client:
        assert bodies(client, DOOR) == [b"0", b"1", b"2"]
        assert bodies(client, EVERY) == [b"0", b"light", b"1", b"light", b"2", b"light"]
        assert client.call(14, READER).ext["offset"] == "2"


@test("light-queues.a-refused-message-is-in-no-queue")
def refusals(context):
    for store, queues, cause in (
        ("plain", [DOOR, "home"], "begins with %LMQ%"),
        ("long", [DOOR, "%LMQ%" + "x" * 300], "255"),
        ("many", [f"{DOOR}{number}" for number in range(65)], "64"),
    ):
        broker = context.broker(*ENABLED, store=store)
        broker.start()
        broker.create_topic("home")
        with broker.connect() as client:
            answer = publish(client, b"x", *queues)
            assert answer.code != 0 and cause in answer.remark, answer
            assert client.call(30, {"topic": "home", "queueId": "0"}).ext["offset"] == "0"
            assert client.call(30, {"topic": DOOR, "queueId": "0"}).ext["offset"] == "0"


@test("light-queues.each-needs-the-right-to-publish")
def rights(context):
    broker = with_alice(context, {"Topic:home": ["Pub"], f"Topic:{DOOR}": ["Pub"]}, *ENABLED)
    assert call(broker.address, ADMIN, 310, send_ext("home", 0), b"creates the topic").code == 0
    for queues, code in ((DOOR, 0), (f"{DOOR},{EVERY}", REFUSED)):
        header = send_ext("home", 0, f"INNER_MULTI_DISPATCH\x01{queues}\x02")
        assert call(broker.address, ALICE, 310, header, b"x").code == code
    assert [call(broker.address, ADMIN, 30, {"topic": name, "queueId": "0"}).ext["offset"] for name in (DOOR, EVERY)] == [
        "1",
        "0",
    ]


@test("light-queues.a-million-in-one-gibibyte", speed=Speed.HEAVY)
def million(context):
    broker = context.broker(*ENABLED, "mappedFileSizeCommitLog=67108864", inside=little(context, memory=1 << 30))
    broker.start()
    broker.create_topic("home")
    names = [f"%LMQ%home%building-7%sensor-{number:07}%state" for number in range(1_000_000)]
    with broker.connect(60) as client:
        for first in range(0, len(names), 50):
            answer = publish(client, b"%d" % first, *names[first : first + 50])
            assert answer.code == 0, (first, answer)
    peaks = [peak_bytes(broker)]
    broker.stop()
    broker.start()
    with broker.connect(60) as client:
        assert [bodies(client, names[number]) for number in (0, 500_049, 999_999)] == [[b"0"], [b"500000"], [b"999950"]]
    peaks.append(peak_bytes(broker))
    print(f"    {peaks[0] >> 20} MiB at the peak, {peaks[1] >> 20} MiB after a restart", flush=True)
    assert max(peaks) < 1 << 30

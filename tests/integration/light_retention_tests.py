# SPDX-License-Identifier: Apache-2.0
"""Retention strands no reader of a light message queue, and no unacknowledged message."""

import time

from harness.runner import test
from harness.wait import until
from light_queue_tests import DOOR, ENABLED
from waiting_tests import SMALL_FILES, Client, done, started
from wire import remoting


def publish(client, body, *queues):
    client.send("home", body, INNER_MULTI_DISPATCH=",".join(queues))


def pop(client, topic, group, **more):
    header = {"consumerGroup": group, "topic": topic, "queueId": "-1", "maxMsgNums": "32", "invisibleTime": "3600000"}
    answer = client.call(200050, {**header, "pollTime": "0", "initMode": "1", "bornTime": str(int(time.time() * 1000)), **more})
    return answer if answer.code == 0 else None


def bodies(answer):
    return [record["body"] for record in remoting.decode_records(answer.body)]


@test("light-queues.offsets-go-on-after-retention")
def offsets_go_on(context):
    broker, client = started(context, *ENABLED, *SMALL_FILES, topics=("home",))
    for number in range(5):
        publish(client, b"old", "%LMQ%busy", *[DOOR] * (number < 3))
    client.commit("%LMQ%phone", DOOR, 3)
    client.delete_old_files()
    broker.stop()
    broker.start()
    client, sent = Client(broker), [b"%d" % number for number in range(6)]
    waiting = client.pull(DOOR, 3)
    for body in sent:
        publish(client, body, DOOR, "%LMQ%new")
    assert bodies(client.pull(DOOR, 3)) == bodies(client.pull("%LMQ%new", 0)) == sent
    assert (waiting.code, waiting.ext["nextBeginOffset"]) == (19, "3"), waiting
    stored = done(client.call(14, {"consumerGroup": "%LMQ%phone", "topic": DOOR, "queueId": "0"}))
    assert bodies(client.pull(DOOR, int(stored.ext["offset"]))) == bodies(pop(client, DOOR, "%LMQ%tablet")) == sent


@test("light-queues.unacknowledged-messages-outlive-retention")
def unacknowledged(context):
    _, client = started(context, *ENABLED, *SMALL_FILES, "messageDelayLevel=1s", topics=("home",))  # copies wait that long
    readers = [(DOOR, "plain"), (DOOR, "%LMQ%phone"), ("%LMQ%home/../+", "plain"), ("%LMQ%" + "x" * 250, "%LMQ%a/b+c")]
    publish(client, b"open", *(queue for queue, _ in readers))
    for round_number in range(3):
        if round_number:
            client.delete_old_files()
        taken = {reader: until(f"a delivery to {reader}", lambda reader=reader: pop(client, *reader)) for reader in readers}
        assert [bodies(answer) for answer in taken.values()] == [[b"open"]] * 4
    for (queue, group), answer in taken.items():  # as the Java client acknowledges
        (record,) = remoting.decode_records(answer.body)
        kind, separator = ("2", "+") if "+" in record["topic"] else ("1", "_")
        assert answer.ext["msgOffsetInfo"] == f"{kind} 0 1", answer
        of = {"consumerGroup": group, "topic": f"%RETRY%{group}{separator}{queue}", "queueId": "0"}
        done(client.call(200051, {**of, "offset": "1", "extraInfo": f"1 {answer.ext['popTime']} 3600000 0 {kind} broker-a 0 1"}))
        assert client.call(14, {**of, "topic": record["topic"]}).ext["offset"] == "2"


@test("waiting.ordered-pop-is-not-stranded-by-retention")
def ordered(context):
    _, client = started(context, *SMALL_FILES, "messageDelayLevel=1s")  # the copy waits that long
    client.group("fifo", consumeMessageOrderly=True)
    client.send("Later", b"open")
    for group in ("fifo", "undeclared"):
        assert bodies(pop(client, "Later", group, order="true")) == [b"open"]
    client.delete_old_files()
    assert client.bodies("%DLQ%fifo") == [b"open"]
    assert bodies(until("the redelivery", lambda: pop(client, "Later", "undeclared", order="true"))) == [b"open"]


@test("light-queues.purged-messages-do-not-return-when-their-topic-is-deleted")
def deleted(context):
    broker, client = started(context, *ENABLED, topics=("home",))
    publish(client, b"purged", DOOR)
    for code in (290008, 215):
        done(client.call(code, {"topic": "home"}))
        assert client.bodies(DOOR) == [], code
    publish(Client(broker, "home"), b"new", DOOR)
    assert client.bodies(DOOR) == [b"new"]

# SPDX-License-Identifier: Apache-2.0
"""A resent dead letter reaches a group that reads a light message queue or a lite topic."""
import json
import time

from harness.broker import send_ext
from harness.namesrv import NameServer
from harness.runner import test
from harness.session import Session
from harness.tool import gantry
from harness.wait import until
from incident_request_tests import dead_letter, push_consumer, resend, subscribe
from light_queue_tests import DOOR, ENABLED, EVERY
from wire import remoting


def started(context):
    names = NameServer(context)
    broker = context.broker(*ENABLED, f"namesrvAddr={names.address}", "messageDelayLevel=1s")
    broker.start()
    session = Session(broker.address, None)
    session.create_topic("home")
    return names, session


def resend_to_topic(names, group, *more):
    routes = Session(names.address, None)
    until("the route", lambda: routes.call(105, topic=f"%DLQ%{group}").code == 0)
    return gantry(names.address, "dlq", "resend", group, "--all-groups", "--count", 1, "--yes", *more).stdout


def fail_again(session, group, topic):
    record = until("the retry", lambda: session.read(topic))[-1]
    session.must(36, group=group, offset=record["physicalOffset"], delayLevel=-1)


@test("resend.to-the-light-queues-of-the-message")
def to_light_queues(context):
    names, session = started(context)
    sent = session.send("home", "open", INNER_MULTI_DISPATCH=f"{DOOR},{EVERY}")
    session.must(36, group="retries", offset=int(sent["msgId"][16:], 16), delayLevel=1)
    fail_again(session, "retries", "%RETRY%retries")
    # An orderly consumer sends the failed message itself.
    properties = remoting.properties_text({**session.read("home")[0]["properties"], "RETRY_TOPIC": "home", "DELAY": "1"})
    session.must(310, b"open", **{**send_ext("%RETRY%orderly", 0, properties), "j": 17, "l": 16})
    assert session.bodies(DOOR) == ["open"]
    for count, group in enumerate(("retries", "orderly"), 2):
        assert f"and {DOOR},{EVERY}" in resend_to_topic(names, group)
        assert session.bodies(DOOR) == session.bodies(EVERY) == session.bodies("home") == ["open"] * count
    session.create_topic("parked")
    until("the route", lambda: Session(names.address, None).call(105, topic="parked").code == 0)
    resend_to_topic(names, "retries", "--topic", "parked")
    assert (session.bodies("parked"), len(session.bodies(DOOR))) == (["open"], 3)


@test("resend.only-to-a-group-that-reads-a-light-queue")
def group_only(context):
    names, session = started(context)
    push_consumer(session, "pushed", DOOR)
    dead_letter(session, "pushed", "home", "open", INNER_MULTI_DISPATCH=f"{EVERY},{DOOR}")
    for offset in (0, 1):
        assert resend(session, "pushed", offset).code == 0
        assert session.bodies("%RETRY%pushed") == ["open"] * (offset + 1)
        fail_again(session, "pushed", "%RETRY%pushed")

    def pop(group):
        return remoting.decode_records(session.ask(200050, DOOR, group, invisibleTime=3_600_000, initMode=0).body)

    for group in ("popped", "%LMQ%phone"):
        subscribe(session, group, DOOR, kind="POP")
        (record,) = pop(group)
        for offset in (0, 1):
            session.must(36, group=group, offset=record["physicalOffset"], delayLevel=-1)
            response = resend(session, group, offset)
            assert response.code == 0, (group, response)
            (record,) = pop(group)
            assert (record["body"], record["properties"]["RETRY_TOPIC"]) == (b"open", DOOR), record
    assert session.bodies(DOOR) == ["open"]
    # This dead letter has come through the queue's retry topic.
    resend_to_topic(names, "popped", "--from", 1)
    assert (session.bodies(DOOR), session.bodies(EVERY)) == (["open"] * 2, ["open"])


@test("resend.to-a-lite-topic")
def to_lite_topic(context):
    names, session = started(context)
    session.create_topic("chats", "+message.type=LITE")
    session.must(200, {"groupName": "readers", "attributes": {"+lite.bind.topic": "chats"}})
    subscription = {"action": "PARTIAL_ADD", "clientId": "c", "group": "readers", "topic": "chats", "liteTopicSet": ["a"]}
    session.must(200071, json.dumps({"subscriptionSet": [subscription]}).encode())
    dead_letter(session, "readers", "chats", "hello", __LITE_TOPIC="a")
    resend_to_topic(names, "readers")
    popped = session.must(200070, clientId="c", consumerGroup="readers", topic="chats", maxMsgNum=32, invisibleTime=60_000,
                          pollTime=5000, bornTime=int(time.time() * 1000))
    assert [record["body"] for record in remoting.decode_records(popped.body)] == [b"hello"] * 2
    refused = gantry(names.address, "dlq", "resend", "readers", "--group-only", "--yes", status=1).stderr
    assert "lite topics" in refused and "With --all-groups" in refused, refused

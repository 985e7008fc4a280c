# SPDX-License-Identifier: Apache-2.0
"""Neither another queue nor a filter shows anything of a message that its reader may not consume."""
import contextlib
import json

from harness.runner import test
from harness.session import Session
from harness.tenants import HOLDERS, OWN, SECRET, Tenants
from harness.users import login
from harness.wait import until
from light_queue_tests import ENABLED, EVERY
from rpc.client import Client, status, time_of

REFUSED, PULL, POP, PEEK, NOTIFICATION = 16, 11, 200050, 200052, 200054
# In each pair, only the first matches the forbidden messages.
GUESSES = (("SQL92", "pin > 4000", "pin > 5000"), ("TAG", "4711", "4712"))


def with_pins(context):
    """Every holder also gets a forbidden message with a PIN, and then a harmless one without."""
    tenants = Tenants(context, "enablePropertyFilter=true")
    admin = tenants.admin
    for topic, text, marks in ((SECRET, "hidden", {"pin": "4711", "TAGS": "4711"}), (OWN, "wanted", {"TAGS": "wanted"})):
        sent = admin.send(topic, text, INNER_MULTI_DISPATCH="%LMQ%open", **marks)
        admin.must(36, group="shared", offset=int(sent["msgId"][16:], 16), delayLevel=-1)
        admin.send("%RETRY%shared", text, RETRY_TOPIC=topic, **marks)
        for staging in ({"DELAY": "1"}, {"TRAN_MSG": "true", "PGROUP": "producers"}, {"TIMER_DELAY_SEC": "3600"}):
            admin.send(topic, text, **staging, **marks)
    return tenants


def filtered(session, code, place, group, kind, text, **fields):
    return session.ask(code, place, group, subscription=text, expressionType=kind, exp=text, expType=kind, **fields)


@test("permissions.a-filter-reveals-nothing")
def filters(context):
    tenants = with_pins(context)
    admin, wide = tenants.admin, tenants.users["wide"]
    for place in HOLDERS:
        assert b"hidden" in filtered(admin, PULL, place, "own", *GUESSES[0][:2]).body, place
        assert filtered(admin, PULL, place, "own", *GUESSES[0][::2]).code != 0, place
        for kind, *guesses in GUESSES:
            for code in (PULL, POP):
                for number, text in enumerate(guesses):
                    assert filtered(wide, code, place, f"{kind}-{number}", kind, text).code == REFUSED, (place, code, text)
            for code, group in ((NOTIFICATION, "asking"), (PULL, "TOOLS_CONSUMER")):
                right, wrong = (filtered(wide, code, place, group, kind, text, maxMsgNums=1) for text in guesses)
                assert (right.code, right.ext, right.body) == (wrong.code, wrong.ext, wrong.body), (place, code, right, wrong)
        for kind, text in (("TAG", "wanted"), ("SQL92", "TAGS = 'wanted'")):
            found = filtered(wide, PULL, place, "TOOLS_CONSUMER", kind, text).body
            assert b"wanted" in found and b"harmless" not in found and b"hidden" not in found, (place, kind)


@test("permissions.a-grpc-filter-reveals-nothing")
def grpc_filters(context):
    tenants = with_pins(context)
    with contextlib.closing(Client(tenants.grpc, login("wide"))) as client:
        for kind, *guesses in GUESSES:
            for number, text in enumerate(guesses):
                group = f"{kind}-{number}"
                tenants.admin.must(200, {"groupName": group})
                tenants.admin.must(15, consumerGroup=group, topic="%DLQ%shared", queueId=0, commitOffset=0)
                answer = client.call(
                    "ReceiveMessage", group={"name": group}, batch_size=32, invisible_duration=time_of(60),
                    message_queue={"topic": {"name": "%DLQ%shared"}, "id": -1, "broker": {"name": "broker-a"}},
                    filter_expression={"type": kind.removesuffix("92"), "expression": text}, long_polling_timeout=time_of(5))
                assert status(answer) == "FORBIDDEN", (text, answer)


@test("permissions.lag-and-queue-entries-reveal-nothing")
def figures(context):
    tenants = with_pins(context)
    admin, wide, place = tenants.admin, tenants.users["wide"], "%DLQ%shared"

    def lag(group, text, place=place):
        admin.must(200, {"groupName": group})
        admin.must(15, consumerGroup=group, topic=place, queueId=0, commitOffset=0)
        filtered(wide, PULL, place, group, "SQL92", text)
        return json.loads(wide.must(290007, groups=group).body)["groups"][group]["lag"]

    lags = lag("right", "pin > 4000"), lag("wrong", "pin > 5000")
    assert lags == (4, 4), lags
    assert lag("light-right", "pin > 4000", "%LMQ%open") == lag("light-wrong", "pin > 5000", "%LMQ%open") > 0

    def tag_hashes(session):
        return {entry["tagsCode"] for entry in json.loads(session.ask(321, place, "own", index=0, count=32).body)["queueData"]}

    assert len(tag_hashes(admin)) == 3 and tag_hashes(wide) == {0}


@test("light-queues.do-not-open-an-unreadable-topic")
def unreadable_topic(context):
    broker = context.broker(*ENABLED)
    broker.start()
    client = Session(broker.address, None)
    for topic in ("open", "closed"):
        client.create_topic(topic)
        client.send(topic, f"of {topic}", INNER_MULTI_DISPATCH=EVERY)
    client.must(200, {"groupName": "readers"})

    def set_permission(perm):
        client.must(17, topic="closed", readQueueNums=1, writeQueueNums=1, perm=perm, topicFilterType="SINGLE_TAG")

    def is_refused():
        for code in (PULL, PEEK, POP):
            answer = client.ask(code, EVERY, "readers")
            assert answer.code == REFUSED and "closed" in answer.remark and not answer.body, (code, answer)
        assert filtered(client, PULL, EVERY, "readers", "TAG", "another").code == REFUSED

    set_permission(2)
    is_refused()
    assert client.bodies(EVERY) == ["of open"]
    set_permission(6)
    client.must(353, group="readers", topic="closed", readable="false")
    is_refused()
    assert client.bodies(EVERY) == ["of open", "of closed"]
    client.must(353, group="readers", topic="closed", readable="true")
    until("the group to get the message", lambda: b"of closed" in client.ask(POP, EVERY, "readers").body)


@test("permissions.a-send-back-does-not-open-an-unreadable-topic")
def sent_back(context):
    broker = context.broker()
    broker.start()
    client = Session(broker.address, None)

    def send_back(group, sent):
        return client.call(36, offset=int(sent["msgId"][16:], 16), group=group, delayLevel=-1).code

    for topic in ("banned", "closed"):
        client.create_topic(topic)
        pulled = client.send(topic, "pulled")
        assert client.ask(PULL, topic, topic).code == 0
        if topic == "banned":
            client.must(353, group=topic, topic=topic, readable="false")
        else:
            client.must(17, topic=topic, readQueueNums=1, writeQueueNums=1, perm=2, topicFilterType="SINGLE_TAG")
        assert (send_back(topic, client.send(topic, "hidden")), send_back(topic, pulled)) == (REFUSED, 0)
        assert client.bodies(f"%DLQ%{topic}") == ["pulled"]
    assert send_back("stranger", pulled) == REFUSED


@test("permissions.only-super-users-look-into-a-write-only-topic")
def lookups(context):
    tenants = Tenants(context)
    admin, narrow = tenants.admin, tenants.users["narrow"]
    position = int(admin.send(OWN, "needle")["msgId"][16:], 16)

    def found(session):
        by_key = session.call(12, topic=OWN, key="needle", maxNum=32, beginTimestamp=0, endTimestamp=2**62)
        return [b"needle" in response.body for response in (by_key, session.call(33, topic=OWN, offset=position))]

    until("the index", lambda: found(narrow) == [True, True])
    admin.must(17, topic=OWN, readQueueNums=1, writeQueueNums=1, perm=2, topicFilterType="SINGLE_TAG")
    assert found(narrow) == [False, False], found(narrow)
    assert found(admin) == [True, True], found(admin)

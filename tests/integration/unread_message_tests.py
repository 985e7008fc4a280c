# SPDX-License-Identifier: Apache-2.0
"""No command skips, replays or deletes a group's messages because of a slip, or without asking."""

import functools
import time

from doctor_tests import started
from harness.runner import test
from harness.session import TAG, Session
from harness.tool import gantry
from incident_request_tests import push_consumer


def orders(context):
    names, group = started(context, 1)
    run = functools.partial(gantry, names.address, input="")
    run("topic", "create", "orders", "--queues", 1)
    run("group", "create", "billing")
    return run, group.members[0]


def offset_of(session):
    return session.must(14, consumerGroup="billing", topic="orders", queueId=0).ext["offset"]


@test("reset.a-time-is-understood-or-refused")
def times(context):
    run, broker = orders(context)
    session = Session(broker.address, None)
    session.send("orders", "before")
    then = int(time.time()) + 1
    time.sleep(then + 0.1 - time.time())
    session.send("orders", "after")
    reset = ("group", "reset-offset", "billing", "--topic", "orders", "--yes", "--to")
    compact = time.strftime("%Y%m%d%H%M%S", time.localtime(then))
    for form in (then, then * 1000, compact):
        run(*reset, "earliest")
        run(*reset, form)
        assert offset_of(session) == "1", form
    for form in (then * 10**6, then * 10**9, compact[:8], compact[:10], compact[:12], then + 8 * 3600):
        run(*reset, form, status=2)
    for number in (then, compact, then * 10**6):  # as mqadmin and the dashboard pass them on
        response = session.call(222, topic="orders", group="billing", timestamp=number, isForce="true")
        assert response.code != 0 and "milliseconds" in response.remark, response
    assert offset_of(session) == "1"


@test("confirm.before-unread-messages-are-skipped-or-deleted")
def confirmations(context):
    run, broker = orders(context)
    session = Session(broker.address, None)
    push_consumer(session, "billing", "orders")
    session.must(15, consumerGroup="billing", topic="orders", queueId=0, commitOffset=0)
    session.send("orders", "unread")
    session.must(35, clientID="client", consumerGroup="billing")  # the group is offline from here on
    asking = (
        ("consume", "orders", "--group", "billing", "--tag", f"not-{TAG}"),
        ("bench", "pop", "orders", "--group", "billing", "--seconds", "100ms"),
        ("broker", "set", "fileReservedTime=0"),
        ("topic", "create", "orders", "--update", "--permission", "w"),
    )
    run("broker", "set", "fileReservedTime=1")  # no message is that old
    run("consume", "orders", "--group", "script", "--tag", TAG)
    for words in asking:
        assert "--yes" in run(*words, status=2).stderr, words
    assert offset_of(session) == "0"
    for words in asking:
        run(*words, "--yes")

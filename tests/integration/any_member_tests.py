# SPDX-License-Identifier: Apache-2.0
"""Tools repeat each administrative change at every member of a broker set, and stop at the first error."""

import json
import time

from access_tests import REFUSED, call
from harness.group import Group
from harness.runner import Speed, test
from harness.users import ADMIN, ALICE, FIRST_USER, MEMBERS

TOPIC = {
    "topic": "orders",
    "defaultTopic": "TBW102",
    "readQueueNums": "2",
    "writeQueueNums": "2",
    "perm": "6",
    "topicFilterType": "SINGLE_TAG",
    "topicSysFlag": "0",
    "order": "false",
}
USER, SUBJECT = {"username": ALICE[0]}, {"subject": "User:alice"}
RULE = {
    **SUBJECT,
    "policies": [{"policyType": "Custom", "entries": [{"resource": "Topic:orders", "actions": ["Pub"], "decision": "Allow"}]}],
}
CHANGES = (
    (17, {**TOPIC, "attributes": "+message.type=FIFO,+reserve.time=-1"}, None),
    (17, {**TOPIC, "attributes": "-reserve.time"}, None),
    (200, {}, {"groupName": "billing"}),
    (3001, USER, {**USER, "password": "first-password", "userType": "Normal"}),
    (3002, USER, {**USER, "password": ALICE[1]}),
    (3006, SUBJECT, RULE),
    (3007, SUBJECT, RULE),
    (3008, {**SUBJECT, "resource": "Topic:orders"}, None),
    (3003, USER, None),
    (207, {"groupName": "billing"}, None),
    (215, {"topic": "orders"}, None),
)


def ask(member, code, header, body=None, user=ADMIN):
    return call(member.address, user, code, header, json.dumps(body).encode() if body else b"")


def secured(context):
    group = Group(context, "authenticationEnabled=true", "authorizationEnabled=true", FIRST_USER, MEMBERS)
    group.start()
    leader = group.leader()
    group.until("the first user", lambda: all(ask(member, 3005, {}).code == 0 for member in group.members))
    return group, leader


def repeat_everywhere(members):
    for code, header, body in CHANGES:
        answers = [ask(member, code, header, body) for member in members]
        assert [answer.code for answer in answers] == [0, 0, 0], (code, answers)


@test("any-member.each-change-succeeds-everywhere")
def everywhere(context):
    group, leader = secured(context)
    repeat_everywhere([leader, *group.followers(leader)])


@test("any-member.long-after-the-election", speed=Speed.LONG)
def later(context):
    group, leader = secured(context)
    time.sleep(70)  # followers forward messages only for a minute
    repeat_everywhere([leader, *group.followers(leader)])


@test("any-member.errors-that-remain")
def errors(context):
    group, leader = secured(context)
    follower = group.followers(leader)[0]
    alice = {**USER, "password": ALICE[1], "userType": "Normal"}
    assert ask(follower, 3001, USER, alice).code == 0
    assert "existed" in ask(leader, 3001, USER, alice).remark
    for different in ({"password": "another-password"}, {"userType": "Super"}):
        assert "existed" in ask(follower, 3001, USER, {**alice, **different}).remark
    assert ask(follower, 3002, {"username": "bob"}, {"username": "bob", "password": "bobs-password"}).code != 0
    group.converge()
    assert ask(follower, 17, TOPIC, user=ALICE).code == REFUSED
    assert ask(leader, 351, {"topic": "orders"}).code == 17


@test("any-member.has-its-own-role-and-settings")
def roles(context):
    group, leader = secured(context)
    follower, other = group.followers(leader)
    assert call(follower.address, ADMIN, 25, {}, b"fileReservedTime=11").code == 0
    settings = [
        dict(line.split("=", 1) for line in ask(member, 26, {}).body.decode().splitlines())
        for member in (leader, follower, other)
    ]
    assert [one["fileReservedTime"] == "11" for one in settings] == [False, True, False]
    assert [one["brokerRole"] == "SLAVE" for one in settings] == [False, True, True]
    assert [int(one["brokerId"]) for one in settings] == [group.node(member)["brokerId"] for member in (leader, follower, other)]
    assert [b'"gantryLeading":"true"' in ask(member, 28, {}).body for member in (leader, follower)] == [True, False]

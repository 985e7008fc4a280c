# SPDX-License-Identifier: Apache-2.0
"""A request that waits for messages gets none once its user has lost access."""

import contextlib
import functools

from harness.broker import free_port
from harness.namesrv import NameServer
from harness.runner import test
from harness.session import CLIENT, LITE, Session, common_fields
from harness.tenants import ADMIN, MARKER, USERS
from harness.users import login, rules
from harness.wait import until
from rpc.client import Client
from wire import remoting

PULL, POP, POP_LITE, POLLING_INFO = 11, 200050, 200070, 200055
WAIT_MS = 3_600_000


def add_rule(admin, user, decision, resource):
    admin.must(3006, {"policies": [{"entries": rules(decision, "Sub", resource)}]}, subject=f"User:{user}")


CHANGES = {
    "password": lambda admin, user: admin.must(3002, {"password": "another-password"}, username=user),
    "disabled": lambda admin, user: admin.must(3002, {"userStatus": "disable"}, username=user),
    "deleted": lambda admin, user: admin.must(3003, username=user),
    "topic": lambda admin, user: add_rule(admin, user, "Deny", f"Topic:{user}"),
    "group": lambda admin, user: add_rule(admin, user, "Deny", f"Group:{user}*"),
    "harmless": lambda admin, user: add_rule(admin, user, "Deny", "Topic:another"),
}


def begin_poll(stack, broker, user, code, group):
    """Returns a function that waits for the response."""
    connection = stack.enter_context(remoting.Connection(broker.address, 60, login(user)))
    fields = {**common_fields(user, group), "pollTime": WAIT_MS, "invisibleTime": WAIT_MS}
    fields = {name: str(value) for name, value in {**fields, "sysFlag": 6, "suspendTimeoutMillis": WAIT_MS}.items()}
    connection.request(code, fields)
    assert connection.call(POLLING_INFO, fields).code == 0  # requests are admitted in order
    return lambda: connection.read_frame().body


def try_change(stack, broker, grpc_address, admin, user):
    """The user's topic has the user's name."""
    pull, pop, lite, grpc = (f"{user}-{kind}" for kind in ("pull", "pop", "lite", "grpc"))
    for group in (pull, pop, lite, grpc):
        admin.must(200, {"groupName": group, "attributes": {"+lite.bind.topic": user} if group == lite else {}})
    subscription = {"action": "PARTIAL_ADD", "clientId": CLIENT, "group": lite, "topic": user, "liteTopicSet": [LITE]}
    admin.must(200071, {"subscriptionSet": [subscription]})
    codes = {pull: PULL, pop: POP, lite: POP_LITE}
    polls = {group: begin_poll(stack, broker, user, code, group) for group, code in codes.items()}
    client = stack.enter_context(contextlib.closing(Client(grpc_address, login(user))))
    polls[grpc] = functools.partial(client.answers, "ReceiveMessage", client.begin_receive(user, grpc, invisible=3600, wait=20))
    for group in (pop, grpc):
        until("the long poll", lambda g=group: admin.ask(POLLING_INFO, user, g, queueId=-1).ext["pollingNum"] == "1")

    CHANGES[user](admin, user)
    admin.send(user, MARKER, **{"__LITE_TOPIC": LITE})
    delivered = {group for group, response in polls.items() if MARKER in str(response())}
    assert delivered == (set(polls) if user == "harmless" else set()), (user, delivered)
    for group in polls.keys() - delivered:
        until(f"the message for {group}", lambda g=group: MARKER.encode() in admin.ask(codes.get(g, POP), user, g).body)


@test("permissions.a-waiting-poll-loses-access-with-its-user")
def waiting_polls(context):
    names, port = NameServer(context), free_port()
    broker = context.broker(*USERS, "authorizationEnabled=true", f"namesrvAddr={names.address}", f"grpcServerPort={port}")
    broker.start()
    admin = Session(broker.address, ADMIN)
    for user in CHANGES:
        admin.create_user(user, rules("Allow", "Sub Get", "Topic:*", "Group:*"))
        admin.create_topic(user, "+message.type=LITE")
        until("the route", functools.partial(names.master, user))
        with contextlib.ExitStack() as stack:
            try_change(stack, broker, f"127.0.0.1:{port}", admin, user)

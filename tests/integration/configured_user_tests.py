# SPDX-License-Identifier: Apache-2.0
"""A change of a user either revokes its access, or names the configuration key that keeps it."""
import json
import os

from access_tests import REFUSED, call
from harness.namesrv import NameServer
from harness.runner import test
from harness.tool import gantry
from harness.users import ADMIN, FIRST_USER, MEMBERS
from harness.wait import until

CREATE, UPDATE, DELETE, GET, LIST, PUT_RULES = range(3001, 3007)
OPS = ("ops", "ops-password")
INNER = "innerClientAuthenticationCredentials"


def change(broker, code, name, **body):
    return call(broker.address, OPS, code, {"username": name, "subject": f"User:{name}"}, json.dumps(body).encode())


def works(broker, user):
    return call(broker.address, user, LIST, {}).code == 0


def start(broker):
    broker.start()
    until("the first user", lambda: call(broker.address, ADMIN, GET, {"username": ADMIN[0]}).body)
    body = json.dumps({"password": OPS[1], "userType": "Super"}).encode()
    assert call(broker.address, ADMIN, CREATE, {"username": OPS[0]}, body).code == 0
    return broker


def secured(context, *settings):
    return start(context.broker("authenticationEnabled=true", "authorizationEnabled=true", FIRST_USER, *settings))


def restart(broker, *settings):
    broker.stop()
    broker.settings += settings
    broker.start()
    until("a leader", lambda: change(broker, UPDATE, OPS[0]).code == 0)


def names_key(answer, key):
    assert answer.code == REFUSED and key in answer.remark, answer


@test("access.the-first-password-does-not-return")
def first_password(context):
    names = NameServer(context)
    broker = secured(context, MEMBERS, f"namesrvAddr={names.address}")
    until("the route", lambda: names.master("BenchmarkTest"))

    def user(*words, **options):
        environment = {**os.environ, "GANTRY_USER": OPS[0], "GANTRY_PASSWORD": OPS[1]}
        return gantry(names.address, "user", *words, env=environment, **options).stderr

    assert "initAuthenticationUser" in user("password", ADMIN[0]) and "initAuthenticationUser" in broker.log_text()
    assert "initAuthenticationUser" in user("delete", ADMIN[0], "--yes", status=None)
    assert "initAuthenticationUser" in user("disable", ADMIN[0])
    assert user("enable", ADMIN[0]) == "" and not works(broker, ADMIN)
    restart(broker)
    assert not works(broker, ADMIN)
    restart(broker, FIRST_USER.replace(f'"{ADMIN[0]}"', '"successor"').replace(ADMIN[1], "another-password"))
    assert change(broker, DELETE, ADMIN[0]).code == 0
    restart(broker)
    assert not works(broker, ADMIN)


@test("access.the-brokers-user-is-revoked-by-its-key")
def brokers_user(context):
    secret = context.work / "secret"
    secret.mkdir()
    (secret / "username").write_text(ADMIN[0])
    (secret / "password").write_text(f"next-password\n{ADMIN[1]}\n")
    broker = secured(context, f"{INNER}={secret}")
    for body in ({"password": "next-password"}, {"userStatus": "disable"}, {"userType": "Normal"}):
        names_key(change(broker, UPDATE, ADMIN[0], **body), INNER)
    names_key(change(broker, DELETE, ADMIN[0]), INNER)
    assert change(broker, UPDATE, ADMIN[0], password=ADMIN[1], userType="Super", userStatus="enable").code == 0

    (secret / "password").write_text("next-password\n")
    restart(broker)
    answer = change(broker, UPDATE, ADMIN[0], password="a-third-password")
    assert answer.code == 0 and INNER in answer.remark and not works(broker, ADMIN), answer

    restart(broker, MEMBERS)
    names_key(change(broker, DELETE, "member"), INNER)  # the table has no such user
    assert change(broker, CREATE, "member", password="member-password").code == 0
    denial = [{"entries": [{"resource": "Topic:orders", "actions": ["Sub"], "decision": "Deny"}]}]
    names_key(change(broker, PUT_RULES, "member", policies=denial), INNER)

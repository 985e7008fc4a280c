# SPDX-License-Identifier: Apache-2.0
"""The console's routes for changes: logins, confirmations, permissions, and text that must stay text."""
import json
import re

from access_tests import call
from harness.console import ROOT, ask, proof, shared, status, tell, token_of, up
from harness.runner import test
from harness.tool import gantry
from harness.users import ADMIN, ALICE, FIRST_USER
from harness.wait import until

SECURED = ("--set", "authenticationEnabled=true", "--set", "authorizationEnabled=true", "--set", FIRST_USER)
DESTRUCTIVE = {
    "update_topic": {"topic": "things"},
    "change_topic": {"topic": "things"},
    "delete_topic": {"topic": "things"},
    "delete_group": {"group": "readers"},
    "reset_offsets": {"group": "readers", "topic": "things", "to": "latest"},
    "set_password": {"user": "alice", "password": "another-password"},
    "disable_user": {"user": "alice"},
    "delete_user": {"user": "alice"},
    "delete_rule": {"user": "alice", "resource": "Topic:things"},
}
CHANGES = (*DESTRUCTIVE, "create_topic", "create_group", "update_group", "send", "resend", "create_user", "enable_user",
           "allow", "deny", "set_quota", "delete_quota", "resend_to_group")


def secured(context):
    """The addresses of a cluster with access control, once its first user exists."""
    _, where = up(context, *SECURED)
    until("the first user", lambda: call(where["broker"], ADMIN, 28, {}).code == 0)
    return where


def printed(where, *words, **options):
    return json.loads(gantry(where["namesrv"], "--json", *words, **options).stdout)


def messages_in(console, topic):
    return [json.loads(line) for line in ask(console, f"read?topic={topic}")[1].splitlines()]


@test("console.changes-need-a-login-and-a-confirmation")
def guarded(context):
    _, where = up(context)
    console, login = where["console"], token_of(where["console"])
    routes = re.findall(r'^ +\{"(\w+)", \{', (ROOT / "cli/console/console_questions.cc").read_text(), re.M)
    assert {route for route in routes if status(console, route, "POST") != 405} == set(CHANGES)
    read_only = shared(context, where["namesrv"])
    for route in CHANGES:
        assert status(console, route, **login) == 405, route
        for address, nobody in ((console, {}), (console, {"Authorization": "Bearer guess"}), (read_only, login)):
            assert tell(address, route, nobody, topic="things")[0] == 401, route
    assert status(console, "users") == status(console, "rules") == status(console, "settings") == 401

    assert tell(console, "create_topic", login, topic="things", queues="2")[0] == 200
    for route, parameters in DESTRUCTIVE.items():
        for confirmation in ({}, {"confirm": "yes"}):
            code, said = tell(console, route, login, **parameters, **confirmation)
            assert code == 400 and "'confirm'" in said, (route, said)
    assert len(printed(where, "topic", "describe", "things")["queues"]) == 2
    for resource in ({}, {"resource": ""}):  # the command would remove all rules of the user
        assert tell(console, "delete_rule", login, user="alice", confirm="alice", **resource)[0] == 400
    for body in (b"[]", b"{", b'{"topic":1}', b'{"topic":[["a"]]}', b'{"topic":["a","b"]}', b'{"topic":"\xff"}', b"[" * 200_000):
        assert status(console, "create_topic", "POST", body=body, **login) == 400, body[:20]


@test("console.text-never-becomes-an-option")
def stays_text(context):
    _, where = up(context)
    console, login = where["console"], token_of(where["console"])
    file = context.work / "file"
    file.write_text("the content of a file\n")
    for name in ("--help", "-y", "--", "delete"):
        assert tell(console, "create_topic", login, topic=name, queues="1")[0] == 200, name
        assert tell(console, "create_group", login, group=name)[0] == 200, name
        assert json.loads(ask(console, f"topic?topic={name}")[1])["topic"] == name
        assert tell(console, "delete_group", login, group=name, confirm=name)[0] == 200, name

    texts = ("--help", "--repeat=5", "-", "--", "++", "[1,2]", "[]", f"@{file}", str(file), "$(id)", "a=b")
    for text in texts:
        assert tell(console, "send", login, topic="--help", body=text, tag=text, key=text, property=f"p={text}")[0] == 200, text
    lines = "two\r\nlines\0\n"
    assert tell(console, "send", login, topic="--help", body=lines)[0] == 200
    *found, last = messages_in(console, "--help")
    assert [(m["body"], m["tag"], m["keys"], m["properties"]["p"]) for m in found] == [(text,) * 4 for text in texts]
    assert last["body"] == lines

    for smuggled in ({"password-file": str(file)}, {"tls": str(file)}, {"super": ""}, {"super=true": "x"}, {"": "x"}):
        assert tell(console, "create_user", login, user="eve", password="eve-password", **smuggled)[0] == 400, smuggled
    gantry(where["namesrv"], "produce", "--whole-input", "delete", "body", status=2)


@test("console.changes-have-the-rights-of-the-user")
def rights(context):
    where = secured(context)
    with open(context.work / "console.log", "w") as log:
        console = shared(context, where["namesrv"], "--users", stderr=log)
    responses = []

    def change(who, route, **parameters):
        code, said = tell(console, route, proof(who), **parameters)
        responses.append(said)
        return code

    assert change(ADMIN, "create_user", user="alice", password=ALICE[1]) == 200
    assert change(ADMIN, "create_user", user="alice", password=ALICE[1]) == 502
    assert change(ADMIN, "allow", user="alice", actions="Create,Get,Pub", resource="Topic:hers*") == 200
    assert change(ADMIN, "create_topic", topic="things") == change(ADMIN, "create_group", group="readers") == 200
    assert change(ALICE, "create_topic", topic="hers") == 200, responses[-1]
    assert change(ALICE, "send", topic="hers", body="a private body", tag="x\nforged line") == 200, responses[-1]
    forbidden = {route: {**parameters, "confirm": next(iter(parameters.values()))} for route, parameters in DESTRUCTIVE.items()}
    forbidden |= {"create_topic": {"topic": "other"}, "create_group": {"group": "other"},
                  "send": {"topic": "things", "body": "x"}, "allow": {"user": "alice", "actions": "All", "resource": "*"},
                  "create_user": {"user": "eve", "password": "eve-password", "super": "true"}}
    for route, parameters in forbidden.items():
        assert change(ALICE, route, **parameters) == 502 and "alice" in responses[-1], (route, responses[-1])
    assert status(console, "users", **proof(ALICE)) == 502
    assert change(ADMIN, "delete_topic", topic="hers", confirm="hers") == 200, responses[-1]
    assert status(console, "topic?topic=hers", **proof(ADMIN)) == 404

    assert change(ADMIN, "set_password", user="alice", confirm="alice", password="another-password\nsecond line") == 400
    assert change(ADMIN, "set_password?password=another-password", user="alice", confirm="alice") == 400
    assert change(ADMIN, "set_password", user="alice", confirm="alice", password="--another-password") == 200
    assert status(console, "login", "POST", **proof(ALICE)) == 401
    assert status(console, "login", "POST", **proof(("alice", "--another-password"))) == 200

    responses += [ask(console, route, **proof(ADMIN))[1] for route in ("users", "rules")]
    log = context.work / "console.log"
    until("the log", lambda: re.search(r"user password .* alice exit=0 user=admin", log.read_text()))
    assert re.search(r"produce .*forged line.* hers exit=0 user=alice", log.read_text()), log.read_text()
    for secret in (ADMIN[1], ALICE[1], "another-password", "eve-password", "a private body"):
        assert secret not in log.read_text() + "".join(responses), secret

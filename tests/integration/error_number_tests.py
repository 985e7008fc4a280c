# SPDX-License-Identifier: Apache-2.0
"""Errors reach people with the right number, on every way."""
import json
import re

from access_tests import ALICE, call, with_alice
from error_page_tests import NOWHERE, ROOT, entries
from grpc_tests import GROUP, TOPIC, one_broker
from harness.broker import pull_ext, send_ext
from harness.namesrv import NameServer
from harness.runner import test
from harness.tool import gantry
from harness.wait import until
from refusal_tests import refused
from rpc.client import Client, message, status


def title_of(text):
    """What `gantry explain` makes of a message."""
    assert text.count("[GTY-") == 1, text
    return json.loads(gantry(NOWHERE, "explain", "--json", "--", text).stdout)["title"]


def expect(*pairs):
    for text, title in pairs:
        assert title_of(text) == title, (text, title_of(text))


@test("errors.every-request-code-is-refused-with-a-number")
def every_code(context):
    known = {entry["number"] for entry in entries()}
    codes = [int(code) for code in re.findall(r"^\| (\d+) \|", (ROOT / "docs/reference/protocol/request-codes.md").read_text(), re.M)]
    strange = {**pull_ext("Missing", 0, 0), "group": "g", "producerGroup": "p", "clientId": "c", "offset": "7", "key": "k", "namespace": "n"}
    seen = []
    for server in (one_broker(context, "autoCreateSubscriptionGroup=false"), NameServer(context)):
        for code in codes:
            for ext, body in (({}, b"{"), (strange, b"{}")):
                answer = call(server.address, None, code, ext, body)
                if answer.code != 0:
                    numbers = re.findall(r"\[(GTY-\d+)\]", answer.remark)
                    assert len(numbers) == 1 and numbers[0] in known, (code, answer)
                    seen += numbers
    assert len(set(seen)) > 5, set(seen)
    return f"{len(seen)} refusals with {len(set(seen))} numbers"


@test("errors.both-protocols-give-the-same-number")
def protocols(context):
    broker = one_broker(context, "maxMessageSize=4096", "autoCreateTopicEnable=false")
    client = Client(broker.grpc)
    for topic, body, title in ((TOPIC, b"x" * 5000, "The message is too large"), ("Missing", b"x", "The topic does not exist"),
                               ("no name", b"x", "The name is not allowed"),
                               ("SCHEDULE_TOPIC_XXXX", b"x", "The name is reserved")):
        expect((call(broker.address, None, 310, send_ext(topic, 0), body).remark, title),
               (client.call("SendMessage", messages=[message(topic, body)]).status.message, title))


@test("errors.numbers-tell-apart-what-shares-a-response-code")
def same_code(context):
    broker = with_alice(context, {"Topic:Mine": ["Pub"]})
    expect((call(broker.address, ("alice", "wrong"), 310, send_ext("Mine", 0), b"x").remark, "Authentication failed"),
           (call(broker.address, ALICE, 310, send_ext("Other", 0), b"x").remark, "The user is not authorized"))


@test("errors.the-tool-http-and-a-failed-start")
def elsewhere(context):
    names = NameServer(context)
    broker = one_broker(context, f"namesrvAddr={names.address}")
    until("the route", lambda: names.master(TOPIC))
    from_broker = gantry(names.address, "topic", "create", "TBW102", "--update", status=1).stderr
    assert from_broker.endswith("See: gantry explain GTY-203\n"), from_broker
    expect((from_broker, "The name is reserved"),
           (gantry(NOWHERE, "topic", "list", status=4).stderr, "A server is unreachable"),
           (gantry(names.address, "topic", "describe", "Ordes", status=3).stderr, "The topic does not exist"),
           (gantry(names.address, "topic", "list", "--nonsense", status=2).stderr, "The command line is not valid"),
           (gantry(NOWHERE, "explain", "999", status=3).stderr, "The object was not found"),
           (broker.request("PUT", "/v1/members", b"[]")[1]["error"], "The request is malformed"),
           (broker.request("POST", "/v1/members")[1]["error"], "The request is not supported"))
    refused(context.broker(), "[GTY-503]")
    refused(context.broker("flushDiskType=SOMETIMES"), "[GTY-501]")


@test("errors.the-advice-for-a-missing-group-works")
def missing_group(context):
    names = NameServer(context)
    broker = one_broker(context, f"namesrvAddr={names.address}", "autoCreateSubscriptionGroup=false")
    until("the route", lambda: names.master(TOPIC))
    client = Client(broker.grpc)

    def receive():
        return client.answers("ReceiveMessage", client.begin_receive(TOPIC, GROUP))[0]

    def settings():
        group = json.loads(call(broker.address, None, 352, {"group": GROUP}).body)
        return group["retryMaxTimes"], group["consumeMessageOrderly"], group["attributes"]

    advice = re.search(r"`gantry (.*)`", receive().status.message)[1].split()
    gantry(names.address, *advice)
    client.send(TOPIC, b"x")
    assert status(receive()) == "OK"
    assert "already exists" in gantry(names.address, *advice).stdout
    gantry(names.address, *advice, "--retries", 3, status=1)
    assert settings() == (16, False, {}), settings()
    gantry(names.address, *advice, "--retries", 3, "--attribute", "lite.bind.topic=chats", "--update")
    gantry(names.address, *advice, "--delivery", "fifo", "--update")
    assert settings() == (3, True, {"lite.bind.topic": "chats"}), settings()

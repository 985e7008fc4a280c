# SPDX-License-Identifier: Apache-2.0
"""What users of the official gRPC clients see. Each test runs with every language whose client can do it."""

import contextlib
import functools
import socket
import time
from pathlib import Path

from rpc.agent import LANGUAGES, Agent, Refused, agent_of
from wire import remoting
from wire.framework import Skip, check, equal, test, wait, wait_records

SOON = {"type": "CUSTOMIZED", "customizedRetryPolicy": {"next": [1000]}}


def each(name, without=(), denied=False):
    def register(function):
        for language in LANGUAGES:
            if language not in without:
                test(f"{language}.{name}", denied=denied)(functools.partial(lambda it, context: function(context, agent_of(context, it)), language))
    return register


def topic_of(context, kind, queues=1):
    return context.topic("rpc", queues, attributes=f"+message.type={kind}")


def differs(context, why):
    if context.has_apache_proxy:
        raise Skip(f"differs on purpose (ADR 0026): {why}")


def refusal(action):
    try:
        action()
    except Refused as refused:
        return str(refused)
    raise AssertionError("it was not refused")


def dead_letters(context, group):
    with context.to_broker() as broker:
        return [record["body"] for record in wait_records(broker, f"%DLQ%{group}", 1, seconds=90)]


@each("transactions")
def transactions(context, client):
    topic = topic_of(context, "TRANSACTION")
    for end in ("rollback", "commit", "never"):
        client.send(topic, end, end=end)
    equal(client.consume("simple", topic, context.group()).take(2), ["commit", "never"], "after the check")


@each("fields")
def fields(context, client):
    topic = topic_of(context, "NORMAL")
    sent = {"tag": "paid", "key": "order-1", "color": "red", "size": "100"}
    sent["id"] = client.send(topic, "hello", **sent)
    group = context.group()
    equal(client.consume("simple", topic, group).next(), {**sent, "body": "hello", "attempt": "1"}, "message")
    with context.to_broker() as broker:
        wait(lambda: broker.call(14, {"consumerGroup": group, "topic": topic, "queueId": "0"}).ext.get("offset") == "1", "the offset", 60)


def crosses(context, sender, receiver, how):
    topic = topic_of(context, "NORMAL")
    sent = {"tag": "paid", "key": "order-1", "color": "red", "size": "100"}
    attempts = "1" if receiver.language == "rust" else "12"  # its agent gives nothing back
    body = "once" if len(attempts) > 1 else "hello"
    sent["id"] = sender.send(topic, body, **sent)
    consumer = receiver.consume(how, topic, context.group(), filter="paid")
    for attempt in attempts:
        equal(consumer.next(), {**sent, "body": body, "attempt": attempt}, "message")


@each("from-rocketmq-4")
def from_4(context, client):
    crosses(context, agent_of(context, "java4"), client, "simple")


@each("to-rocketmq-4")
def to_4(context, client):
    crosses(context, client, agent_of(context, "java4"), "push")


@each("push", without=["rust"])
def push(context, client):
    topic = topic_of(context, "NORMAL", 8)
    consumer = client.consume("push", topic, context.group())
    sent = [client.send(topic, number) for number in range(40)]
    equal(sorted(consumer.take(40, "id")), sorted(sent), "ids")


@each("push-fails-until-dead", without=["rust"])
def push_fails(context, client):
    topic, group = topic_of(context, "NORMAL"), context.group(retryMaxTimes=2, groupRetryPolicy=SOON)
    client.send(topic, "fail")
    began = time.monotonic()
    equal(client.consume("push", topic, group).take(3, "attempt"), ["1", "2", "3"], "attempts")
    # With the proxy, Node does not wait (ADR 0026).
    check(time.monotonic() - began >= 2 or context.has_apache_proxy, "the retries came early")
    equal(dead_letters(context, group), [b"fail"], "dead letters")


@each("change-invisible-duration", without=["rust"])
def change(context, client):
    topic = topic_of(context, "NORMAL")
    client.send(topic, "once")
    equal(client.consume("simple", topic, context.group()).take(2, "attempt"), ["1", "2"], "attempts")


@each("fifo")
def fifo(context, client):
    topic = topic_of(context, "FIFO", 8)
    sent = [f"{group}-{number}" for number in range(10) for group in "abc"]
    for body in sent:
        client.send(topic, body, group=body[0])
    how = "simple" if client.language == "rust" else "push"
    got = client.consume(how, topic, context.group(consumeMessageOrderly=True)).take(len(sent))
    equal(sorted(got, key=lambda body: body[0]), sorted(sent), "the order in each message group")


@each("fifo-waits-for-a-failing-message", without=["rust"])
def fifo_fails(context, client):
    if client.language == "go":
        differs(context, "with the batches of the proxy, this client loses the order")
    if client.language == "node":
        differs(context, "this client does not understand the retry policy as the proxy sends it")
    topic, group = topic_of(context, "FIFO"), context.group(consumeMessageOrderly=True, retryMaxTimes=1, groupRetryPolicy=SOON)
    for body in ("first", "fail", "last"):
        client.send(topic, body, group="g")
    equal(client.consume("push", topic, group).take(4), ["first", "fail", "fail", "last"], "deliveries")
    equal(dead_letters(context, group), [b"fail"], "dead letters")


@each("delay")
def delay(context, client):
    topic = topic_of(context, "DELAY")
    consumer = client.consume("simple", topic, context.group())
    due = int(time.time()) + 5
    client.send(topic, "later", due=due * 1000)
    equal(consumer.take(1), ["later"], "body")
    early_by = 1 if context.has_apache_proxy else 0  # it rounds down to its wheel (ADR 0017)
    check(time.time() >= due - early_by, "it came early", due - time.time())


@each("recall", without=["rust"])
def recall(context, client):
    topic = topic_of(context, "DELAY")
    with context.to_namesrv() as names:
        members = remoting.lenient_json(names.call(105, {"topic": topic}).body)["brokerDatas"][0]["brokerAddrs"]
    for address in members.values():
        with remoting.Connection(address, user=context.admin) as broker:
            equal(broker.call(25, {}, b"recallMessageEnable=true").code, 0, "configuration")
    client.send(topic, "first", due=(int(time.time()) + 1) * 1000)  # starts the producer
    due = (int(time.time()) + 8) * 1000
    client.send(topic, "recalled", due=due, recall=1)
    client.send(topic, "kept", due=due + 2000)
    equal(client.consume("simple", topic, context.group()).take(2), ["first", "kept"], "bodies")


@each("priority", without=["rust"])
def priority(context, client):
    topic = topic_of(context, "PRIORITY", 4)
    for level in (1, 3, 2):
        client.send(topic, level, priority=level)
    equal(client.consume("simple", topic, context.group()).take(3), ["3", "2", "1"], "order")


@each("filters")
def filters(context, client):
    topic = topic_of(context, "NORMAL")
    for color in ("red", "green", "blue"):
        client.send(topic, color, tag=color, color=color)
    by_tag = client.consume("simple", topic, context.group(), filter="red||blue")
    by_sql = client.consume("simple", topic, context.group(), filter="color IN ('green', 'blue')", sql=1)
    equal((by_tag.take(2), by_sql.take(2)), (["red", "blue"], ["green", "blue"]), "bodies")


@each("lite", without=["rust"])
def lite(context, client):
    topic = topic_of(context, "LITE")
    group = context.group(consumeMessageOrderly=True, attributes={"+lite.bind.topic": topic})
    for number in range(6):
        client.send(topic, number, lite=f"chat-{number % 2}")
    equal(client.consume("push", topic, group, lite="chat-1").take(3), ["1", "3", "5"], "bodies")


@test("java.lite-simple-consumer")
def lite_simple(context):
    client, topic = agent_of(context, "java"), topic_of(context, "LITE")
    group = context.group(consumeMessageOrderly=True, attributes={"+lite.bind.topic": topic})
    for number, body in enumerate(("0", "1", "2", "3", "4", "fail")):
        client.send(topic, body, lite=f"chat-{number % 2}")
    consumer = client.consume("simple", topic, group, lite="chat-1")
    equal(consumer.take(4), ["1", "3", "fail", "fail"], "bodies")


@each("large-body")
def large(context, client):
    # The gRPC libraries of the others take 4 MiB for the whole message, and Go's client sends half of that.
    size = {"java": 4 << 20, "go": (2 << 20) - 1024}.get(client.language, (4 << 20) - 1024)
    topic = topic_of(context, "NORMAL")
    client.send(topic, "large", size=size)
    equal(client.consume("simple", topic, context.group()).take(1, "size"), [str(size)], "size")


@each("wrong-type")
def wrong_type(context, client):
    why = refusal(lambda: client.send(topic_of(context, "FIFO"), "plain"))
    check("type" in why.lower(), "the reason", why)


@each("access.wrong-password", denied=True)
def wrong_password(context, client):
    topic = topic_of(context, "NORMAL")
    # With an agent of its own: a Python producer starts despite the refusal, and would be used again.
    forger = Agent(client.language, context.grpc[0], (context.user[0], "wrong"), Path.cwd() / f"forger-{client.language}")
    with contextlib.closing(forger):
        refusal(lambda: forger.send(topic, "forged"))  # Python and Node do not say why
    client.send(topic, "signed")
    with context.to_broker() as broker:
        equal([record["body"] for record in wait_records(broker, topic, 1)], [b"signed"], "stored")


def control(context, command):
    host, port = context.control.rsplit(":", 1)
    with socket.create_connection((host, int(port))) as driver:
        driver.sendall(command.encode() + b"\n")
        equal(driver.makefile().readline(), "ok\n", command)


@test("all.go-on-after-kill-9", slow=True, alone=True)
def killed(context):
    """The leader, or the only broker, dies while every client has long polls and a Telemetry stream."""
    scenes = []
    for language in LANGUAGES:
        with contextlib.suppress(Skip):
            client, topic = agent_of(context, language), topic_of(context, "NORMAL", 2)
            ways = ["simple"] if language == "rust" else ["simple", "push"]
            scenes.append((client, topic, [client.consume(how, topic, context.group()) for how in ways], []))

    def send_to_all(count):
        def sent(client, topic):
            with contextlib.suppress(Refused):
                return client.send(topic, "body")
        for client, topic, _, ids in scenes:
            ids += [wait(lambda: sent(client, topic), f"a send of {client.language}", 120) for _ in range(count)]

    def await_all():
        for _, _, consumers, ids in scenes:
            for consumer in consumers:
                missing = set(ids)
                while missing:
                    missing.discard(consumer.next()["id"])
            ids.clear()

    send_to_all(1)
    await_all()
    send_to_all(20)
    control(context, "kill-leader" if context.members > 1 else "restart kill")
    send_to_all(20)
    await_all()

# SPDX-License-Identifier: Apache-2.0
"""Quotas. The broker's buckets give upper bounds on what passes in a time, and those hold however slow the machine is."""

import collections
import contextlib
import functools
import json
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from access_tests import call
from dedup_tests import batch
from doctor_tests import findings
from grpc_tests import start
from harness import steady_clients
from harness.broker import Load, pull, pull_ext, read_queue, send_ext
from harness.console import ConsoleBrowser, up
from harness.group import Group
from harness.namesrv import NameServer
from harness.quotas import limit, put
from harness.runner import Speed, test
from harness.terminal import Terminal
from harness.tool import gantry
from harness.users import ADMIN, ALICE, FIRST_USER, MEMBERS
from harness.wait import until
from page import example
from rpc import agent
from rpc.client import Client, message, status
from tier_tests import pop, topic_ext
from wire import remoting

FLOW_CONTROL, SEND_REPLY, PUSH_REPLY, GET_QUOTAS = 215, 325, 326, 290012
PULL, HEARTBEAT, SEND_BACK, GET_ALL_GROUPS, RESET_OFFSET, GET_GROUP, SET_REQUEST_MODE = 11, 34, 36, 201, 222, 352, 401
BURST_SECONDS = 1.5  # a full bucket, and the debt
SECURED = ("authenticationEnabled=true", FIRST_USER, MEMBERS)


def with_names(context, *settings, queues=1):
    names = NameServer(context)
    broker = context.broker(f"namesrvAddr={names.address}", *settings)
    start(broker)
    broker.create_topic("T", queues)
    until("the route", lambda: names.master("T"))
    return names, broker


def flood(connection, count, ext=None, body=b"x", code=310):
    """The responses to sends that do not wait for each other."""
    for _ in range(count):
        connection.request(code, ext or send_ext("T", 0), body)
    return [connection.read_frame() for _ in range(count)]


def at_most(rate, began):
    return rate * (time.monotonic() - began + BURST_SECONDS) + 1


def fill(broker, count, queues=1, size=100):
    load = Load(broker, "T", queues=queues, size=size)
    load.run(count)
    load.drain()
    return len(load.acked)


@test("quota.sends-are-delayed-first-and-refused-last")
def sends(context):
    _, broker = with_names(context)
    limit(broker, "topic", "T", sendRate=50)
    began = time.monotonic()
    with broker.connect() as client:
        for _ in range(100):
            assert client.call(310, send_ext("T", 0), b"x").code == 0
        assert at_most(50, began) >= 100
        answers = flood(client, 2000)
        refused = [answer for answer in answers if answer.code != 0]
        assert {answer.code for answer in refused} == {FLOW_CONTROL}
        assert "the quota of topic T is exceeded: sendRate=50 [GTY-113]" in refused[0].remark, refused[0]
        assert len(read_queue(broker, "T", 0)) == 2100 - len(refused) <= at_most(50, began)
        assert broker.metric("gantry_quota_refused_total") == len(refused) and broker.metric("gantry_quota_delayed_total") > 0

        for _ in range(500):
            client.request(310, send_ext("T", 0), b"x", flag=remoting.ONEWAY)
        flood(client, 50, {**send_ext("T", 0), "m": "true"}, batch(*[(b"x", {})] * 10), 320)
        rpc = Client(broker.grpc)
        streams = [rpc.begin("SendMessage", messages=[message("T"), message("T")]) for _ in range(200)]
        assert {status(rpc.answers("SendMessage", stream)[0]) for stream in streams} - {"OK"} == {"TOO_MANY_REQUESTS"}
        assert len(read_queue(broker, "T", 0)) <= at_most(50, began) + 10
        assert {answer.code for answer in flood(client, 500, send_ext("Other", 0))} == {0}
        assert put(broker, "topic", "T").code == 0
        assert {answer.code for answer in flood(client, 500)} == {0}


def replies(is_stored, context):
    _, broker = with_names(context, f"storeReplyMessageEnable={str(is_stored).lower()}")
    limit(broker, "topic", "T", sendRate=50)
    ext, delivered = send_ext("T", 0, remoting.properties_text({"REPLY_TO_CLIENT": "requester"})), []

    def accept_until_closed(requester):
        with contextlib.suppress(EOFError):
            while frame := requester.read_frame(60):
                delivered.append(frame.code)
                requester.send_bytes(remoting.encode_json(0, opaque=frame.header["opaque"], flag=remoting.RESPONSE))

    with broker.connect() as requester, broker.connect() as replier, ThreadPoolExecutor() as threads:
        assert requester.call(34, {}, b'{"clientID":"requester","producerDataSet":[{"groupName":"P"}]}').code == 0
        accepting = threads.submit(accept_until_closed, requester)
        try:
            began = time.monotonic()
            for _ in range(150):
                assert replier.call(SEND_REPLY, ext, b"x").code == 0
            assert at_most(50, began) >= 150
            assert replier.call(310, ext, b"x").code == 0, "the replies have left the quota in debt"
            codes = collections.Counter(response.code for response in flood(replier, 2000, ext, code=SEND_REPLY))
        finally:
            requester.socket.shutdown(socket.SHUT_RD)
        accepting.result()
    assert set(codes) == {0, FLOW_CONTROL} and delivered == [PUSH_REPLY] * (150 + codes[0]), codes
    assert len(delivered) <= at_most(50, began)
    assert len(read_queue(broker, "T", 0)) == 1 + (len(delivered) if is_stored else 0)
    assert broker.metric("gantry_quota_refused_total") == codes[FLOW_CONTROL]
    assert broker.metric("gantry_quota_used_total") == 1 + len(delivered)


test("quota.stored-replies-count-as-sends")(functools.partial(replies, True))
test("quota.unstored-replies-count-as-sends")(functools.partial(replies, False))


@test("quota.a-prefix-shares-one-budget-and-the-default-does-not")
def subjects(context):
    _, broker = with_names(context)
    limit(broker, "topic", "shop%*", sendBytes=1000)
    limit(broker, "topic", "*", sendBytes=1000)
    with broker.connect() as large, broker.connect() as small:
        for first, second, code in (("shop%a", "shop%b", FLOW_CONTROL), ("a", "b", 0)):
            large.request(310, send_ext(first, 0), bytes(500_000))
            # The send creates the topic, and a pull would fail until then.
            until("the large message", lambda first=first: small.call(30, {"topic": first, "queueId": "0"}).ext["offset"] == "1")
            assert small.call(310, send_ext(first, 0), b"x").code == FLOW_CONTROL
            assert small.call(310, send_ext(second, 0), b"x").code == code
        assert small.call(310, {**send_ext("%RETRY%g", 0), "j": "1"}, bytes(500_000)).code == 0
        assert small.call(310, {**send_ext("%RETRY%g", 0), "j": "1"}, b"x").code == 0
        broker.stop()
        assert [large.read_frame().code for _ in range(2)] == [0, 0]


@test("quota.throttled-pulls-take-turns-and-tools-say-why")
def pulls(context):
    queues = 32
    names, broker = with_names(context, queues=queues)
    fill(broker, 200 * queues, queues)
    with broker.connect() as client:
        assert client.call(200, {}, b'{"groupName":"it_reader"}').code == 0
        assert client.call(15, {"consumerGroup": "it_reader", "topic": "T", "queueId": "0", "commitOffset": "0"}).code == 0
        limit(broker, "group", "it_reader", receiveRate=20)
        began, offsets = time.monotonic(), [0] * queues
        asked = {client.request(11, pull_ext("T", queue, 0, suspend=15_000)): queue for queue in range(queues)}
        while min(offsets) == 0:
            answer = client.read_frame()
            queue = asked.pop(answer.header["opaque"])
            assert answer.code == 0, answer
            offsets[queue] = int(answer.ext["nextBeginOffset"])
            asked[client.request(11, pull_ext("T", queue, offsets[queue], suspend=15_000))] = queue
        assert sum(offsets) <= at_most(20, began)
        assert json.loads(gantry(names.address, "--json", "group", "lag", "it_reader").stdout)["throttledBy"] == "group it_reader"
        assert "limited by the quota of group it_reader" in gantry(names.address, "group", "lag", "it_reader").stdout
        assert ("throttled", "group it_reader") in findings(names.address, "--max-wait", "0s")
        assert broker.metric("gantry_quota_throttled_groups") == 1
        assert put(broker, "group", "it_reader").code == 0
        assert {client.read_frame().code for _ in asked} == {0}


@test("quota.a-request-that-waits-in-vain-loses-nothing")
def in_vain(context):
    _, broker = with_names(context, "accessMessageInMemoryMaxRatio=0")
    count = fill(broker, 3, size=100_000)
    with broker.connect() as client:
        for name in ("receiveBytes", "coldReadBytes"):
            limit(broker, "topic", "T", **{name: 100})
            assert len(remoting.decode_records(pull(client, "T", 0, 0, count=1).body)) == 1
            empty = client.call(11, {**pull_ext("T", 0, 1), "sysFlag": "5", "commitOffset": "1"})
            assert (empty.code, empty.ext["nextBeginOffset"]) == (20, "1"), empty
            assert client.call(14, {"consumerGroup": "it_reader", "topic": "T", "queueId": "0"}).ext["offset"] == "1"
            assert pull(client, "T", 0, count).code == 19
            assert pop(client, "takers", "T").code == 210
        assert Client(broker.grpc).receive("T", "by_grpc", wait=1) == []
        assert put(broker, "topic", "T").code == 0
        first = remoting.decode_records(pop(client, "takers", "T").body)[0]
        assert (first["queueOffset"], first["reconsumeTimes"]) == (0, 0), first


@test("quota.tools-do-not-take-a-withheld-message-for-a-missing-one")
def withheld(context):
    names, broker = with_names(context)
    with broker.connect() as client:
        for answer in flood(client, 2, body=bytes(100_000)):
            dead = {"group": "g", "offset": str(int(answer.ext["msgId"][16:], 16)), "delayLevel": "-1", "originTopic": "T"}
            assert client.call(36, dead).code == 0
        until("the route", lambda: names.master("%DLQ%g"))
        limit(broker, "topic", "*", receiveBytes=100)
        assert pull(client, "T", 0, 0).code == 0
    for words in (("message", "get", "--topic", "T", "--queue", "broker-a:0", "--offset", 1), ("dlq", "list", "g")):
        done = gantry(names.address, *words, status=None)
        assert done.returncode not in (0, 3) and "gantry quota list" in done.stderr, done


@test("quota.pops-get-no-more-than-the-rate")
def pops(context):
    _, broker = with_names(context)
    fill(broker, 200)
    limit(broker, "group", "*", receiveRate=40)
    began, offsets = time.monotonic(), []
    with broker.connect() as client:
        while len(offsets) < 100:
            offsets += [record["queueOffset"] for record in remoting.decode_records(pop(client, "g", "T", pollTime="9000").body)]
    assert offsets == list(range(len(offsets))) and len(offsets) <= at_most(40, began)


def secured_set(context):
    group = Group(context, *SECURED)
    start(*group.members)
    leader = group.leader()
    password = b'{"password":"alice-password"}'
    until("her user", lambda: call(leader.address, ADMIN, 3001, {"username": "alice"}, password).code == 0)
    return group, leader, group.followers(leader)[0]


@test("quota.follows-a-user-through-followers-and-failovers")
def users(context):
    group, leader, follower = secured_set(context)
    assert call(leader.address, ADMIN, 17, topic_ext("T")).code == 0
    limit(follower, "user", "*", ADMIN, sendRate=10)
    group.converge()

    def codes(member, user):
        with remoting.Connection(member.address, user=user) as client:
            return {answer.code for answer in flood(client, 300)}

    assert FLOW_CONTROL in codes(follower, ALICE) and codes(follower, ADMIN) == {0}
    rpc = Client(follower.grpc, ALICE)
    streams = [rpc.begin("SendMessage", messages=[message("T")]) for _ in range(300)]
    assert "TOO_MANY_REQUESTS" in {status(rpc.answers("SendMessage", stream)[0]) for stream in streams}
    leader.kill()
    until("the next leader to enforce it", lambda: codes(group.leader(), ALICE) == {0, FLOW_CONTROL})


@test("quota.limits-connections-topics-and-groups")
def counts(context):
    group, leader, follower = secured_set(context)
    limit(leader, "user", "alice", ADMIN, topics=2, groups=1)
    limit(leader, "topic", "shop%*", ADMIN, topics=2)
    with remoting.Connection(leader.address, user=ADMIN) as admin:
        for number in range(4):
            admin.request(310, send_ext(f"shop%{number}", 0), b"x")
        assert sorted(admin.read_frame().code for _ in range(4)) == [0, 0, 16, 16]
    group.converge()
    with remoting.Connection(follower.address, user=ALICE) as alice:
        assert alice.call(17, topic_ext("first")).code == alice.call(310, send_ext("second", 0), b"x").code == 0
        for refused in (alice.call(17, topic_ext("third")), alice.call(310, send_ext("third", 0), b"x")):
            assert refused.code == 16 and "user alice is exceeded: topics=2" in refused.remark, refused
        assert alice.call(17, topic_ext("first", 2)).code == alice.call(215, {"topic": "second"}).code == 0
        assert alice.call(17, topic_ext("third")).code == pop(alice, "one", "first").code - 210 == 0
        assert "groups=1" in pop(alice, "two", "first").remark
        assert "groups=1" in alice.call(200, {}, b'{"groupName":"two"}').remark

    limit(leader, "user", "alice", ADMIN, connections=2)
    rpc = Client(leader.grpc, ALICE)
    rpc.send("first")
    with remoting.Connection(leader.address, user=ALICE) as second, remoting.Connection(leader.address, user=ALICE) as third:
        assert second.call(310, send_ext("first", 0), b"x").code == 0
        assert third.call(310, send_ext("first", 0), b"x").code == FLOW_CONTROL
        assert status(Client(leader.grpc, ALICE).route("first")) == "TOO_MANY_REQUESTS"
        rpc.close()
        until("the free place", lambda: third.call(310, send_ext("first", 0), b"x").code == 0)


@test("quota.every-request-that-creates-a-group-counts-for-its-user")
def group_creations(context):
    _, leader, _ = secured_set(context)
    assert call(leader.address, ADMIN, 17, topic_ext("T")).code == 0
    position = int(call(leader.address, ADMIN, 310, send_ext("T", 0), b"x").ext["msgId"][16:], 16)
    limit(leader, "user", "alice", ADMIN, groups=1)

    def created_by(user, prefix):
        # The broker handles so long a heartbeat in several parts.
        consumers = [{"groupName": f"{prefix}{number}", "messageModel": "CLUSTERING"} for number in range(100)]
        mode = {"topic": "T", "consumerGroup": prefix + "mode", "mode": "POP"}
        with remoting.Connection(leader.address, user=user) as client:
            assert client.call(HEARTBEAT, {}, json.dumps({"clientID": prefix, "consumerDataSet": consumers}).encode()).code == 0
            client.call(PULL, {**pull_ext("T", 0, 0), "consumerGroup": prefix + "pull"})
            pop(client, prefix + "pop", "T")
            client.call(SEND_BACK, {"group": prefix + "back", "offset": str(position), "delayLevel": "1"})
            client.call(310, send_ext(f"%RETRY%{prefix}send", 0), b"x")
            client.call(RESET_OFFSET, {"topic": "T", "group": prefix + "reset", "timestamp": "0", "isForce": "true"})
            client.call(GET_GROUP, {"group": prefix + "config"})
            client.call(SET_REQUEST_MODE, {}, json.dumps(mode).encode())
            assert client.call(310, send_ext("T", 0), b"commits all of that").code == 0
        groups = json.loads(call(leader.address, ADMIN, GET_ALL_GROUPS, {}).body)["subscriptionGroupTable"]
        return [name for name in groups if name.startswith(prefix)]

    assert len(unlimited := created_by(ADMIN, "free_")) == 107, unlimited
    assert (limited := created_by(ALICE, "alice_")) == ["alice_0"], limited


@test("quota.a-connection-beyond-the-limit-completes-its-work")
def beyond_the_limit(context):
    _, leader, _ = secured_set(context)
    assert call(leader.address, ADMIN, 17, topic_ext("T")).code == 0
    rpc, queue = Client(leader.grpc, ALICE), {"topic": "T", "queueId": "0"}
    with remoting.Connection(leader.address, user=ALICE) as admitted, remoting.Connection(leader.address, user=ALICE) as extra:
        rpc.send("T")
        (received,) = rpc.take("T", "by_grpc")
        popped = pop(extra, "by_pop", "T").ext
        assert pull(extra, "T", 0, 0).code == 0
        limit(leader, "user", "alice", ADMIN, connections=1)
        assert pull(admitted, "T", 0, 0).code == 0

        assert status(rpc.ack("by_grpc", received)) == "OK"
        handle = f"0 {popped['popTime']} {popped['invisibleTime']} {popped['reviveQid']} 0 broker-a 0 0"
        assert extra.call(200051, {**queue, "consumerGroup": "by_pop", "offset": "0", "extraInfo": handle}).code == 0
        assert extra.call(15, {**queue, "consumerGroup": "it_reader", "commitOffset": "1"}).code == 0
        for name in ("by_grpc", "by_pop", "it_reader"):
            until(name, lambda name=name: admitted.call(14, {**queue, "consumerGroup": name}).ext.get("offset") == "1")
        assert pull(extra, "T", 0, 0).code == FLOW_CONTROL and status(rpc.route("T")) == "TOO_MANY_REQUESTS"


@test("quota.a-connection-beyond-the-limit-sends-heartbeats-and-owns-no-queues")
def heartbeats_beyond_the_limit(context):
    _, leader, _ = secured_set(context)
    assert call(leader.address, ADMIN, 17, topic_ext("T")).code == 0

    def heartbeat(connection, client, *producer_groups):
        """Returns whether the client must send its subscriptions again."""
        consumer = {"groupName": "G", "messageModel": "CLUSTERING", "subscriptionDataSet": [{"topic": "T", "subString": "*"}]}
        producers = [{"groupName": name} for name in producer_groups]
        body = {"clientID": client, "heartbeatFingerprint": 7, "consumerDataSet": [consumer], "producerDataSet": producers}
        response = connection.call(34, {}, json.dumps(body).encode())
        assert response.code == 0, response
        return response.ext["IS_SUB_CHANGE"] == "true"

    def members():
        return json.loads(call(leader.address, ADMIN, 38, {"consumerGroup": "G"}).body or "{}").get("consumerIdList")

    with remoting.Connection(leader.address, user=ALICE) as extra:
        with remoting.Connection(leader.address, user=ALICE) as admitted:
            assert heartbeat(admitted, "admitted") and not heartbeat(extra, "extra")
            assert members() == ["admitted", "extra"]
            limit(leader, "user", "alice", ADMIN, connections=1)
            assert not heartbeat(admitted, "admitted") and heartbeat(extra, "extra", "P")
            assert members() == ["admitted"]
            assert b'"extra"' in call(leader.address, ADMIN, 204, {"producerGroup": "P"}).body
            rpc = Client(leader.grpc, ALICE)
            assert status(rpc.call("Heartbeat", client_type="PRODUCER")) == "OK"
            assert status(rpc.route("T")) == "TOO_MANY_REQUESTS"
        until("the closed connection", lambda: not members())
        heartbeat(extra, "extra")
        assert members() == ["extra"]


@test("quota.commands-and-bad-input")
def commands(context):
    names, broker = with_names(context)

    def quota(*words, **options):
        return gantry(names.address, "quota", *words, **options)

    def limits():
        return {(each["kind"], each["name"]): each["limits"] for each in json.loads(quota("list", "--json").stdout)["quotas"]}

    until("the feature level", lambda: quota("set", "--topic", "T", "--send-rate", 100, status=None).returncode == 0)
    quota("set", "--topic", "T", "--receive-bytes", "2MiB")
    quota("set", "--group", "shop%*", "--groups", 5, "--receive-rate", 7, "--total")
    quota("set", "--group", "shop%*", "--groups", "none")
    expected = {("topic", "T"): {"sendRate": 100, "receiveBytes": 2 << 20}, ("group", "shop%*"): {"receiveRate": 7}}
    assert limits() == expected and "send-rate 100, receive-bytes 2.0 MiB" in quota("list").stdout
    for value in ("0", "-1", "1.5", "many", str(10**10), str(2**70)):
        assert "from 1 to 1000000000" in quota("set", "--topic", "T", f"--send-rate={value}", status=2).stderr, value
    assert "expected one of receiveRate" in quota("set", "--group", "*", "--send-rate", 1, status=2).stderr
    assert "exactly one of" in quota("set", "--send-rate", 1, status=2).stderr
    assert "final '*'" in quota("set", "--topic", "a*b", "--send-rate", 1, status=2).stderr
    for kind in ("--topic", "--group"):
        quota("set", kind, "typo", "--receive-rate", 1, status=3)
    assert "authenticationEnabled" in quota("set", "--user", "*", "--send-rate", 1, status=1).stderr
    assert "expected 1 to 1000000000" in put(broker, "topic", "T", sendRate=0).remark
    assert "user, topic or group" in put(broker, "queue", "T", sendRate=1).remark
    broker.stop()
    broker.start()
    until("the broker", lambda: names.master("T"))
    assert limits() == expected
    quota("delete", "--topic", "T")
    quota("delete", "--topic", "T", status=3)
    assert list(limits()) == [("group", "shop%*")]


@test("quota.examples-of-the-manual")
def manual(context):
    names = NameServer(context)
    start(context.broker(f"namesrvAddr={names.address}", *SECURED))
    terminal = Terminal(context, NAMESRV_ADDR=names.address, GANTRY_USER=ADMIN[0], GANTRY_PASSWORD=ADMIN[1])
    until("the broker", lambda: terminal.attempt("gantry topic create orders && gantry topic describe orders").returncode == 0)
    terminal.run(example("docs/operations/deduplication.md", "gantry topic create"))
    until("the attribute", lambda: "dedup" in terminal.attempt("gantry topic describe payments").stdout)
    assert "send-rate 100" in terminal.run(example("docs/operations/quotas.md", "gantry quota set"))
    assert [quota["name"] for quota in json.loads(terminal.run("gantry --json quota list"))["quotas"]] == ["*", "shop%*"]


@test("console.browser-manages-quotas", speed=Speed.LONG)
def console(context):
    _, where = up(context)
    browser = ConsoleBrowser(context, where["console"])
    browser.menu("Access", "Quotas")
    browser.click("Set quota")
    browser.submit("Save", "from 1 to 1000000000", kind="topic", name="<b>*", send_rate="0")
    browser.submit("Save", "Messages sent per second: 100", send_rate="100")
    assert browser.column("Quotas", 1) == ["<b>*"]
    browser.click("Edit")
    browser.submit("Save", "Number of topics: 3", send_rate="", topics="3")
    assert [each["limits"] for each in json.loads(call(where["broker"], None, GET_QUOTAS, {}).body)["quotas"]] == [{"topics": 3}]
    browser.assert_accessible("quotas")
    browser.click("Delete")
    browser.submit("Delete", "No quotas yet")


def stock_client_copes(language, context):
    names, broker = with_names(context, queues=4)
    limit(broker, "topic", "T", sendRate=30, receiveRate=25)
    began = time.monotonic()
    client = steady_clients.SteadyClient(context, language, names.address, "T")
    client.wait_for(200)
    lines = client.finish()
    assert not lines.refusals and len(lines.sent) <= at_most(30, began) and len(lines.got) <= at_most(25, began), lines.refusals
    assert set(lines.acked.values()) <= lines.got
    first, last = lines.sent.said_ms[60], lines.sent.said_ms[-1]
    print(f"    {language}: {1000 * (len(lines.sent) - 61) / (last - first):.1f} sends per second at a quota of 30")


def grpc_client_copes(language, context):
    _, broker = with_names(context, "enableTopicMessageTypeCheck=false", queues=4)
    limit(broker, "topic", "T", sendRate=10, receiveRate=10)
    client = steady_clients.grpc_client(context, language, broker.grpc)
    bodies = [str(number) for number in range(50)]
    client.send("T", bodies[0])
    began = time.monotonic()
    for body in bodies[1:]:
        client.send("T", body)
    assert at_most(10, began) >= len(bodies) - 1
    began = time.monotonic()
    assert sorted(client.consume("simple", "T", "g").take(len(bodies)), key=int) == bodies
    assert at_most(10, began) >= len(bodies) and broker.metric("gantry_quota_refused_total") == 0


for each in agent.LANGUAGES:
    test(f"quota.client-grpc-{each}-copes", speed=Speed.HEAVY)(functools.partial(grpc_client_copes, each))
for each in steady_clients.LANGUAGES:
    test(f"quota.client-{each}-copes", speed=Speed.HEAVY)(functools.partial(stock_client_copes, each))

# SPDX-License-Identifier: Apache-2.0
"""The tables that clients can fill, each up to its share of the memory: "Table limits" in docs/reference/limits.md."""
import contextlib
import itertools
import json
import struct
from collections import Counter

from harness.broker import create_topic, pull_ext, send_ext
from harness.limited import MEMORY, Innocent, ask_for_route, assert_within_memory, little, peak_bytes, produce_and_consume
from harness.namesrv import NameServer
from harness.runner import test
from harness.wait import until
from request_limit_tests import heartbeat, pop, registration, topic
from wire import remoting

NO_ROOM = "[GTY-112]"
WIDE = 200  # queues


def encoded(code, ext=None, body=""):
    return remoting.encode_json(code, ext or {}, (body if isinstance(body, str) else json.dumps(body)).encode())


def answers_to(connection, requests):
    """Sends them all at once. The answers come in any order."""
    connection.send_bytes(b"".join(requests))
    answers = []
    while len(answers) < len(requests):
        frame = connection.read_frame()
        assert frame is not None, f"{len(answers)} of {len(requests)} requests were answered"
        if frame.is_response:
            answers.append(frame)
    return answers


def serve_all(connection, requests):
    refusals = [answer for answer in answers_to(connection, requests) if answer.code != 0]
    assert not refusals, f"{len(refusals)} of {len(requests)} requests were refused: {refusals[0]}"


def fill(connection, what, request, at_once, at_most):
    """Sends `request(0)`, `request(1)`, ... until a whole round is refused for lack of room. Returns how many were taken."""
    taken = 0
    for first in itertools.count(0, at_once):
        answers = answers_to(connection, [request(number) for number in range(first, first + at_once)])
        refused = [answer for answer in answers if answer.code != 0]
        for answer in refused:
            assert NO_ROOM in answer.remark, f"{what}: {answer}"
        taken += at_once - len(refused)
        assert taken <= at_most, f"{taken} requests for {what} are taken"
        if len(refused) == at_once:
            assert f"memory budget for {what}" in refused[0].remark, refused[0]
            print(f"    {what}: {taken} requests were taken", flush=True)
            assert taken > 0
            return taken


def commit(group, name, queue):
    return {"consumerGroup": group, "topic": name, "queueId": str(queue), "commitOffset": "0"}


def consumer(client, group, topics):
    return {"clientID": client, "producerDataSet": [], "consumerDataSet": [{
        "groupName": group, "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING",
        "consumeFromWhere": "CONSUME_FROM_LAST_OFFSET",
        "subscriptionDataSet": [{"topic": f"Topic{i}", "subString": "*", "subVersion": 1} for i in range(topics)]}]}


def make_chats(c):
    assert c.call(17, {**topic("1"), "topic": "Chats", "attributes": "+message.type=LITE"}).code == 0
    assert c.call(200, {}, json.dumps({"groupName": "agents", "attributes": {"+lite.bind.topic": "Chats"}}).encode()).code == 0


def subscribe(lites_by_client):
    return [encoded(200071, body={"subscriptionSet": [
        {"action": "PARTIAL_ADD", "clientId": f"client{client}", "group": "agents", "topic": "Chats", "version": 0,
         "liteTopicSet": [f"chat{number:07}" for number in numbers]} for client, numbers in lites_by_client.items()]})]


def pop_lite(c):
    return c.call(200070, {**pop("agents", "Chats"), "clientId": "client0", "maxMsgNum": "32"})


def refused(answer, code):
    assert answer.code == code and NO_ROOM in answer.remark, answer


def fill_groups(c):
    fill(c, "groups", lambda n: encoded(200, body={"groupName": f"greedy{n}"}), 500, MEMORY // 32 // 250)
    refused(c.call(11, {**pull_ext("Wide", 0, 0), "consumerGroup": "one_too_many"}), 26)
    assert c.call(200, {}, b'{"groupName": "greedy0", "retryMaxTimes": 3}').code == 0, "a group can still be changed"


def read_groups_in_pages(c):
    """Each page has the read bans of its own groups, and no others."""
    assert c.call(353, {"group": "greedy0", "topic": "Wide", "readable": "false"}).code == 0
    whole = c.call(201)
    assert whole.code == 1 and "request pages" in whole.remark, whole
    names, total = [], None
    while len(names) != total:
        answer = c.call(201, {"groupSeq": str(len(names)), "maxGroupNum": "2000"})
        assert answer.code == 0 and len(answer.body) < 5 << 20, f"code {answer.code}, {len(answer.body)} bytes"
        page, total = json.loads(answer.body), int(answer.ext["totalGroupNum"])
        assert list(page["forbiddenTable"]) == ["greedy0"] * ("greedy0" in page["subscriptionGroupTable"]), page["forbiddenTable"]
        names += page["subscriptionGroupTable"]
    assert len(set(names)) == total
    assert c.call(353, {"group": "greedy0", "topic": "Wide", "readable": "true"}).code == 0


def await_postponed_digest(broker, c):
    """A digest of a large state takes long, so the next one is not made at once."""
    retries = itertools.count(1)

    def digest():
        return broker.request("GET", "/v1/node")[1]["stateDigest"]

    def digest_after_a_change():
        assert c.call(200, {}, json.dumps({"groupName": "greedy1", "retryMaxTimes": next(retries)}).encode()).code == 0
        return digest()

    until("a digest to be postponed", lambda: digest_after_a_change() is None)
    until("the digest", digest)


def fill_offsets(c):
    fill(c, "offsets", lambda n: encoded(15, commit(f"greedy{n // WIDE}", "Wide", n % WIDE)), 1000, MEMORY // 8 // 256)
    late = "greedy9999"
    refused(c.call(14, commit(late, "Wide", 0)), 1)
    refused(c.call(11, {**pull_ext("Wide", 0, 0), "consumerGroup": late, "sysFlag": "5"}), 1)
    refused(c.call(200050, pop(late, "Wide")), 1)
    refused(c.call(314, {"srcGroup": "greedy0", "destGroup": late, "topic": "Wide"}), 1)
    refused(c.call(222, {"group": late, "topic": "Wide", "timestamp": "-1", "isForce": "true"}), 1)
    assert c.call(15, {**commit("greedy0", "Wide", 0), "commitOffset": "1"}).code == 0, "an offset can still move"


def fill_subscriptions(broker):
    """Those of clients that are online go with their connection. The replicated ones stay."""
    with broker.connect(60) as c:
        fill(c, "clients", lambda n: encoded(34, body=consumer("greedy", f"greedy{n}", 500)), 4, MEMORY // 16 // 250 // 500)
        assert c.call(34, {}, json.dumps(consumer("greedy", "greedy0", 500)).encode()).code == 0, "a known client stays"
    with broker.connect() as c:
        until("the room to be free", lambda: c.call(34, {}, json.dumps(consumer("next", "greedy9998", 500)).encode()).code == 0)
    assert "memory budget for subscriptions" in broker.log_text()


def fill_settings(c):
    most = MEMORY // 64
    fill(c, "read bans", lambda n: encoded(353, {"group": f"{n:0250}", "topic": "W" * 250, "readable": "false"}), 200, most // 500)
    fill(c, "request modes", lambda n: encoded(401, body={"topic": "Wide", "consumerGroup": f"greedy{n}", "mode": "POP"}), 200,
         most // 1000)
    fill(c, "users", lambda n: encoded(3001, {"username": f"user{n}"}, {"password": "x" * 1000}), 200, most // 1000)
    rules = [{"resource": f"Topic:t{i}", "actions": ["Pub"], "decision": "Allow"} for i in range(100)]
    acl = {"subject": "User:user0", "policies": [{"policyType": "Custom", "entries": rules}]}
    refused(c.call(3006, {"subject": "User:user0"}, json.dumps(acl).encode()), 1)


def fill_topics(c):
    def hundred(n):
        return encoded(18, body={"topicConfigList": [
            {"topicName": f"Greedy{n}_{i}", "readQueueNums": 1, "writeQueueNums": 1} for i in range(100)]})

    fill(c, "topics", hundred, 5, MEMORY // 4 // 1000 // 100)
    fill(c, "topics", lambda n: encoded(17, {**topic("1"), "topic": f"Last{n}"}), 1, 100)
    refused(c.call(310, send_ext("OneTooMany", 0), b"x"), 17)
    refused(c.call(17, topic(str(WIDE + 10))), 1)
    assert c.call(17, {**topic(str(WIDE)), "perm": "4"}).code == 0, "a topic can still be changed"


def send_back(c, group):
    """The reserve of the shares is for this: the message comes again, in a new topic that needs a new offset."""
    [record] = remoting.decode_records(c.call(11, pull_ext("Wide", 0, 0)).body)
    answer = c.call(36, {"group": group, "offset": str(record["physicalOffset"]), "delayLevel": "1", "unitMode": "false"})
    assert answer.code == 0, answer
    until("the message to come again", lambda: c.call(200050, pop(group, f"%RETRY%{group}")).code == 0)


@test("limits.all-tables-full")
def tables(context):
    """One after the other in the same process, which then has to start again with all of it."""
    broker = context.broker(inside=little(context))
    broker.start()
    broker.create_topic("Wide", WIDE)
    with Innocent(produce_and_consume(broker)), broker.connect(60) as c:
        assert c.call(310, send_ext("Wide", 0), b"for all").code == 0
        fill_groups(c)
        read_groups_in_pages(c)
        await_postponed_digest(broker, c)
        fill_offsets(c)
        fill_subscriptions(broker)
        fill_settings(c)
        fill_topics(c)
        send_back(c, "greedy9997")
    assert broker.log_text().count("memory budget for topics") == 1, "the log says it once"
    print(f"    {peak_bytes(broker) >> 20} MiB at the peak", flush=True)
    assert_within_memory(broker)
    broker.stop()
    broker.start()
    with broker.connect(60) as c:
        refused(c.call(310, send_ext("OneTooMany", 0), b"x"), 17)
        assert c.call(215, {"topic": "Wide"}).code == 0
        assert c.call(310, send_ext("OneTooMany", 0), b"x").code == 0, "a deleted topic makes room"
        assert c.call(15, commit("greedy9999", "OneTooMany", 0)).code == 0, "and so do its offsets"
    print(f"    {peak_bytes(broker) >> 20} MiB after a restart", flush=True)
    assert_within_memory(broker)


@test("limits.messages-taken-by-pop-in-all")
def leases(context):
    broker = context.broker(inside=little(context))
    broker.start()
    most, queues, each = MEMORY // 8 // 200, 20, 500
    with Innocent(produce_and_consume(broker)), broker.connect(60) as c:
        create_topic(c, "Held", queues)
        for queue in range(queues):
            serve_all(c, [encoded(310, send_ext("Held", queue), "x")] * each)

        def hold_all(group):
            taken = 0
            while True:
                found = [answer for answer in answers_to(c, [encoded(200050, pop(group, "Held"))] * 20) if answer.code == 0]
                if not found:
                    return taken
                taken += sum(int(info.split()[2].count(",")) + 1 for answer in found
                             for info in answer.header["extFields"]["msgOffsetInfo"].split(";"))

        held = [hold_all("greedy0")]
        while held[-1]:
            held.append(hold_all(f"greedy{len(held)}"))
            assert sum(held) < most + 1000, f"{sum(held)} messages are held"
        assert held[0] == queues * each and sum(held) >= most, held
        assert 64 * queues <= held[-3] < 200 * queues, f"late groups get a few messages of each queue: {held}"
        make_chats(c)
        assert answers_to(c, subscribe({0: [0]}))[0].code == 0
        assert c.call(310, send_ext("Chats", 0, "__LITE_TOPIC\x01chat0000000\x02"), b"x").code == 0
        assert pop_lite(c).code == 210
        assert "memory budget for unacknowledged POP messages" in broker.log_text()
        assert c.call(207, {"groupName": "greedy0", "cleanOffset": "true"}).code == 0
        assert hold_all("newcomer") > 0, "a deleted group makes room"
        assert pop_lite(c).code == 0, "the message of a lite topic has waited for that"
    assert_within_memory(broker)


@test("limits.a-refused-heartbeat-keeps-its-client")
def refused_heartbeat(context):
    broker = context.broker("channelExpiredTimeout=3000", inside=little(context))
    broker.start()
    too_much = consumer("steady", "billing", 1)
    too_much["clientID"] = "x" * 100_000
    too_much["producerDataSet"] = [{"groupName": f"p{i}"} for i in range(1000)]
    with Innocent(produce_and_consume(broker)), broker.connect() as c, broker.connect() as silent:
        assert answers_to(c, [encoded(34, body=consumer("steady", "billing", 1))])[0].code == 0
        assert answers_to(silent, [encoded(34, body=consumer("silent", "billing", 1))])[0].code == 0

        def members():
            refused(answers_to(c, [encoded(34, body=too_much)])[0], 1)
            return json.loads(c.call(38, {"consumerGroup": "billing"}).body)["consumerIdList"]

        until("the silent client to expire", lambda: members() == ["steady"])


@test("limits.heartbeats-that-wait")
def waiting_heartbeats(context):
    broker = context.broker(inside=little(context))
    broker.start()
    long = encoded(34, body=heartbeat(2000, 10_000))
    with Innocent(produce_and_consume(broker)), broker.connect(60) as c:
        assert answers_to(c, [long])[0].code == 0
        turned_away = [answer for answer in answers_to(c, [long] * 40) if answer.code != 0]
        assert turned_away and all("memory budget for heartbeats" in answer.remark for answer in turned_away), turned_away[:1]
        assert answers_to(c, [long])[0].code == 0, "those that were taken have made room"
    assert_within_memory(broker)


@test("limits.reports-of-consumers")
def reports(context):
    broker = context.broker(inside=little(context))
    broker.start()
    report = json.dumps({"mqTable": {}, "statusTable": {f"{i:01000}": {"pullRT": 1} for i in range(1000)}}).encode()
    clients = [broker.connect() for _ in range(12)]  # MEMORY // 64 is room for seven such reports

    def shown():
        page = broker.request("GET", "/metrics/exporter")[1]
        return sum(line.startswith("rocketmq_client_consumer_pull_rt{") for line in page.splitlines())

    def await_question(c):
        while (frame := c.read_frame()).code != 307:
            pass
        return frame.header["opaque"]

    with Innocent(produce_and_consume(broker)):
        for number, c in enumerate(clients):
            assert answers_to(c, [encoded(34, body=consumer(f"client{number}", f"group{number}", 1))])[0].code == 0
        assert shown() == 0, "the first scrape only asks"
        for c in clients:
            c.send_bytes(remoting.encode_json(0, body=report, opaque=await_question(c), flag=1))
        until("the reports", shown)  # this scrape may have passed some groups before the reports arrived
        assert (count := shown()) == 7 * 1000, count
    assert "memory budget for reports of consumers" in broker.log_text()
    assert_within_memory(broker)


@test("limits.messages-taken-by-pop-from-one-queue")
def leases_of_a_queue(context):
    broker = context.broker(inside=little(context))
    broker.start()
    with Innocent(produce_and_consume(broker)), broker.connect(60) as c:
        create_topic(c, "Held", 1)
        for _ in range(11):
            serve_all(c, [encoded(310, send_ext("Held", 0), "x")] * 1000)
        taken = 0
        while (answer := c.call(200050, pop("greedy", "Held"))).code == 0:
            taken += len(remoting.decode_records(answer.body))
        assert 10_000 <= taken < 10_000 + 32, f"{taken} messages are held"
    assert_within_memory(broker)


@test("limits.rates-and-counters")
def statistics(context):
    broker = context.broker(inside=little(context))
    broker.start()
    with Innocent(produce_and_consume(broker)), broker.connect(60) as c:
        for first in range(0, 7000, 500):
            serve_all(c, [encoded(310, send_ext(f"T{first + i}", 0), "x") for i in range(500)])
        for group in range(260):
            pulls = [encoded(11, {**pull_ext(f"T{i}", 0, 0), "consumerGroup": f"greedy{group}"}) for i in range(260)]
            serve_all(c, pulls)  # also those that are not counted
        for what in ("counters of groups", "rates of topics and groups"):
            until(f"the table of {what} to be full", lambda: f"memory budget for {what}" in broker.log_text())
    assert_within_memory(broker)


@test("limits.offsets-of-lite-topics")
def lite_offsets(context):
    """They stay when the consumer leaves the lite topic."""
    broker = context.broker(inside=little(context))
    broker.start()
    each = 2000

    def come_and_go(number):
        names = {"clientId": "client", "group": "agents", "topic": "Chats", "version": 0,
                 "liteTopicSet": [f"chat{number}-{i}" for i in range(each)]}
        return encoded(200071, body={"subscriptionSet": [
            {**names, "action": "PARTIAL_ADD", "offsetOption": {"type": "OFFSET", "value": 0}}, {**names, "action": "PARTIAL_REMOVE"}]})

    with Innocent(produce_and_consume(broker)), broker.connect(60) as c:
        make_chats(c)
        fill(c, "offsets of lite topics", come_and_go, 1, MEMORY // 1024 // each)
    assert_within_memory(broker)


@test("limits.lite-topics-and-their-consumers")
def lites(context):
    broker = context.broker(inside=little(context))
    broker.start()
    most = MEMORY // 1024

    def until_refused(c, what, code, at_most, requests, each=1):
        taken = 0
        while True:
            codes = Counter(answer.code for answer in answers_to(c, requests(taken)))
            taken += codes[0] * each
            assert set(codes) <= {0, code} and taken < at_most * 1.05, f"{taken} {what} are taken: {codes}"
            if codes[code]:
                assert taken > at_most * 0.95, f"only {taken} {what} are taken"
                return

    with Innocent(produce_and_consume(broker)), broker.connect(60) as c:
        make_chats(c)
        send = encoded(310, send_ext("Chats", 0, "__LITE_TOPIC\x01chatXXXXXXX\x02"), "x")
        until_refused(c, "lite topics", 2017, most, lambda n: [send.replace(b"XXXXXXX", b"%07d" % i) for i in range(n, n + 1000)])
        few = most // 16
        until_refused(c, "consumers", 2018, few, lambda n: subscribe({i: [i] for i in range(n, n + 100)}), each=100)
        until_refused(c, "subscriptions", 2018, most - few, lambda n: subscribe({n // 1000: range(few + n, few + n + 1000)}), each=1000)
    print(f"    {peak_bytes(broker) >> 20} MiB at the peak", flush=True)
    assert_within_memory(broker)


@test("limits.a-message-of-a-lite-topic-waits-for-room")
def lite_without_room(context):
    broker = context.broker("mappedFileSizeCommitLog=16777216", inside=little(context))
    broker.start()
    frame, body = 1 << 20, bytes(4_000_000)
    unfinished = struct.pack(">II", frame - 4, 8) + bytes(frame - 9)
    with broker.connect() as c, contextlib.ExitStack() as others:
        make_chats(c)
        serve_all(c, subscribe({0: [0]}))
        assert c.call(310, send_ext("Chats", 0, "__LITE_TOPIC\x01chat0000000\x02"), body).code == 0
        # They take nearly all memory of connections, until the broker closes them for not moving.
        for _ in range(MEMORY // 4 // frame - 1):
            others.enter_context(broker.connect()).send_bytes(unfinished)
            c.call(9999)
        answer = c.call(200070, {**pop("agents", "Chats"), "clientId": "client0", "maxMsgNum": "32", "pollTime": "5000"})
    assert answer.code == 0 and body in answer.body, (answer.code, answer.remark)
    until("the log to say that room was short", lambda: "needed too much memory" in broker.log_text())


@test("limits.the-lag-of-many-lite-topics")
def lite_lag(context):
    """It is counted in parts. Each lite topic counts once, and a request that comes later is answered earlier."""
    broker = context.broker()
    broker.start()
    count, counts_max = 100_000, 16
    send = encoded(310, send_ext("Chats", 0, "__LITE_TOPIC\x01chatXXXXXXX\x02"), "x")
    with broker.connect(60) as c:
        make_chats(c)
        for numbers in [range(n, n + 1000) for n in range(0, count, 1000)] + [[0] * 3 + [count - 1] * 2 + [2000]]:
            serve_all(c, [send.replace(b"XXXXXXX", b"%07d" % i) for i in numbers])
        answers = answers_to(c, [encoded(200078, {"group": "agents", "topK": "3"})] * (counts_max + 1))
    refused, *counted = answers
    assert refused.code == 2 and f"{counts_max} consumer lag queries for lite topics are running" in refused.remark, refused
    for lag in (json.loads(answer.body) for answer in counted):
        most = [(one["liteTopic"], one["lagCount"]) for one in lag["lagCountTopK"]]
        assert (lag["totalLagCount"], most) == (count + 6, [("chat0000000", 4), ("chat0099999", 3), ("chat0002000", 2)]), lag


@test("limits.long-names")
def long_names(context):
    """Limits that are numbers of entries hold with the longest names, too."""
    broker = context.broker("lockMaxLiveTime=3600s", inside=little(context))
    broker.start()

    def lock(c, group, client):
        queues = [{"topic": "t" * 200, "brokerName": "b" * 200, "queueId": i} for i in range(1000)]
        return c.call(41, {}, json.dumps({"consumerGroup": group, "clientId": client, "mqSet": queues}).encode())

    with Innocent(produce_and_consume(broker)), broker.connect(60) as c:
        answer = lock(c, "g", "c" * 240)
        assert answer.code == 1 and "641 bytes" in answer.remark, answer
        taken = [len(remoting.lenient_json(lock(c, f"{group:03}", "c" * 237).body)["lockOKMQSet"]) for group in range(101)]
        assert taken == [1000] * 100 + [0], taken
        entry = {"action": "PARTIAL_ADD", "clientId": "c" * 511, "group": "g", "topic": "t", "liteTopicSet": ["a"], "version": 0}
        answer = c.call(200071, {}, json.dumps({"subscriptionSet": [entry]}).encode())
        assert answer.code == 29 and "513 bytes" in answer.remark, answer
        # Only the newest id of a connection is kept.
        for number in range(600):
            producer = {"clientID": f"{number:0500000}", "producerDataSet": [{"groupName": "greedy"}], "consumerDataSet": []}
            assert c.call(34, {}, json.dumps(producer).encode()).code == 0
    assert_within_memory(broker)


@test("limits.tables-of-a-nameserver")
def nameserver(context):
    names = NameServer(context, inside=little(context))

    def register(name, topics):
        return remoting.encode_json(103, *registration(name, topics))

    with remoting.Connection(names.address, 60) as broker, remoting.Connection(names.address, 60) as c:
        assert broker.call(103, *registration("innocent", ["Here", "There"])).code == 0
        with Innocent(ask_for_route(names, "Here")):
            for number in itertools.count():
                [answer] = answers_to(c, [register("greedy", [f"{number:0100}_{i}" for i in range(20_000)])])
                assert answer.code == 0 and number * 20_000 < MEMORY // 3 // 250, f"registration {number}: {answer}"
                if NO_ROOM in answer.remark:
                    break
            assert c.call(105, {"topic": f"{number - 1:0100}_0"}).code == 0
            assert c.call(105, {"topic": f"{number:0100}_9999"}).code == 17
            fill(c, "brokers", lambda n: register(f"greedy{n}", []), 50, 10_000)
            fill(c, "keys", lambda n: encoded(100, {"namespace": "n", "key": f"key{n}", "value": "v" * 100}), 500, 20_000)
            answer = c.call(100, {"namespace": "n", "key": "key0", "value": "v" * 20_000})
            assert answer.code == 1 and "20005 bytes" in answer.remark, answer
            answers_to(c, [encoded(102, {"namespace": "n", "key": f"key{i}"}) for i in range(200)])
            for number in range(20):  # their namespaces go with them
                entry = {"namespace": f"{number:016000}", "key": "k", "value": "v"}
                assert c.call(100, entry).code == 0 and c.call(102, entry).code == 0, number
            answer = broker.call(103, *registration("innocent", ["Here", "There"]))
            assert answer.code == 0 and not answer.remark, f"a known broker stays: {answer}"
    print(f"    {peak_bytes(names) >> 20} MiB at the peak", flush=True)
    assert_within_memory(names)

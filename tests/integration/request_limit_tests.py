# SPDX-License-Identifier: Apache-2.0
"""What one request may ask for, and what clients can make a server keep without many bytes: docs/reference/limits.md."""
import contextlib
import itertools
import json
import re
import select
import socket
import struct
import time
import zlib
from collections import Counter
from pathlib import Path

from harness.broker import pull_ext, send_ext
from harness.limited import MEMORY, Innocent, ask_for_route, assert_within_memory, little, peak_bytes, produce_and_consume
from harness.namesrv import NameServer
from harness.runner import test
from harness.transactions import NO_CHECKS, transactional
from harness.wait import until
from wire import remoting


def heartbeat(groups, subscriptions=0):
    """Of a client with that many groups, the first of which has that many subscriptions."""
    topics = [{"topic": f"Topic{i}", "subString": "*", "subVersion": 1} for i in range(subscriptions)]
    return {"clientID": "greedy", "producerDataSet": [], "consumerDataSet": [
        {"groupName": f"greedy{i}", "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING",
         "consumeFromWhere": "CONSUME_FROM_LAST_OFFSET", "subscriptionDataSet": [] if i else topics} for i in range(groups)]}


def locks(queues):
    return {"consumerGroup": "greedy", "clientId": "greedy",
            "mqSet": [{"topic": "Locked", "brokerName": "broker-a", "queueId": i} for i in range(queues)]}


def topic(queues):
    return {"topic": "Wide", "defaultTopic": "TBW102", "readQueueNums": queues, "writeQueueNums": queues, "perm": "6",
            "topicFilterType": "SINGLE_TAG"}


def pop(group, name, count=32):
    return {"consumerGroup": group, "topic": name, "queueId": "-1", "maxMsgNums": str(count), "invisibleTime": "3600000",
            "pollTime": "0", "bornTime": str(int(time.time() * 1000)), "initMode": "0", "order": "false"}


@test("limits.requests-that-ask-for-much")
def much(context):
    broker = context.broker(inside=little(context))
    broker.start()
    names = [{"topicName": f"{i:0127}"} for i in range(9000)]
    # What is asked for, with which code; the code of the answer, and a word of its reason.
    requests = [
        ("a large body", 34, {}, " " * (2 << 20) + "{}", 1, "2097154"),
        ("a heartbeat of 12 MB", 34, {}, heartbeat(70_000), 1, "2097152"),
        ("groups", 34, {}, heartbeat(2001), 1, "2001 groups"),
        ("subscriptions", 34, {}, heartbeat(1, 10001), 1, "10001 subscriptions"),
        ("as many groups as may be", 34, {}, heartbeat(2000), 0, ""),
        ("locks", 41, {}, locks(5001), 1, "5001 queues"),
        ("as many locks as may be", 41, {}, locks(5000), 0, ""),
        ("unlocks", 42, {}, locks(5001), 1, "5001 queues"),
        ("queues of a topic", 17, topic("10001"), "", 1, "10001"),
        ("queues of a retry topic", 200, {}, {"groupName": "greedy", "retryQueueNums": 10001}, 29, "10001"),
        ("topics", 18, {}, {"topicConfigList": names}, 1, "1048576"),
        ("groups to create", 225, {}, {"groupConfigList": [{"groupName": f"{i:0120}"} for i in range(9000)]}, 1, "1048576"),
    ]
    with Innocent(produce_and_consume(broker)), broker.connect() as greedy:
        for what, code, ext, body, expected, reason in requests:
            answer = greedy.call(code, ext, (body if isinstance(body, str) else json.dumps(body)).encode())
            assert answer.code == expected and reason in answer.remark, f"{what}: {answer}"
    assert_within_memory(broker)


def open_sockets(broker):
    count = 0
    for descriptor in Path(f"/proc/{broker.pid()}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            count += str(descriptor.readlink()).startswith("socket:")
    return count


def http_connections(broker):
    """Those that the broker has not closed."""
    established = "01"
    sockets = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()]
    return sum(s[1].endswith(f":{broker.http_port:04X}") and s[3] == established for s in sockets)


def unread_answer(broker, path):
    """A connection on which the answer has begun to arrive."""
    s = socket.socket()
    s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    s.settimeout(60)
    s.connect((broker.host, broker.http_port))
    s.sendall(f"GET {path} HTTP/1.1\r\n\r\n".encode())
    assert s.recv(12) == b"HTTP/1.1 200"
    return s


@test("limits.scrapes-of-many-groups")
def scrapes(context):
    broker = context.broker("metricsOtelCardinalityLimit=20000", inside=little(context))
    broker.start()
    groups, topics = 2000, [f"Topic{i}" for i in range(10)]
    for name in topics:
        broker.create_topic(name, 8)
    with broker.connect() as c:
        assert c.call(34, {}, json.dumps(heartbeat(groups)).encode()).code == 0
        for name in topics:
            commits = [c.request(15, {"consumerGroup": f"greedy{i}", "topic": name, "queueId": "0", "commitOffset": "0"})
                       for i in range(groups)]
            assert {c.answer_to(opaque, 60).code for opaque in commits} == {0}
        assert c.call(310, send_ext(topics[0], 0), b"for all").code == 0
        with Innocent(produce_and_consume(broker)):
            lag = broker.request("GET", "/v1/lag")[1]["messages"]
            assert groups <= lag < groups + 1000, f"{lag} messages are not consumed"
            for path in ("/metrics", "/metrics/exporter") * 3:
                began = time.monotonic()
                page = broker.request("GET", path)[1]
                series = sum(1 for line in page.splitlines() if line[0] != "#")
                print(f"    {path}: {series} series in {time.monotonic() - began:.2f} s", flush=True)
                left_out = int(re.search(r'gantry_metrics_left_out{.*of="groups".*} (\d+)', page)[1])
                assert 20_000 < series < 20_500 and 0 < left_out < groups, f"{series} series, {left_out} groups are left out"
            deaf = [unread_answer(broker, "/metrics") for _ in range((64 << 20) // len(page) * 2)]
            assert 0 < http_connections(broker) < len(deaf) * 3 // 4, "the largest answers are dropped"
            until("the time to read them to be over", lambda: http_connections(broker) == 0, 90)
    assert broker.log_text().count("omits series of") == 2, "once for each path"
    assert_within_memory(broker)


@test("limits.defaults-serve-5000-topics")
def large_estate(context):
    """With the chart's default memory. Each topic has eight queues and two groups, which have pulled from it."""
    memory, count, queues = 1 << 30, 5000, 8
    broker = context.broker(inside=little(context, memory))
    broker.start()
    with broker.connect(timeout=60) as c:
        for number in range(count):
            topic, groups = f"Topic{number}", [f"group{number}", f"group{(number + 1) % count}"]
            created = {"topic": topic, "defaultTopic": "TBW102", "readQueueNums": str(queues), "writeQueueNums": str(queues),
                       "perm": "6", "topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "false"}
            rounds = ([(17, created, b""), *((200, {}, json.dumps({"groupName": g}).encode()) for g in groups)],
                      [(310, send_ext(topic, 0), b"one")],
                      [(11, {**pull_ext(topic, 0, 0), "consumerGroup": group}, b"") for group in groups],
                      [(15, {"consumerGroup": group, "topic": topic, "queueId": str(queue), "commitOffset": "0"}, b"")
                       for group in groups for queue in range(queues)])
            for requests in rounds:  # a topic's response waits for the registration, so a group's may overtake it
                assert {response.code for response in c.together(requests)} == {0}, topic

    def series(path, name):
        page = broker.request("GET", path)[1]
        left_out = re.findall(r"^gantry_metrics_left_out{.*} (\d+)", page, re.MULTILINE)
        return len(re.findall(rf'^{name}{{.*topic="Topic', page, re.MULTILINE)) if left_out == ["0", "0"] else None

    for path, name, wanted in (("/metrics", "rocketmq_consumer_lag_messages", 2 * count),
                               ("/metrics", "rocketmq_messages_in_total", count),
                               ("/metrics/exporter", "rocketmq_consumer_tps", 2 * count)):
        until(f"{wanted} series of {name}", lambda: series(path, name) == wanted, 90)
    assert broker.metric("gantry_memory_short") == 0 and peak_bytes(broker) < memory // 2
    assert broker.metric("gantry_loop_longest_iteration_seconds") > 0


@test("limits.messages-found-by-key")
def found_by_key(context):
    broker = context.broker(inside=little(context))
    broker.start()
    broker.create_topic("Keys", 1)
    with Innocent(produce_and_consume(broker)), broker.connect() as c:
        for size, expected in ((10, 64), (100_000, 41)):
            for _ in range(70):
                assert c.call(310, send_ext("Keys", 0, f"KEYS\x01size{size}\x02"), bytes(size)).code == 0
            question = {"topic": "Keys", "key": f"size{size}", "maxNum": "1000000", "beginTimestamp": "0",
                        "endTimestamp": str(1 << 60)}
            found = remoting.decode_records(c.call(12, question).body)
            assert len(found) == expected, f"{len(found)} messages of {size} bytes"
            assert max(record["queueOffset"] for record in found) == (69 if size == 10 else 139), "the newest are missing"


@test("limits.pulls-that-wait")
def waiting_pulls(context):
    """As many as may wait, and then one message for all of them."""
    broker = context.broker(inside=little(context))
    broker.start()
    broker.create_topic("Quiet", 1)
    requests = 1000 * remoting.encode_json(11, pull_ext("Quiet", 0, 0, suspend=600_000))
    with Innocent(produce_and_consume(broker)), broker.connect(60) as greedy:
        sent = 0
        while not greedy.pushes:  # answers to pulls
            greedy.send_bytes(requests)
            sent += 1000
            greedy.answer_to(greedy.request(9999))
        assert 20_000 < sent < 200_000 and {answer.code for answer in greedy.pushes} == {19}, sent
        with broker.connect() as producer:
            assert producer.call(310, send_ext("Quiet", 0), b"for all").code == 0
        while len(greedy.pushes) < sent:
            greedy.pushes.append(greedy.read_frame())
        assert {answer.code for answer in greedy.pushes} == {0, 19}
    assert_within_memory(broker)


@test("limits.many-busy-connections")
def busy(context):
    """Each of them has more work for the broker than fits into its turn."""
    broker = context.broker(inside=little(context))
    broker.start()
    broker.create_topic("Quiet", 1)
    requests = 30 * remoting.encode_json(11, pull_ext("Quiet", 0, 0, tags="||".join(map(str, range(5000)))))
    with Innocent(produce_and_consume(broker)):
        greedy = [broker.connect(60) for _ in range(100)]
        for c in greedy:
            c.send_bytes(requests)
        for c in greedy:
            assert [c.read_frame().code for _ in range(30)] == [19] * 30
    assert_within_memory(broker)


@test("limits.many-connections-ask-for-lists")
def lists(context):
    broker = context.broker(inside=little(context))
    broker.start()
    with broker.connect() as c:
        for batch in range(10):
            configs = [{"topicName": f"T{batch}_{i}", "readQueueNums": 1, "writeQueueNums": 1} for i in range(1000)]
            assert c.call(18, {}, json.dumps({"topicConfigList": configs}).encode()).code == 0
    with Innocent(produce_and_consume(broker)):
        greedy = [broker.connect(60) for _ in range(100)]
        for c in greedy:
            c.request(21)
        for c in greedy:
            assert c.read_frame().body.count(b'"topicName":"T') >= 10_000
        greedy[0].send_bytes(remoting.encode_json(21) * 20_000)
        while (answer := greedy[0].read_frame()).code == 0:
            pass
        assert answer.code == 2 and "too many list requests" in answer.remark, answer
        assert greedy[1].call(21).code == 0, "another connection does not wait for all of those"
        greedy[0].close()
    assert_within_memory(broker)


def is_told_of_too_many_pops(connection):
    with contextlib.suppress(ConnectionError, EOFError):
        answer = connection.read_frame()
        return answer and answer.code == 209 and "too many POP requests wait" in answer.remark
    return False


@test("limits.pulls-that-wait-for-room")
def crowded_pulls(context):
    broker = context.broker("mappedFileSizeCommitLog=67108864", inside=little(context))
    broker.start()
    broker.create_topic("Large", 1)
    request = remoting.encode_json(11, pull_ext("Large", 0, 0))
    tags = "||".join(map(str, range(120_000)))
    with_large_filter = remoting.encode_json(11, pull_ext("Large", 0, 0, tags=tags))
    topics = (f"Later{number}" for number in itertools.count())
    with Innocent(produce_and_consume(broker)), broker.connect(60) as c:
        assert c.call(310, send_ext("Large", 0, "TAGS\x011\x02"), bytes(4_000_000)).code == 0
        sockets_before = open_sockets(broker)
        with contextlib.ExitStack() as stack:
            for _ in range(50):
                stack.enter_context(broker.connect()).send_bytes(request * 100)
            until("those who do not read to be closed", lambda: "needed too much memory" in broker.log_text())

        def is_turned_away():
            with contextlib.ExitStack() as deaf, contextlib.suppress(ConnectionError, EOFError, TimeoutError):
                served, sent = select.poll(), 0
                for _ in range(120):
                    # Two pulls join the queue for each that is served, so it grows however slowly this loop runs.
                    for _ in range(100 + 2 * len(served.poll(0)) - sent):
                        client = deaf.enter_context(broker.connect())
                        client.send_bytes(request)
                        served.register(client.socket, select.POLLIN)
                        sent += 1
                    greedy = deaf.enter_context(broker.connect())
                    greedy.send_bytes(with_large_filter + remoting.encode_json(9999, {}))
                    answer = greedy.read_frame()
                    if answer and answer.code == 2 and "too many pulls wait" in answer.remark:
                        return True
            return False

        def pop_is_turned_away():
            """Many groups wait for a message that comes when there is no room for it."""
            name = next(topics)
            broker.create_topic(name, 1)
            with contextlib.ExitStack() as stack, contextlib.suppress(ConnectionError, EOFError):
                producer, *consumers = [stack.enter_context(broker.connect()) for _ in range(56)]
                for group, one in enumerate(consumers):
                    one.request(200050, {**pop(f"greedy{group}", name), "pollTime": "600000", "expType": "TAG", "exp": tags})
                    one.call(9999)
                for _ in range(100):
                    stack.enter_context(broker.connect()).send_bytes(request)
                assert producer.call(310, send_ext(name, 0, "TAGS\x011\x02"), bytes(4_000_000)).code == 0
                return any(map(is_told_of_too_many_pops, consumers))

        until("the room for pulls that wait to be used up", is_turned_away, 300)
        until("the room for pops that wait to be used up", pop_is_turned_away, 300)
        # Until then their responses fill the memory, and the broker may close a connection that sends a large frame.
        until("the broker to drop the closed connections", lambda: open_sockets(broker) <= sockets_before)
        answer = c.call(11, pull_ext("Large", 0, 0, tags="x" * (1 << 20)))
        assert answer.code == 1 and "the header has" in answer.remark, answer
    assert_within_memory(broker)


@test("limits.locks-and-open-transactions-in-all")
def kept(context):
    broker = context.broker(NO_CHECKS, "lockMaxLiveTime=3600s", inside=little(context))
    broker.start()
    broker.create_topic("Half", 1)
    half = send_ext("Half", 0, remoting.properties_text(transactional("KEY", "greedy")))
    halves = 1000 * remoting.encode_json(310, {**half, "a": "greedy", "f": "4"}, b"half")
    with Innocent(produce_and_consume(broker)), broker.connect(60) as greedy:
        taken = []
        for group in range(21):
            answer = greedy.call(41, {}, json.dumps({**locks(5000), "consumerGroup": f"greedy{group}"}).encode())
            taken.append(len(remoting.lenient_json(answer.body)["lockOKMQSet"]))
        assert taken == [5000] * 20 + [0], taken
        sent, codes = 0, Counter()
        while not codes[2]:
            greedy.send_bytes(halves)
            sent += 1000
            greedy.answer_to(greedy.request(9999))
            codes.update(answer.code for answer in greedy.pushes)
            greedy.pushes.clear()
            assert sent <= MEMORY // 8 // 500, f"{sent} open transactions are taken"
        assert set(codes) == {0, 2} and codes[0] > 100_000, codes
    assert_within_memory(broker)


def http_answer(broker, data):
    """The status of the answer to these bytes."""
    with socket.create_connection((broker.host, broker.http_port), 20) as s:
        s.sendall(data)
        return int(s.recv(4096).split()[1])


def files(broker):
    return len(list(Path(f"/proc/{broker.pid()}/fd").iterdir()))


@test("limits.http")
def http(context):
    broker = context.broker(inside=little(context))
    broker.start()
    place = (broker.host, broker.http_port)
    with Innocent(produce_and_consume(broker)):
        assert http_answer(broker, b"PUT /v1/maintenance HTTP/1.1\r\nContent-Length: 1048577\r\n\r\n") == 413
        assert http_answer(broker, b"GET /livez HTTP/1.1\r\n" + b"A: b\r\n" * 3000 + b"\r\n") == 431
        assert http_answer(broker, b"GET /v1/node HTTP/1.1\r\nA: " + b"b" * 17000 + b"\r\n\r\n") == 431
        before = files(broker)
        slow = []
        for _ in range(500):
            slow.append(socket.create_connection(place, 20))
            slow[-1].sendall(b"GET /livez HTTP/1.1\r\n")
        assert broker.request("GET", "/livez")[0] == 200  # the others have been accepted before
        assert files(broker) <= before + 128 + 20, f"{files(broker)} open files, {before} before"
        memory = peak_bytes(broker)
        for _ in range(100):
            slow.append(socket.create_connection(place, 20))
            try:
                slow[-1].sendall(b"PUT /v1/maintenance HTTP/1.1\r\nContent-Length: 1048576\r\n\r\n" + bytes(1 << 20)[:-1])
            except ConnectionError:
                pass  # closed for one that holds less
        for path in ("/livez", "/readyz", "/v1/node"):
            assert broker.request("GET", path)[0] == 200, path
        assert peak_bytes(broker) - memory < 50 << 20, f"{(peak_bytes(broker) - memory) >> 20} MiB for incomplete requests"
        until("requests that do not arrive in time to be cut off", lambda: http_connections(broker) == 0)
    for s in slow:
        s.close()


def registration(name, topics):
    """(header fields, body) of a broker's registration at a NameServer, compressed."""
    ext = {"brokerName": name, "brokerAddr": "127.0.0.1:1", "clusterName": name, "haServerAddr": "", "brokerId": "0",
           "compressed": "true"}
    texts = [b"{}", *(f"{t} 4 4 6 SINGLE_TAG".encode() for t in topics)]
    packed = [struct.pack(">i", len(text)) + text for text in texts]
    packed.insert(1, struct.pack(">i", len(topics)))
    return ext, zlib.compress(b"".join(packed) + struct.pack(">i", 2) + b"[]" + struct.pack(">i", 0), 1)


@test("limits.registrations-at-a-nameserver")
def registrations(context):
    names = NameServer(context, inside=little(context))

    with remoting.Connection(names.address, 60) as broker, remoting.Connection(names.address, 60) as greedy:
        assert broker.call(103, *registration("innocent", ["Here", "There"])).code == 0
        until("the route", lambda: names.master("Here"))
        with Innocent(ask_for_route(names, "Here")):
            ext, body = registration("greedy", [f"T{i}" for i in range(300_001)])
            answer = greedy.call(103, ext, body)
            assert answer.code == 1 and "300001 topics" in answer.remark, answer
            for _ in range(3):  # it comes and goes
                with remoting.Connection(names.address, 60) as large:
                    assert large.call(103, *registration("large", [f"T{i}" for i in range(120_000)])).code == 0
                    assert names.master("T99999"), "the last one by name"
                until("it to be gone", lambda: not names.master("T0"))
            bombs = [zlib.compress(bytes((64 << 20) + 1), 1)] + 20 * [zlib.compress(bytes(250_000_000), 1)]
            waiting = [greedy.request(103, ext, bomb) for bomb in bombs]
            for opaque in waiting:
                answer = greedy.answer_to(opaque)
                assert answer.code == 1 and "inflate" in answer.remark, answer
    assert_within_memory(names)

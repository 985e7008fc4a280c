# SPDX-License-Identifier: Apache-2.0
"""Requests and connections that wait for their turn: docs/reference/limits.md."""
import contextlib
import socket
from collections import Counter

from harness.broker import send_ext
from harness.group import Group
from harness.limited import Innocent, ask_for_route, assert_within_memory, little, produce_and_consume
from harness.namesrv import NameServer
from harness.runner import test
from harness.wait import until
from request_limit_tests import files, registration
from table_limit_tests import answers_to, encoded, pop
from wire import remoting


@test("limits.pops-that-wait")
def waiting_pops(context):
    broker = context.broker(inside=little(context))
    broker.start()
    broker.create_topic("Quiet", 1)
    with Innocent(produce_and_consume(broker)), broker.connect(60) as greedy:
        assert greedy.call(200, {}, b'{"groupName":"greedy"}').code == 0
        sent = 0
        while not greedy.pushes:  # answers to pops
            greedy.send_bytes(1000 * encoded(200050, {**pop("greedy", "Quiet"), "pollTime": "600000"}))
            sent += 1000
            greedy.answer_to(greedy.request(9999))
            assert sent < 200_000, "there is no limit"
        assert sent > 10_000 and {answer.code for answer in greedy.pushes} == {209}, (sent, greedy.pushes[0])
    assert_within_memory(broker)


@test("limits.the-id-of-an-attempt")
def attempt(context):
    """An attempt that is repeated gets its messages again. Any other one has to wait for them."""
    broker = context.broker(inside=little(context))
    broker.start()
    broker.create_topic("Ordered", 1)
    with Innocent(produce_and_consume(broker)), broker.connect() as c:
        assert c.call(200, {}, b'{"groupName":"greedy"}').code == 0
        assert c.call(310, send_ext("Ordered", 0), b"one").code == 0
        for name, expected in (("a" * 128 + "b" * 500_000, 1), ("a" * 128 + "c", 1), ("a" * 127 + "c", 0)):
            answer = c.call(200050, {**pop("greedy", "Ordered"), "order": "true", "attemptId": name})
            assert len(remoting.decode_records(answer.body)) == expected, (name[120:130], answer)
    assert_within_memory(broker)


@test("limits.queries-by-tag-that-wait")
def waiting_queries(context):
    broker = context.broker(inside=little(context))
    broker.start()
    broker.create_topic("Tagged", 1)
    query = encoded(12, {"topic": "Tagged", "key": "A", "indexType": "T", "maxNum": "1", "beginTimestamp": "0", "endTimestamp": str(1 << 60)})
    with Innocent(produce_and_consume(broker)), broker.connect(60) as greedy:
        assert greedy.call(310, send_ext("Tagged", 0, "TAGS\x01A\x02"), b"one").code == 0
        refusal = until("a refusal", lambda: next((a for a in answers_to(greedy, [query] * 2000) if a.code == 2), None))
        assert "64 queries by tag" in refusal.remark, refusal
        assert answers_to(greedy, [query])[0].code == 0, "there is room again"
    assert_within_memory(broker)


@test("limits.silent-connections-to-the-raft-port")
def silent_members(context):
    group = Group(context, inside=lambda: little(context))
    group.start()
    leader = group.leader()
    host, port = leader.raft_address.split(":")
    with Innocent(produce_and_consume(leader)), contextlib.ExitStack() as stack:
        before = files(leader)
        silent = [stack.enter_context(socket.create_connection((host, int(port)), 20)) for _ in range(500)]
        for connection in silent[:-64]:
            while connection.recv(4096):  # the member's hello, and then the end
                pass
        assert files(leader) <= before + 64 + 20, f"{files(leader)} open files, {before} before"
        follower = group.followers(leader)[0]
        follower.kill()
        follower.start()
        group.until("a member to be let in", lambda: group.readiness(follower)[0] == 200)
    assert_within_memory(leader)


@test("limits.http-requests-that-wait")
def waiting_http(context):
    broker = context.broker(inside=little(context))
    broker.start()

    def statuses(path):
        with contextlib.ExitStack() as stack:
            asking = [stack.enter_context(socket.create_connection((broker.host, broker.http_port), 60)) for _ in range(100)]
            for connection in asking:
                connection.sendall(f"GET {path} HTTP/1.1\r\n\r\n".encode())
            assert broker.request("GET", "/livez")[0] == 200
            return Counter(int(connection.recv(4096).split()[1]) for connection in asking)

    with Innocent(produce_and_consume(broker)):
        state = broker.request("GET", "/v1/leadership")[1]["state"]
        found = until("a refusal", lambda: (seen := statuses(f"/v1/leadership?known={state}&waitMillis=200"))[503] and seen)
        assert set(found) == {200, 503} and found[200] >= 32, found
    assert_within_memory(broker)


@test("limits.registrations-that-wait")
def waiting_registrations(context):
    names = NameServer(context, inside=little(context))
    with remoting.Connection(names.address, 60) as c:
        assert c.call(103, *registration("innocent", ["Here", "There"])).code == 0
        with Innocent(ask_for_route(names, "Here")):
            ext, body = registration("greedy", [f"T{i}" for i in range(100_000)])
            answer = c.call(103, {**ext, "brokerAddr": "h" * 299 + ":1"}, registration("greedy", [])[1])
            assert answer.code == 1 and "301 bytes" in answer.remark, answer
            padded = remoting.encode_json(103, ext, body + bytes(4 << 20))
            refusal = until("a refusal", lambda: next((a for a in answers_to(c, [padded] * 16) if a.code == 2), None))
            assert "waiting" in refusal.remark, refusal
    assert_within_memory(names)

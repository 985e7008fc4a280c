# SPDX-License-Identifier: Apache-2.0
"""Everything at once: "Memory pressure" in docs/reference/limits.md. The shares add up to more than the memory."""
import contextlib
import itertools
import json
import socket
import struct
import zlib

from harness.broker import pull_ext, send_ext
from harness.group import Group
from harness.limited import Innocent, ask_for_route, assert_within_memory, little, peak_bytes, produce_and_consume
from harness.namesrv import NameServer
from harness.runner import test
from harness.transactions import NO_CHECKS, transactional
from harness.wait import until
from limit_tests import sent_as_far_as_taken
from request_limit_tests import registration
from snapshot_tests import raft
from table_limit_tests import NO_ROOM, answers_to, commit, consumer, encoded, make_chats, subscribe
from wire import remoting

LONG_TOPIC = "T" * 120
TOO_MANY = (2, 2017, 2018)  # open transactions, lite topics, and subscriptions to them


def flood(connection, what, request, at_once=500):
    """Sends `request(0)`, `request(1)`, ... until one is refused."""
    for first in range(0, 2_000_000, at_once):
        answers = answers_to(connection, [request(number) for number in range(first, first + at_once)])
        if refusal := next((answer for answer in answers if answer.code != 0), None):
            assert NO_ROOM in refusal.remark or refusal.code in TOO_MANY, f"{what}: {refusal}"
            print(f"    {what}: about {first} requests were taken", flush=True)
            return
    raise AssertionError(f"{what}: no request was refused")


def long_group(number):
    return f"{number:0120}"


def fill_with_long_names(c):
    """Long names make the snapshot of the state as large as it gets."""
    queues = [{"topic": "t" * 200, "brokerName": "b" * 200, "queueId": i} for i in range(1000)]
    for group in range(100):
        lock = {"consumerGroup": f"{group:03}", "clientId": "c" * 237, "mqSet": queues}
        assert c.call(41, {}, json.dumps(lock).encode()).code == 0
    flood(c, "read bans", lambda n: encoded(353, {"group": f"{n:0250}", "topic": LONG_TOPIC, "readable": "false"}))
    flood(c, "users", lambda n: encoded(3001, {"username": f"user{n}"}, {"password": "x" * 1000}))
    flood(c, "groups", lambda n: encoded(200, body={"groupName": long_group(n)}))
    flood(c, "offsets", lambda n: encoded(15, commit(long_group(n // 20), LONG_TOPIC, n % 20)))


def fill_with_small_entries(c):
    half = {**send_ext(LONG_TOPIC, 0, remoting.properties_text(transactional("KEY", "greedy"))), "a": "greedy", "f": "4"}
    flood(c, "transactions", lambda _: encoded(310, half, "half"))
    send = encoded(310, send_ext("Chats", 0, f"__LITE_TOPIC\x01{'X' * 64}\x02"), "x")
    flood(c, "lite topics", lambda n: send.replace(b"X" * 64, b"%064d" % n))
    flood(c, "subscriptions", lambda n: subscribe({n: range(n * 100, n * 100 + 100)})[0], 10)


def hold_buffers(stack, address, request_for_much):
    """Frames that do not end, and answers that nobody reads."""
    frame = struct.pack(">ii", (16 << 20) - 4, 100) + bytes((16 << 20) - 9)
    for _ in range(12):
        stack.enter_context(sent_as_far_as_taken(address, frame))
        for _ in range(5):
            deaf = stack.enter_context(socket.socket())
            deaf.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            deaf.connect(address)
            deaf.sendall(request_for_much)


def snapshots(broker):
    return {path.name for path in (broker.store / "raft").glob("state-*[0-9]")}


def read_state(broker):
    """As a backup does. Returns the size."""
    with broker.connect(60) as backup:
        asked = {"end": "-1", "offset": "0"}
        while True:
            piece = backup.call(290004, asked)
            assert piece.code == 0, piece
            asked = {"end": piece.ext["end"], "offset": str(int(asked["offset"]) + len(piece.body))}
            if asked["offset"] == piece.ext["bytes"]:
                return int(asked["offset"])


def everything_at_once(name, *fills):
    @test(f"limits.everything-at-once-{name}")
    def run(context):
        broker = context.broker("mappedFileSizeCommitLog=67108864", NO_CHECKS, inside=little(context))
        broker.start()
        broker.create_topic(LONG_TOPIC, 20)
        broker.create_topic("Large", 1)
        with Innocent(produce_and_consume(broker)), broker.connect(60) as c, contextlib.ExitStack() as stack:
            make_chats(c)
            for _ in range(40):  # the tail cache
                assert c.call(310, send_ext("Large", 0), bytes(4_000_000)).code == 0
            for fill in fills:
                fill(c)
            waiting = stack.enter_context(broker.connect(60))
            while not waiting.pushes:
                waiting.send_bytes(1000 * encoded(11, pull_ext(LONG_TOPIC, 19, 0, suspend=600_000)))
                waiting.answer_to(waiting.request(9999))
            before = snapshots(broker)
            for code in (21, 43, 201):  # all topics, offsets and groups
                stack.enter_context(sent_as_far_as_taken((broker.host, broker.port), encoded(code) * 3))
            hold_buffers(stack, (broker.host, broker.port), encoded(11, pull_ext("Large", 0, 0)))
            print(f"    a backup has read a state of {read_state(broker) >> 20} MiB", flush=True)
            until("a snapshot of all that", lambda: snapshots(broker) - before, 600)
            print(f"    {peak_bytes(broker) >> 20} MiB at the peak", flush=True)
            assert_within_memory(broker)
            assert "memory pressure: the growth" in broker.log_text() and broker.metric("gantry_memory_short") == 1
            with broker.connect() as newcomer:
                [answer] = answers_to(newcomer, [encoded(34, body=consumer("newcomer", "agents", 3))])
                assert answer.code == 0, f"clients still come: {answer}"
        broker.kill()
        broker.start()
        with broker.connect() as c, contextlib.ExitStack() as stack:
            # A state that was just loaded is more compact, and may leave memory to spare.
            hold_buffers(stack, (broker.host, broker.port), b"")
            until("memory to be short again", lambda: broker.metric("gantry_memory_short"))
            # More than a thirty-second of their share, which is all that other tables may grow by.
            returning = [encoded(34, body=consumer(f"client{i}", group, 5000)) for i, group in enumerate(("agents", "it_reader"))]
            assert [answer.code for answer in answers_to(c, returning)] == [0, 0], "clients come back"
        print(f"    {peak_bytes(broker) >> 20} MiB after a restart", flush=True)
        assert_within_memory(broker)


everything_at_once("with-long-names", fill_with_long_names, fill_with_small_entries)
everything_at_once("with-small-entries", fill_with_small_entries)


@test("limits.everything-at-once-in-a-broker-set")
def broker_set(context):
    """With full tables and buffers, a leader sends its state to a member that has full tables and buffers too, and serves
    a backup. That member does not vote, so that the test does not depend on who leads on a busy machine."""
    group = Group.of_one(context, "mappedFileSizeCommitLog=67108864", "fileReservedTime=0", NO_CHECKS,
                         inside=lambda: little(context))
    late = group.add_empty()
    group.start()
    leader = group.leader()
    assert group.ask_leader("PUT", "/v1/members", {"address": late.raft_address})[0] == 200
    leader.create_topic(LONG_TOPIC, 20)
    leader.create_topic("Large", 1)
    with Innocent(produce_and_consume(leader)), leader.connect(60) as c:
        make_chats(c)
        fill_with_long_names(c)
        fill_with_small_entries(c)
        full = raft(leader)["committed"]
        until("the member to have all that", lambda: raft(late)["committed"] >= full, 600)
        late.stop()
        end = raft(leader)["committed"]
        for _ in range(40):
            assert c.call(310, send_ext("Large", 0), bytes(4_000_000)).code == 0
        # All lite topics and open transactions go with it.
        until("the log that it needs to be deleted", lambda: c.call(329).code == 0 and raft(leader)["begin"] > end, 600)
    with contextlib.ExitStack() as stack:
        leader.pause()  # so that the buffers of both are full when the snapshot is sent
        late.start()
        hold_buffers(stack, (late.host, late.port), b"")
        leader.resume()
        hold_buffers(stack, (leader.host, leader.port), b"")
        size = read_state(leader)
        until("the snapshot to be installed", lambda: raft(late)["begin"] > end, 600)
        group.converge(600)  # after computing a digest, a member reports no new one for twenty times as long
    peaks = ", ".join(str(peak_bytes(member) >> 20) for member in group.members)
    print(f"    a state of {size >> 20} MiB; at the peak: {peaks} MiB", flush=True)
    for member in group.members:
        assert_within_memory(member)


@test("limits.large-messages-that-wait-in-the-log")
def large_and_waiting(context):
    """The broker reads them by itself before it deletes their files."""
    broker = context.broker("mappedFileSizeCommitLog=67108864", "fileReservedTime=1", NO_CHECKS,
                            "timerMaxDelaySec=86400", inside=little(context))
    broker.start()
    broker.create_topic("Large", 1)
    half = {**send_ext("Large", 0, remoting.properties_text(transactional("KEY", "greedy"))), "a": "greedy", "f": "4"}
    with Innocent(produce_and_consume(broker)), broker.connect(60) as c:
        for ext in [half] * 70 + [send_ext("Large", 0, "TIMER_DELAY_SEC\x013600\x02")] * 70:
            answer = c.call(310, ext, bytes(4_000_000))
            assert answer.code == 0, answer
        end = raft(broker)["committed"] - (64 << 20)
        assert c.call(25, {}, b"fileReservedTime=0\n").code == 0
        until("their files to be deleted", lambda: c.call(329).code == 0 and raft(broker)["begin"] >= end, 600)
    print(f"    {peak_bytes(broker) >> 20} MiB at the peak", flush=True)
    assert_within_memory(broker)


@test("limits.everything-at-once-at-a-nameserver")
def nameserver(context):
    names = NameServer(context, inside=little(context))
    host, port = names.address.split(":")
    with remoting.Connection(names.address, 60) as c, contextlib.ExitStack() as stack:
        assert c.call(103, *registration("innocent", ["Here", "There"])).code == 0
        with Innocent(ask_for_route(names, "Here")):
            for number in itertools.count():
                if c.call(103, *registration("greedy", [f"{number:0100}_{i}" for i in range(20_000)])).remark:
                    break
            for first in range(0, 60_000, 1000):  # the cache of routes
                answers_to(c, [encoded(105, {"topic": f"{i // 20_000:0100}_{i % 20_000}"}) for i in range(first, first + 1000)])
            ext, largest = registration("greedy", [f"{i:0127}" for i in range(300_000)])
            assert "do not fit into a response" in c.call(206).remark
            swelling = b'{"filterServerList":[' + b'"",' * 5_000_000 + b'""]}'
            answer = c.call(103, {**ext, "compressed": "false"}, swelling)
            assert answer.code == 2 and "reading this registration may take" in answer.remark, answer
            hold_buffers(stack, (host, int(port)), encoded(206))
            stored = zlib.compress(bytes(15 << 20), 0)
            for body in [largest] * 2 + [stored] * 6:
                stack.enter_context(sent_as_far_as_taken((host, int(port)), remoting.encode_json(103, ext, body)))
            until("the registrations to be read", lambda: "waiting" not in (c.call(103, ext, largest).remark or ""), 120)
    print(f"    {peak_bytes(names) >> 20} MiB at the peak", flush=True)
    assert_within_memory(names)

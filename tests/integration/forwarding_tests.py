# SPDX-License-Identifier: Apache-2.0
"""What a member forwards to the leader after a stall, after a restart, and while it stops."""
import signal
import time

from grpc_tests import TOPIC, broker_set
from harness.broker import pull_ext, read_queue, send_ext
from harness.runner import test
from harness.wait import until
from rpc.client import Client, message, status
from wire import remoting

UNAVAILABLE = 14
FORWARDS = "forwardAfterStopMillis=80000"


def leading(members):
    return until("a leader", lambda: next((m for m in members if m.request("GET", "/v1/leadership")[1]["leading"]), None))


def send(connection, body):
    return connection.call(310, send_ext(TOPIC, 0), body).code


def stalled(context, choose):
    group, leader, follower = broker_set(context)
    member = choose(leader, follower)
    known, grpc = member.connect(), Client(member.grpc)
    assert send(known, b"created") == 0
    grpc.route(TOPIC)
    member.pause()
    connections = [known, *(member.connect() for _ in range(3))]
    stale = [connection.request(310, send_ext(TOPIC, 0), b"stale") for connection in connections]
    stale_call = grpc.begin("SendMessage", messages=[message(TOPIC, b"stale")])
    successor = leading(group.followers(member))
    with successor.connect() as connection:
        assert [send(connection, body) for body in (b"paid", b"shipped")] == [0, 0]
    time.sleep(1.5)
    member.resume()
    assert [c.answer_to(opaque).code for c, opaque in zip(connections, stale, strict=True)] == [UNAVAILABLE] * 4
    assert status(grpc.answers("SendMessage", stale_call)[0]) == "INTERNAL_SERVER_ERROR"
    until("forwarding to resume", lambda: send(known, b"refunded") == 0)
    assert list(read_queue(group.leader(), TOPIC, 0).values()) == [b"created", b"paid", b"shipped", b"refunded"]


@test("forwarding.not-of-sends-that-waited-at-a-stalled-leader")
def stalled_leader(context):
    stalled(context, lambda leader, _: leader)


@test("forwarding.not-of-sends-that-waited-at-a-stalled-follower")
def stalled_follower(context):
    stalled(context, lambda _, follower: follower)


def stopping_leader(context):
    group, leader, _ = broker_set(context, FORWARDS)
    connection = leader.connect()
    assert send(connection, b"before") == 0
    leader.process.send_signal(signal.SIGTERM)
    until("the store to be closed", lambda: "the store is closed" in leader.log_text())
    assert not (leader.store / "abort").exists()
    return group, leader, connection


@test("forwarding.by-a-stopped-leader-until-its-clients-leave")
def until_clients_leave(context):
    group, leader, connection = stopping_leader(context)
    files = {path: path.stat().st_mtime_ns for path in leader.store.rglob("*")}
    long_poll = connection.request(11, pull_ext(TOPIC, 0, 1, suspend=20_000))
    time.sleep(3.5)  # longer than other forwarded requests may take
    with leader.connect() as late:
        assert send(late, b"after") == 0
    assert [record["body"] for record in remoting.decode_records(connection.answer_to(long_poll).body)] == [b"after"]
    assert Client(leader.grpc).send(TOPIC, b"over gRPC")
    assert connection.call(30, {"topic": TOPIC, "queueId": "0"}).ext["offset"] == "3"
    assert connection.call(25, {}, b"traceOn=false").code == UNAVAILABLE, "another member was configured"
    connection.close()
    assert leader.process.wait(30) == 0
    assert files == {path: path.stat().st_mtime_ns for path in leader.store.rglob("*")}, "the closed store was written"
    leader.start()
    group.converge()


@test("forwarding.by-a-stopped-leader-until-a-second-signal")
def until_second_signal(context):
    _, leader, connection = stopping_leader(context)
    assert send(connection, b"after") == 0
    leader.stop(30)


@test("forwarding.by-a-stopped-leader-is-bounded")
def bounded(context):
    _, leader, _ = broker_set(context, "forwardAfterStopMillis=500")
    with leader.connect() as connection:
        assert send(connection, b"before") == 0
        leader.stop(30)
    assert "the store is closed" in leader.log_text()


@test("forwarding.by-no-other-member-that-stops")
def others(context):
    group, leader, follower = broker_set(context, FORWARDS)
    with follower.connect() as connection:
        assert send(connection, b"forwarded") == 0
        follower.stop(30)
    follower.start()
    group.converge()
    with follower.connect() as connection:
        assert send(connection, b"forwarded") == 0
    leader.stop(30)  # only another member is connected to it
    assert "the store is closed" not in leader.log_text() + follower.log_text()


@test("forwarding.by-a-restarted-member-at-once")
def restarted(context):
    _, _, follower = broker_set(context)
    follower.kill()
    follower.start()
    with follower.connect() as connection:
        assert send(connection, b"first") == 0

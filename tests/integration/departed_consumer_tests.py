# SPDX-License-Identifier: Apache-2.0
"""The leader drops the long polls of a consumer that is gone, also if another broker has forwarded them."""
import json
import signal
import time

from forwarding_tests import leading
from grpc_tests import GROUP, TOPIC, broker_set, start
from harness.broker import pull_ext
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.wait import until
from rpc.client import Client as GrpcClient
from waiting_tests import Client, done
from wire import remoting

POP, NOTIFICATION, POLLING_INFO, LITE_POP = 200050, 200054, 200055, 200070
POLL_MS = 60_000
# Shorter than any poll of these tests, so that a poll which times out fails them.
DROP_SECONDS = 15


def poll_fields(group=GROUP, topic=TOPIC, poll_ms=POLL_MS):
    return {"consumerGroup": group, "topic": topic, "queueId": "-1", "maxMsgNums": "32", "invisibleTime": "3600000",
            "initMode": "0", "pollTime": str(poll_ms), "bornTime": str(int(time.time() * 1000))}


def await_polls(client, count, group=GROUP):
    fields = {"consumerGroup": group, "topic": TOPIC, "queueId": "-1"}
    until(f"{count} polls", lambda: done(client.call(POLLING_INFO, fields)).ext["pollingNum"] == str(count), DROP_SECONDS)


def delivered(response):
    return [(record["body"], record["reconsumeTimes"]) for record in remoting.decode_records(done(response).body)]


@test("departed.pops-and-notifications-through-a-follower")
def pops(context):
    _, leader, follower = broker_set(context)
    admin, closing, leaving, staying = Client(leader), follower.connect(), follower.connect(), follower.connect()
    for code in (POP, NOTIFICATION):
        closing.request(code, poll_fields())
    left, other = leaving.request(POP, poll_fields()), leaving.request(POP, poll_fields("other"))
    await_polls(admin, 3)
    await_polls(admin, 1, "other")
    waiting = staying.request(POP, poll_fields())
    await_polls(admin, 4)
    closing.close()
    await_polls(admin, 2)
    leaving.request(35, {"clientID": "c", "consumerGroup": GROUP})
    assert leaving.answer_to(left).code == 210
    admin.send(TOPIC, b"job")
    assert delivered(staying.answer_to(waiting)) == delivered(leaving.answer_to(other)) == [(b"job", 0)]


@test("departed.lite-polls-through-a-follower", speed=Speed.LONG)
def lite_polls(context):
    _, leader, follower = broker_set(context)
    admin, closing = Client(leader), follower.connect()
    admin.queues("Chats", 1, 1, "+message.type=LITE")
    admin.group("readers", attributes={"+lite.bind.topic": "Chats"})
    subscription = {"action": "PARTIAL_ADD", "clientId": "c", "group": "readers", "topic": "Chats", "liteTopicSet": ["a"]}
    done(admin.call(200071, {}, json.dumps({"subscriptionSet": [subscription]}).encode()))
    fields = {**poll_fields("readers", "Chats"), "clientId": "c", "maxMsgNum": "32"}
    closing.request(LITE_POP, fields)
    closing.request(POP, poll_fields())  # the broker counts only these
    await_polls(admin, 1)
    closing.close()
    await_polls(admin, 0)
    admin.send("Chats", b"hello", __LITE_TOPIC="a")
    assert delivered(admin.call(LITE_POP, fields)) == [(b"hello", 0)]


@test("departed.pulls-through-a-stopped-leader", speed=Speed.LONG)
def pulls(context):
    group, stopped, _ = broker_set(context, "forwardAfterStopMillis=80000")
    keeps_it_running = Client(stopped)
    keeps_it_running.send(TOPIC, b"before")
    stopped.process.send_signal(signal.SIGTERM)
    until("the store to be closed", lambda: "the store is closed" in stopped.log_text())
    leader = leading(group.followers(stopped))
    closing = stopped.connect()

    def held():
        lines = leader.request("GET", "/metrics")[1].splitlines()
        return sum(float(line.split()[-1]) for line in lines if 'processor="pull_held"' in line)

    closing.request(11, pull_ext(TOPIC, 0, 1, suspend=POLL_MS))
    until("the pull to wait", lambda: held() == 1)
    closing.close()
    until("the pull to be dropped", lambda: held() == 0, DROP_SECONDS)


def check_cancelled_receives(entry, leader):
    admin, gone, running = Client(leader), GrpcClient(entry.grpc), GrpcClient(entry.grpc)
    admin.group(GROUP)
    streams = [gone.begin_receive(TOPIC, GROUP, wait=20) for _ in range(3)]
    await_polls(admin, 3)
    gone.connection.cancel(streams[0])
    await_polls(admin, 2)
    waiting = running.begin_receive(TOPIC, GROUP, wait=20)
    await_polls(admin, 3)
    gone.close()
    await_polls(admin, 1)
    admin.send(TOPIC, b"job")
    assert [(one.body, one.system_properties.delivery_attempt) for one in running.received(waiting)] == [(b"job", 1)]


@test("departed.grpc-receives-through-a-follower", speed=Speed.LONG)
def grpc_follower(context):
    _, leader, follower = broker_set(context)
    check_cancelled_receives(follower, leader)


@test("departed.grpc-receives-through-another-set")
def grpc_other_set(context):
    names = NameServer(context)
    leader, other = (context.broker(f"brokerName={name}", f"namesrvAddr={names.address}", store=name)
                     for name in ("broker-a", "b"))
    start(leader, other)
    leader.create_topic(TOPIC, 1)
    with remoting.Connection(names.address) as routes:
        until("the route", lambda: routes.call(105, {"topic": TOPIC}).code == 0)
    check_cancelled_receives(other, leader)

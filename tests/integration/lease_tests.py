# SPDX-License-Identifier: Apache-2.0
"""The messages of a gRPC push consumer are renewed while that consumer is alive and has them."""
import time
import zlib

from grpc_tests import GROUP, TOPIC, broker_set, one_broker
from harness.broker import send_ext
from harness.runner import Speed, test
from harness.wait import until
from rpc import http2
from rpc.client import SERVICE, Client, message, ok, protocol, time_of
from wire import remoting

GOAWAY = 7
SHORT = "defaultInvisibleTimeMills=3000"


def push_consumer(address):
    client = Client(address)
    ok(client.introduce(TOPIC, GROUP, kind="PUSH_CONSUMER"))
    return client


def heartbeat(client):
    ok(client.call("Heartbeat", group={"name": GROUP}, client_type="PUSH_CONSUMER"))


def take_one(client):
    client.send(TOPIC, b"held")
    return client.take(TOPIC, GROUP, auto_renew=True)[0]


def stays_hidden(other, meanwhile):
    """For more than two invisible times."""
    for _ in range(7):
        meanwhile()
        assert other.receive(TOPIC, GROUP, wait=1) == [], "another consumer has got the message"


@test("leases.end-with-the-telemetry-stream-of-a-pooled-connection")
def pooled(context):
    broker = one_broker(context, SHORT)
    client, other = push_consumer(broker.grpc), Client(broker.grpc)
    take_one(client)
    client.connection.cancel(client.telemetry)  # as a proxy does with an idle stream
    stays_hidden(other, lambda: heartbeat(client))
    client.telemetry = None
    ok(client.introduce(TOPIC, GROUP, kind="PUSH_CONSUMER"))
    stays_hidden(other, lambda: heartbeat(client))
    client.connection.cancel(client.telemetry)
    assert other.take(TOPIC, GROUP)[0].body == b"held"


@test("leases.outlive-the-connection-and-the-member-of-their-call")
def spread(context):
    _, leader, follower = broker_set(context, SHORT, "channelExpiredTimeout=4000")
    client, other = push_consumer(leader.grpc), Client(leader.grpc)
    per_call = Client(follower.grpc, client_id=client.id)
    take_one(per_call)
    per_call.close()
    for _ in range(2):
        stays_hidden(other, lambda: heartbeat(client))
    client.close()
    assert other.take(TOPIC, GROUP)[0].body == b"held"


@test("leases.end-when-heartbeats-stop")
def silent(context):
    broker = one_broker(context, SHORT, "channelExpiredTimeout=2000")
    client = push_consumer(broker.grpc)
    take_one(client)
    assert Client(broker.grpc).take(TOPIC, GROUP)[0].body == b"held"


@test("leases.of-a-response-that-may-have-missed-its-deadline", speed=Speed.LONG)
def missed_deadline(context):
    """Only one consumer shows in time that it has its response. All keep sending heartbeats afterwards."""
    broker = one_broker(context)
    consumers = awake, paused, deaf, reset, cancelling = [push_consumer(broker.grpc) for _ in range(5)]
    other = Client(broker.grpc)
    other.send(TOPIC, b"kept")
    awake.take(TOPIC, GROUP, auto_renew=True)
    time.sleep(1)
    heartbeat(awake)

    def respond_to(client, body, timeout):
        """Returns the stream once the response is written. The client has read nothing after it."""
        ok(other.call("SendMessage", messages=[message(TOPIC, body)]))
        request = protocol().ReceiveMessageRequest(
            group={"name": GROUP}, batch_size=1, auto_renew=True, long_polling_timeout=time_of(1),
            message_queue={"topic": {"name": TOPIC}, "id": -1, "broker": {"name": "broker-a"}})
        stream = client.connection.open(SERVICE + "ReceiveMessage", {**client.headers, "grpc-timeout": timeout})
        client.connection.write(stream, http2.prefixed(request.SerializeToString()), last=True)
        assert [one.body for one in client.received(stream)] == [body]
        return stream

    respond_to(paused, b"paused", "2S")
    respond_to(deaf, b"deaf", "3S")
    time.sleep(1)
    deaf.begin("Heartbeat", group={"name": GROUP})
    lost_connection = Client(broker.grpc, client_id=reset.id)
    respond_to(lost_connection, b"reset", "30S")
    lost_connection.close()
    assert reset.receive(TOPIC, GROUP, wait=0, auto_renew=True) == []
    cancelling.connection.cancel(respond_to(cancelling, b"cancelled", "30S"))
    time.sleep(3)
    found = []

    def redelivered():
        for client in consumers:
            heartbeat(client)
        found.extend(one.body for one in other.receive(TOPIC, GROUP, invisible=600))
        return len(found) >= 4

    until("the redeliveries", redelivered, 170)
    assert sorted(found) == [b"cancelled", b"deaf", b"paused", b"reset"], found


@test("grpc.oversized-headers-fail-only-their-call")
def headers(context):
    client = Client(one_broker(context).grpc)
    waiting = client.begin_receive(TOPIC, GROUP, wait=20)
    stream = client.connection.open(SERVICE + "Heartbeat", {**client.headers, "baggage": "x" * 9000, "more": "x" * 6000,
                                                           **{f"x-{number}": "" for number in range(128)}})
    assert list(client.connection.messages(stream)) == []
    client.send(TOPIC, b"after")
    assert [one.body for one in client.received(waiting)] == [b"after"]


@test("grpc.a-stop-sends-goaway-and-ends-long-polls-without-an-error")
def stop(context):
    _, _, follower = broker_set(context)
    client = Client(follower.grpc)
    waiting = client.begin_receive(TOPIC, GROUP, wait=20)
    ok(client.route(TOPIC))
    follower.stop()
    while client.connection.read_frame()[0] != GOAWAY:
        assert waiting not in client.connection.ended
    assert client.received(waiting) == []


@test("grpc.long-polls-leave-a-leader-that-does-not-answer")
def lost_host(context):
    group, leader, follower = broker_set(context)
    client = Client(follower.grpc)
    client.send(TOPIC, b"first")
    ok(client.ack(GROUP, *client.take(TOPIC, GROUP)))
    waiting = client.begin_receive(TOPIC, GROUP, wait=20)
    ok(client.route(TOPIC))
    leader.pause()  # its connections stay open
    rest = group.followers(leader)
    successor = until("a new leader", lambda: next((m for m in rest if m.request("GET", "/v1/leadership")[1]["leading"]), None))
    Client(successor.grpc).send(TOPIC, b"second")
    assert [one.body for one in client.received(waiting)] == [b"second"]


@test("grpc.messages-that-exceed-a-response-return-during-a-leadership-transfer")
def surplus(context):
    group, leader, _ = broker_set(context, "flushDiskType=SYNC_FLUSH")
    count, body = 30, zlib.compress(bytes(1_100_000))  # one fills a response
    assert Client(leader.grpc).receive(TOPIC, GROUP, wait=0) == []
    with remoting.Connection(leader.address) as connection:
        for _ in range(count):
            assert connection.call(310, {**send_ext(TOPIC, 0), "f": "1"}, body).code == 0
    received, leaders = [], set()
    for _ in range(count):
        leader = group.leader()
        leaders.add(leader.address)
        client = Client(leader.grpc)
        ok(client.route(TOPIC))
        stream = client.begin_receive(TOPIC, GROUP, invisible=600)
        leader.request("POST", "/v1/raft/transfer")
        received += client.received(stream) or client.take(TOPIC, GROUP, invisible=600, wait=2)
    deliveries = sorted((one.system_properties.queue_offset, one.system_properties.delivery_attempt) for one in received)
    assert deliveries == [(offset, 1) for offset in range(count)], deliveries
    assert len(leaders) > 1, "leadership never moved"

# SPDX-License-Identifier: Apache-2.0
"""Work that socket threads do for the shard: signatures, copies for pulls, HTTP/2 and the verification of appends."""

from concurrent.futures import ThreadPoolExecutor

from access_tests import REFUSED, call
from grpc_tests import GROUP, TOPIC, broker_set, one_broker, start
from harness.broker import Load, check_acked, create_topic, read_queue, send_ext
from harness.runner import test
from harness.users import ADMIN, ALICE, FIRST_USER, MEMBERS
from harness.wait import until
from rpc.client import Client, message, ok, status
from wire import remoting

THREADS = "shards=3"


def guarded_broker(context, *settings):
    broker = context.broker(THREADS, "authenticationEnabled=true", FIRST_USER, MEMBERS, *settings)
    start(broker)
    until(
        "a new user", lambda: call(broker.address, ADMIN, 3001, {"username": "alice"}, b'{"password":"alice-password"}').code == 0
    )
    with remoting.Connection(broker.address, user=ADMIN) as admin:
        create_topic(admin, TOPIC, 1)
    return broker


@test("threads.a-checked-password-must-still-be-current")
def revoked(context):
    broker = guarded_broker(context)
    client = Client(broker.grpc, ALICE)
    with remoting.Connection(broker.address, user=ALICE) as connection:
        for change, is_allowed in (
            (b'{"userStatus":"enable"}', True),
            (b'{"password":"another-password"}', False),
            (b'{"password":"alice-password"}', True),
            (b'{"userStatus":"disable"}', False),
        ):
            assert call(broker.address, ADMIN, 3002, {"username": "alice"}, change).code == 0
            responses = connection.together([(30, {"topic": TOPIC, "queueId": "0"}, b"")] + 2 * [(310, send_ext(TOPIC, 0), b"x")])
            assert [response.code for response in responses] == 3 * [0 if is_allowed else REFUSED], (change, responses)
            assert status(client.call("SendMessage", messages=[message(TOPIC)])) == ("OK" if is_allowed else "UNAUTHORIZED"), (
                change
            )


@test("threads.without-sessions-each-signature-of-a-run-counts")
def each_signature(context):
    broker = guarded_broker(context, "statefulAuthenticationCacheExpiredSecond=0")
    ext = {**send_ext(TOPIC, 0), "AccessKey": ALICE[0]}
    ext["Signature"] = remoting.signature(ext, b"signed", ALICE[1])
    with broker.connect() as connection:
        for _ in range(2):  # the second time, the socket thread knows the password
            responses = connection.together((310, ext, body) for body in (b"signed", b"forged", b"signed"))
            assert [response.code for response in responses] == [0, REFUSED, 0], responses


@test("threads.corrupt-records-are-never-served")
def corrupt(context):
    broker = one_broker(context, THREADS)
    broker.create_topic("Mixed", 2)
    bodies = {topic: [f"<{topic}{number}>".encode() + bytes(400) for number in range(200)] for topic in (TOPIC, "Mixed")}
    with broker.connect() as connection:
        connection.together((310, send_ext(TOPIC, 0), body) for body in bodies[TOPIC])
        connection.together((310, send_ext("Mixed", queue), body) for body in bodies["Mixed"] for queue in (0, 1))
    broker.stop()
    broker.start()
    with open(broker.store / "commitlog" / ("0" * 20), "r+b") as log:
        content = log.read()
        for sent in bodies.values():
            log.seek(content.index(sent.pop(40)) + 50)
            log.write(b"?")
    for topic, sent in bodies.items():
        assert list(read_queue(broker, topic, 0).values()) == sent, topic


def grpc_in_order(broker, count):
    client, bodies, received = Client(broker.grpc), [b"%d" % number + bytes(300) for number in range(count)], []
    ok(client.introduce(TOPIC, GROUP))
    streams = [client.begin("SendMessage", messages=[message(TOPIC, body)]) for body in bodies]
    assert [ok(client.answers("SendMessage", stream)[0]).entries[0].offset for stream in streams] == list(range(count))
    while len(received) < count:
        taken = client.take(TOPIC, GROUP)
        ok(client.ack(GROUP, *taken))
        received += [one.body for one in taken]
    assert received == bodies
    return client


@test("threads.a-set-serves-both-protocols-in-order")
def both_protocols(context):
    group, leader, _ = broker_set(context, THREADS, "tailCacheBytes=1048576")
    leader.create_topic("Busy")
    load = Load(leader, "Busy", window=256, size=1000)
    with ThreadPoolExecutor() as pool:
        calls = pool.submit(grpc_in_order, leader, 300)
        for _ in range(4):
            reads = pool.submit(read_queue, leader, "Busy", 0)
            load.run(1500)
            reads.result()
        load.drain()
    group.equal_logs()
    for member in group.members:
        check_acked(member, "Busy", load.acked)
    calls.result().begin_receive(TOPIC, GROUP)  # the leader stops with an open call
    for member in group.members:
        member.stop()
        assert member.process.returncode == 0, member.log_tail()

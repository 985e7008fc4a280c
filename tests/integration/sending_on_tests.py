# SPDX-License-Identifier: Apache-2.0
"""Frameworks copy all properties of a consumed message into the next send. That message arrives once, or is refused with the
reason. No property makes a send succeed before its commit."""

import json
import time

from dedup_tests import batch
from grpc_tests import start
from harness.group import Group
from harness.runner import Speed, test
from harness.transactions import COMMIT, NO_CHECKS, Half, Producer
from harness.wait import until
from rpc.client import Client as GrpcClient
from rpc.client import message, status
from waiting_tests import SMALL_FILES, Client, done
from wire import remoting
from wire.framework import send_ext

SETTINGS = ("enableLmq=true", "enableMultiDispatch=true", "messageDelayLevel=1s", "recallMessageEnable=true", NO_CHECKS)
DOOR, REPLIES = "%LMQ%door", "DefaultCluster_REPLY_TOPIC"
# The clients of rocketmq-spring 2.2.1 and of Go add these to what they consume.
CLIENT_NOTES = {"MIN_OFFSET": "0", "MAX_OFFSET": "1", "CONSUME_START_TIME": "1"}


def now_ms():
    return int(time.time() * 1000)


def started(context, *topics, settings=()):
    broker = context.broker(*SETTINGS, *settings)
    start(broker)
    return broker, Client(broker, *topics)


def only(client, topic):
    (record,) = until(f"a message in {topic}", lambda: client.records(topic))
    return record


def send_on(client, topic, record, group="forwarders", **changes):
    """As the Java client: the request code and the flag follow from the properties."""
    properties = {**record["properties"], **CLIENT_NOTES, **changes}
    code = 325 if properties.get("MSG_TYPE") == "reply" else 310
    flag = 4 if properties.get("TRAN_MSG") == "true" else 0
    return client.call(code, send_ext(topic, 0, properties, sys_flag=flag, group=group), record["body"])


def committed(broker, client, topic):
    with Producer(broker.address, "senders") as producer:
        done(producer.end(producer.half(topic, 0, topic), COMMIT))
    return only(client, topic)


def deliveries(broker, client):
    """Maps each kind of delivery to the topic from which it is consumed."""
    client.queues("Lite", 1, 1, "+message.type=LITE")
    client.group("workers")
    client.send("Timer", b"timer", TIMER_DELAY_MS="300")
    client.send("Level", b"level", DELAY="1")
    client.send("Lite", b"lite", __LITE_TOPIC="chat")
    client.send("Light", b"light", INNER_MULTI_DISPATCH=DOOR)
    client.send("Popped", b"popped", POP_CK="0 1 2 3 0 broker-a 0 0", **{"1ST_POP_TIME": "1"})
    committed(broker, client, "Transaction")
    client.send_back("Transaction", "workers")
    client.send_back("Transaction", "workers", level=-1)
    reply = {"MSG_TYPE": "reply", "CORRELATION_ID": "7", "REPLY_TO_CLIENT": "gone@1", "TTL": "3000"}
    assert client.call(325, send_ext(REPLIES, 0, reply), b"reply").code == 1
    sources = {name.lower(): name for name in ("Timer", "Level", "Lite", "Light", "Popped", "Transaction")}
    return {**sources, "retry": "%RETRY%workers", "dead": "%DLQ%workers", "reply": REPLIES}


@test("sending-on.every-kind-of-delivery-over-both-protocols")
def every_kind(context):
    broker, client = started(context, "Timer", "Level", "Light", "Popped", "Transaction")
    grpc, expected = GrpcClient(broker.grpc), {}
    for kind, source in deliveries(broker, client).items():
        record = only(client, source)
        for topic in (f"{kind}-remoting", f"{kind}-grpc"):
            client.queues(topic, 1, 1)
            expected[topic] = [record["body"]]
        done(send_on(client, f"{kind}-remoting", record))
        (received,) = grpc.take("reply-remoting" if source == REPLIES else source, f"readers-of-{kind}")
        grpc.send(f"{kind}-grpc", received.body, dict(received.user_properties))
        refusal = grpc.call("SendMessage", messages=[message(f"{kind}-grpc", b"raw", record["properties"])])
        assert status(refusal) == "ILLEGAL_MESSAGE_PROPERTY_KEY" and "reserved" in refusal.status.message, refusal
    # A retry keeps its delay level, so this message arrives after all others.
    client.send("Level", b"last", DELAY="1")
    until("the last message", lambda: b"last" in client.bodies("Level"))
    for topic, bodies in expected.items():
        assert client.bodies(topic) == bodies, (topic, client.records(topic))
    assert client.bodies(DOOR) == [b"light"]
    assert len(client.records("RMQ_SYS_TRANS_HALF_TOPIC")) == 1


@test("sending-on.a-committed-message-returns-to-its-producer-group-by-way-of-a-batch-or-a-retry")
def transaction_by_detour(context):
    broker, client = started(context, "First", "Batched", "Last")
    client.group("workers")
    record = committed(broker, client, "First")
    done(client.call(320, {**send_ext("Batched", 0), "m": "true"}, batch((b"batch", record["properties"]))))
    retry = send_ext("%RETRY%workers", 0, {**record["properties"], "DELAY": "1"})
    done(client.call(310, {**retry, "j": "1"}, b"retry"))
    done(client.call(310, {**retry, "j": "99"}, b"dead"))
    for topic in ("Batched", "%RETRY%workers", "%DLQ%workers"):
        copy = only(client, topic)
        assert "TRAN_MSG" not in copy["properties"], copy
        done(send_on(client, "Last", copy, group="senders", DELAY="0"))
    assert client.bodies("Last") == [b"batch", b"retry", b"dead"]


@test("sending-on.a-committed-message")
def transaction(context):
    broker, client = started(context, "First", "Second", "Third", "Chained")
    record = committed(broker, client, "First")
    refusal = send_on(client, "Second", record, group="senders")
    assert refusal.code == 13 and "remove that property" in refusal.remark, refusal
    done(send_on(client, "Second", record))
    done(send_on(client, "Third", only(client, "Second"), group="senders"))
    assert client.bodies("Third") == [b"First"]

    # A transactional producer writes its own group into the message.
    sent = done(send_on(client, "Chained", record, PGROUP="forwarders", UNIQ_KEY="NEW", TRANSACTION_CHECK_TIMES="15")).ext
    assert client.bodies("Chained") == []
    with Producer(broker.address, "forwarders") as producer:
        done(producer.end(Half(int(sent["msgId"][16:], 16), int(sent["queueOffset"]), b""), COMMIT))
    properties = only(client, "Chained")["properties"]
    assert (properties["__transactionId__"], properties["TRANSACTION_CHECK_TIMES"]) == ("NEW", "0"), properties

    refusal = client.try_send("Second", b"nobody could end it", TRAN_MSG="true")
    assert refusal.code == 13 and "PGROUP" in refusal.remark, refusal
    grpc = GrpcClient(broker.grpc)
    (received,) = grpc.take("First", "readers")
    received.topic.name = "Second"
    assert "new transaction" in grpc.call("SendMessage", messages=[received]).status.message


@test("sending-on.a-new-time-or-light-queue-counts")
def changed(context):
    _, client = started(context, "First", "Later", "Second")
    client.send("First", b"x", TIMER_DELAY_MS="100", INNER_MULTI_DISPATCH=DOOR)
    record = only(client, "First")
    assert "recallHandle" in done(send_on(client, "Later", record, TIMER_DELIVER_MS=now_ms() + 3_600_000)).ext
    done(send_on(client, "Second", record, INNER_MULTI_DISPATCH="%LMQ%window"))
    done(send_on(client, "First", record))
    assert (client.bodies("Later"), client.bodies("%LMQ%window"), client.bodies(DOOR)) == ([], [b"x"], [b"x", b"x"])


@test("sending-on.to-its-own-topic-with-deduplication")
def requeued(context):
    _, client = started(context)
    client.queues("Once", 1, 1, "+dedup=true")
    client.send("Once", b"x", IDEMPOTENCY_KEY="order-7", UNIQ_KEY="A")
    for count in (2, 3, 4, 5):
        record = client.records("Once")[-1]
        for _ in range(2):  # the second send is a retry
            done(send_on(client, "Once", record))
        assert len(client.records("Once")) == count
    client.send("Once", b"x", IDEMPOTENCY_KEY="order-7", UNIQ_KEY="B")
    assert len(client.records("Once")) == 5


def recall(client, topic, sent):
    done(client.call(370, {"producerGroup": "it_producer", "topic": topic, "recallHandle": sent.ext["recallHandle"]}))


def states(client, key):
    (trace,) = json.loads(done(client.call(290014, {"key": key})).body)["messages"]
    return [state["state"] for state in trace["states"]]


def delivered_until(client, topic, due_ms):
    client.send(topic, b"last", TIMER_DELIVER_MS=due_ms + 1000)
    until("the last timer", lambda: b"last" in client.bodies(topic))
    return client.bodies(topic)[:-1]


@test("recall.cancels-only-what-was-sent-before")
def sent_again(context):
    _, client = started(context, "Plain")
    client.queues("Once", 1, 1, "+dedup=true")
    due_ms = now_ms() + 5000
    for topic in ("Plain", "Once"):
        timer = {"UNIQ_KEY": topic, "IDEMPOTENCY_KEY": "k", "TIMER_DELIVER_MS": due_ms}
        recall(client, topic, client.send(topic, b"wrong", **timer))
        assert states(client, topic) == ["recalled"]
        for _ in range(2 if topic == "Once" else 1):
            client.send(topic, b"right", **timer)
        assert states(client, topic) == ["delayed"]
    for topic in ("Plain", "Once"):
        assert delivered_until(client, topic, due_ms) == [b"right"], topic


@test("recall.keeps-its-place-when-retention-moves-it", speed=Speed.LONG)
def moved(context):
    broker, client = started(context, "Plain", "Filler", settings=SMALL_FILES)
    timer = {"UNIQ_KEY": "A", "TIMER_DELIVER_MS": now_ms() + 20_000}
    recall(client, "Plain", client.send("Plain", b"wrong", **timer))
    for _ in range(200):
        client.send("Filler", b"x" * 500)
    client.send("Plain", b"right", **timer)
    # The first two records move behind the third. Then all three move.
    filler = {"topic": "Filler", "queueId": "0"}
    until("retention", lambda: done(client.call(329)) and client.call(31, filler).ext["offset"] != "0")
    client.delete_old_files()
    broker.kill()
    broker.start()
    client = Client(broker)
    assert delivered_until(client, "Plain", timer["TIMER_DELIVER_MS"]) == [b"right"]
    assert "__GANTRY_FIRST_POSITION" not in client.records("Plain")[0]["properties"]


@test("acknowledged.nothing-succeeds-without-a-majority")
def no_majority(context):
    group = Group(context, *SETTINGS, "syncFlushTimeout=100")
    group.start()
    leader = group.leader()
    client = Client(leader, "Orders")
    timer = until("the feature level", lambda: client.try_send("Orders", b"t", TIMER_DELAY_SEC="3600").ext.get("recallHandle"))
    position = client.send("Orders", b"failed").ext["msgId"][16:]
    requester = Producer(leader.address)
    reply = {"MSG_TYPE": "reply", "REPLY_TO_CLIENT": f"it@{id(requester)}"}
    send_back = {"offset": str(int(position, 16)), "group": "workers", "delayLevel": "1"}
    for follower in group.followers(leader):
        follower.kill()
    connection = client.connection
    from_go = [connection.request(36, send_back, language="GO")]
    requests = {
        "WAIT=false": connection.request(310, send_ext("Orders", 0, {"WAIT": "false"}), b"x"),
        "delayed": connection.request(310, send_ext("Orders", 0, {"WAIT": "false", "DELAY": "1"}), b"x"),
        "reply": connection.request(325, send_ext(REPLIES, 0, reply), b"x"),
        "reply sent on": connection.request(325, send_ext("Orders", 0, {**reply, "PUSH_REPLY_TIME": "1"}), b"x"),
        "recall": connection.request(370, {"producerGroup": "p", "topic": "Orders", "recallHandle": timer}),
        "send-back": connection.request(36, send_back),
    }
    # The leader pushes the reply, unless it has stepped down already.
    if pushed := requester.connection.read_frame(2):
        requester.connection.send_bytes(remoting.encode_json(0, {}, b"", pushed.header["opaque"], flag=1))
    responses = {}
    while not set(requests.values()) <= set(responses):
        response = connection.read_frame()
        responses[response.header["opaque"]] = response.code
    codes = {name: responses[opaque] for name, opaque in requests.items()}
    assert not {0, 10, 11, 12} & set(codes.values()), codes  # clients raise no error for these

    # The Go client would take an error for success. A response to it would precede the one to the Java client.
    group.until("the leader to step down", lambda: group.node(leader)["role"] != "leader")
    from_go.append(connection.request(36, send_back, language="GO"))
    assert connection.call(36, send_back).code == 14
    assert not set(from_go) & {*responses, *(frame.header["opaque"] for frame in connection.pushes)}


@test("sending-on.back-to-a-topic-with-deduplication-by-way-of-others")
def parked(context):
    _, client = started(context, "Parking", "Review")
    client.queues("Once", 1, 1, "+dedup=true")
    client.send("Once", b"x", IDEMPOTENCY_KEY="order-7", UNIQ_KEY="A")
    for count in (2, 3):
        done(send_on(client, "Parking", client.records("Once")[-1]))
        done(send_on(client, "Review", client.records("Parking")[-1]))
        for _ in range(2):  # the second send is a retry
            done(send_on(client, "Once", client.records("Review")[-1]))
        assert len(client.records("Once")) == count

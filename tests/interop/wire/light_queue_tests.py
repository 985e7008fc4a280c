# SPDX-License-Identifier: Apache-2.0
"""Light message queues (LMQ), as Apache's MQTT gateway writes and reads them."""

import json
import time

import request_codes as codes
from wire import remoting
from wire.framework import check, equal, heartbeat_body, pull, pull_ext, send, test, unique, wait, wait_records


def queue_name():
    return "%LMQ%" + unique("home") + "%door"


def publish(broker, topic, body, *queues, **properties):
    return send(broker, topic, body, properties={"INNER_MULTI_DISPATCH": ",".join(queues), **properties})


def end_of(broker, queue):
    return int(broker.call(30, {"topic": queue, "queueId": "0"}).ext["offset"])


def offset_in(record, queue):
    names, offsets = (record["properties"][key].split(",") for key in ("INNER_MULTI_DISPATCH", "INNER_MULTI_QUEUE_OFFSET"))
    return int(offsets[names.index(queue)])


@test("lmq.one-message-in-several-queues")
def several(context):
    topic, door, every = context.topic("lmq", queues=1), queue_name(), queue_name() + "%+"
    with context.to_broker() as broker:
        publish(broker, topic, b"light", every)
        publish(broker, topic, b"open", door, every)
        send(broker, topic, b"plain")
        publish(broker, topic, b"shut", every, door)
        for queue, bodies in ((door, [b"open", b"shut"]), (every, [b"light", b"open", b"shut"])):
            records = wait_records(broker, queue, len(bodies))
            equal(
                [(r["body"], r["topic"], offset_in(r, queue)) for r in records],
                [(body, topic, offset) for offset, body in enumerate(bodies)],
                "records",
            )
            equal(end_of(broker, queue), len(bodies), "the end")
        equal(len(wait_records(broker, topic, 4)), 4, "messages of the parent topic")


@test("lmq.pull-in-steps")
def steps(context):
    topic, queue = context.topic("lmq", queues=1), queue_name()
    with context.to_broker() as broker:
        for number in range(70):
            publish(broker, topic, b"%d" % number, queue)
        wait(lambda: end_of(broker, queue) == 70, "all messages")
        for offset, count in ((0, 32), (32, 32), (64, 6), (17, 5), (69, 1)):
            answer = pull(broker, queue, offset=offset, count=count, group="%LMQ%device")
            equal([int(r["body"]) for r in remoting.decode_records(answer.body)], list(range(offset, offset + count)), "bodies")
            equal(
                [answer.ext[key] for key in ("nextBeginOffset", "minOffset", "maxOffset")],
                [str(offset + count), "0", "70"],
                "offsets",
            )
        equal(pull(broker, queue, offset=70).code, 19, "at the end")
        equal(pull(broker, queue, offset=99).code, 21, "beyond the end")


@test("lmq.a-pull-waits-for-the-first-message")
def waits(context):
    topic, queue = context.topic("lmq", queues=1), queue_name()
    with context.to_broker() as broker, context.to_broker() as consumer:
        equal((end_of(broker, queue), pull(broker, queue).code), (0, 19), "an unused queue")
        waiting = consumer.request(11, pull_ext("%LMQ%device", queue, 0, 0, suspend=60_000))
        end_of(consumer, queue)
        publish(broker, topic, b"open", queue)
        equal([r["body"] for r in remoting.decode_records(consumer.answer_to(waiting, 30).body)], [b"open"], "bodies")


@test("lmq.offsets-of-devices")
def offsets(context):
    topic, queue = context.topic("lmq", queues=1), queue_name()
    with context.to_broker() as broker:
        for body in (b"a", b"b"):
            publish(broker, topic, body, queue)
        wait(lambda: end_of(broker, queue) == 2, "both messages")
        readers = [{"consumerGroup": "%LMQ%" + unique("device"), "topic": queue, "queueId": "0"} for _ in range(2)]
        for offset, reader in enumerate(readers, 1):
            equal(broker.call(15, {**reader, "commitOffset": str(offset)}).code, 0, "commit")
        equal([broker.call(14, reader).ext["offset"] for reader in readers], ["1", "2"], "offsets")
        groups = remoting.lenient_json(broker.call(201).body)["subscriptionGroupTable"]
        check(readers[0]["consumerGroup"] not in groups, "a device is no consumer group")


@test("lmq.a-delayed-message-enters-when-it-is-due")
def delayed(context):
    topic, queue = context.topic("lmq", queues=1), queue_name()
    with context.to_broker() as broker:
        publish(broker, topic, b"later", queue, TIMER_DELIVER_MS=str(int(time.time() * 1000) + 4000))
        publish(broker, topic, b"now", queue)
        equal([r["body"] for r in wait_records(broker, queue, 2, seconds=30)], [b"now", b"later"], "bodies")


@test("lmq.pop")
def pop(context):
    topic, queue, group = context.topic("lmq", queues=1), queue_name(), context.group()
    request = {
        "consumerGroup": group,
        "topic": queue,
        "queueId": "0",
        "maxMsgNums": "32",
        "invisibleTime": "60000",
        "pollTime": "0",
        "bornTime": "0",
        "initMode": "0",
        "expType": "TAG",
        "exp": "*",
        "order": "false",
    }
    with context.to_broker() as broker:
        send(broker, topic, b"plain")
        for body in (b"a", b"b"):
            publish(broker, topic, body, queue)
        wait(lambda: end_of(broker, queue) == 2, "both messages")
        answer = broker.call(200050, request)
        equal([(r["body"], offset_in(r, queue)) for r in remoting.decode_records(answer.body)], [(b"a", 0), (b"b", 1)], "records")
        reader = {"consumerGroup": group, "topic": queue, "queueId": "0"}
        for offset in "01":
            receipt = " ".join(
                ["0", *(answer.ext[key] for key in ("popTime", "invisibleTime", "reviveQid")), "0 broker-a 0", offset]
            )
            equal(broker.call(200051, {**reader, "extraInfo": receipt, "offset": offset}).code, 0, "acknowledge")
        wait(lambda: broker.call(14, reader).ext.get("offset") == "2", "the group's offset")
        equal(broker.call(200050, request).body, b"", "the next pop")


def filled_queue(context, broker):
    topic, queue = context.topic("lmq", queues=1), queue_name()
    for body in (b"a", b"b", b"c"):
        publish(broker, topic, body, queue)
    wait(lambda: end_of(broker, queue) == 3, "all messages")
    return topic, queue


@test("lmq.progress")
def progress(context):
    with context.to_broker() as broker:
        reader = {"consumerGroup": context.group(), "topic": filled_queue(context, broker)[1]}
        equal(broker.call(codes.UPDATE_CONSUMER_OFFSET, {**reader, "queueId": "0", "commitOffset": "1"}).code, 0, "commit")
        table = remoting.lenient_json(broker.call(codes.GET_CONSUME_STATS, reader).body)["offsetTable"]
        equal([(each["brokerOffset"], each["consumerOffset"]) for each in table.values()], [(3, 1)], "end and offset")


@test("lmq.delete", alone=True)  # in Gantry, queues that are created afterwards begin above offset 0
def delete(context):
    with context.to_broker() as broker:
        topic, queue = filled_queue(context, broker)
        equal(broker.call(codes.DELETE_TOPIC_IN_BROKER, {"topic": queue}).code, 0, "delete")
        wait(lambda: not pull(broker, queue).body, "an empty queue")
        equal(len(wait_records(broker, topic, 3)), 3, "messages of the parent topic")


@test("lmq.switch-to-pop")
def switch_to_pop(context):
    with context.to_broker() as broker:
        group, (_, queue) = context.group(), filled_queue(context, broker)

        def ask(code, **fields):
            return broker.call(code, body=json.dumps({"topic": queue, "consumerGroup": group, **fields}).encode())

        equal(ask(codes.SET_MESSAGE_REQUEST_MODE, mode="POP", popShareQueueNum=8).code, 0, "the switch")
        broker.call(codes.HEART_BEAT, body=heartbeat_body("device@1", group, [queue]))
        assigned = ask(codes.QUERY_ASSIGNMENT, clientId="device@1", strategyName="AVG", messageModel="CLUSTERING").body
        equal([each["mode"] for each in json.loads(assigned)["messageQueueAssignments"]], ["POP"], "modes")

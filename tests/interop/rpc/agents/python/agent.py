# SPDX-License-Identifier: Apache-2.0
"""The official Python client as an agent: see ../../agent.py."""

import asyncio
import os
import sys
import threading
import time

import rocketmq
from rocketmq.grpc_protocol import FilterType
from rocketmq.v5.client.connection import RpcClient

producers, printing = {}, threading.Lock()


def say(job, **fields):
    with printing:
        print(f"@@job={job['job']}", *(f"{name}={value or ''}".replace("\n", " ") for name, value in fields.items()), sep="\t", flush=True)


def configuration(job):
    return rocketmq.ClientConfiguration(sys.argv[1], rocketmq.Credentials(job.get("user", ""), job.get("password", "")), request_timeout=10)


def start(client):
    """If the route arrives before this thread waits for it, the client opens its Telemetry stream here instead of on its
    own thread. Without an event loop that fails, and a push consumer never gets its settings."""
    asyncio.set_event_loop(RpcClient.get_channel_io_loop())
    client.startup()
    return client


class Commits(rocketmq.TransactionChecker):
    def check(self, message):
        return rocketmq.TransactionResolution.COMMIT


def send(job):
    topic = job["topic"]
    if topic not in producers:
        producers[topic] = start(rocketmq.Producer(configuration(job), (topic,), Commits()))
    producer, message = producers[topic], rocketmq.Message()
    message.topic, message.body = topic, job["body"].ljust(int(job.get("size", 0)), ".").encode()
    for field, name, kind in (("tag", "tag", str), ("key", "keys", str), ("group", "message_group", str), ("lite", "lite_topic", str),
                              ("priority", "priority", int), ("due", "delivery_timestamp", lambda ms: int(ms) // 1000)):
        if field in job:
            setattr(message, name, kind(job[field]))
    if "color" in job:
        message.add_property("color", job["color"])
    transaction = producer.begin_transaction() if "end" in job else None
    receipt = producer.send(message, transaction)
    if job.get("end", "never") != "never":
        getattr(transaction, job["end"])()
    if "recall" in job:
        producer.recall_message(topic, receipt.recall_handle)
    say(job, id=receipt.message_id)


def succeeds(job, message):
    body = message.body.decode().rstrip(".")
    say(job, id=message.message_id, body=body, size=len(message.body), tag=message.tag, key=" ".join(message.keys),
        color=message.properties.get("color"), attempt=message.delivery_attempt)
    return body != "fail" and (body != "once" or message.delivery_attempt > 1)


def subscription(job):
    return {job["topic"]: rocketmq.FilterExpression(job["filter"], FilterType.SQL if "sql" in job else FilterType.TAG)}


def simple(job):
    consumer = start(rocketmq.SimpleConsumer(configuration(job), job["group"], subscription(job), 5))
    while True:
        try:
            for message in consumer.receive(16, 30) or ():
                consumer.ack(message) if succeeds(job, message) else consumer.change_invisible_duration(message, 1)
        except Exception as error:  # the broker may be away
            print(error, file=sys.stderr)
            time.sleep(0.5)


def push(job):
    class Listener(rocketmq.MessageListener):
        def consume(self, message):
            return rocketmq.ConsumeResult.SUCCESS if succeeds(job, message) else rocketmq.ConsumeResult.FAILURE

    if "lite" in job:
        start(rocketmq.LitePushConsumer(configuration(job), job["group"], job["topic"], Listener())).subscribe_lite(job["lite"])
    else:
        start(rocketmq.PushConsumer(configuration(job), job["group"], Listener(), subscription(job)))


def run(job):
    try:
        {"send": send, "simple": simple, "push": push}[job["do"]](job)
    except Exception as error:  # the test judges it
        say(job, error=f"{error!r} {error}" + (f", after {error.__context__}" if error.__context__ else ""))


for line in sys.stdin:
    threading.Thread(target=run, args=(dict(field.split("=", 1) for field in line.rstrip("\n").split("\t")),)).start()
os._exit(0)

# SPDX-License-Identifier: Apache-2.0
"""Sends a message with the remoting client, and consumes it."""

import threading

from rocketmq.client import ConsumeStatus, Message, Producer, PushConsumer, RecvMessage

NAMESRV = "127.0.0.1:9876"
TEXT = b"hello from Python over remoting"
arrived = threading.Event()


def consume(message: RecvMessage) -> ConsumeStatus:
    print(f"received: {message.body.decode()}\n", end="", flush=True)  # one write: several threads call this
    if message.body == TEXT:
        arrived.set()
    return ConsumeStatus.CONSUME_SUCCESS


producer = Producer("hello")
producer.set_namesrv_addr(NAMESRV)
producer.start()
greeting = Message("hello")
greeting.set_body(TEXT)
producer.send_sync(greeting)

consumer = PushConsumer("hello-python")
consumer.set_namesrv_addr(NAMESRV)
consumer.subscribe("hello", consume)
consumer.start()
arrived.wait()
consumer.shutdown()
producer.shutdown()

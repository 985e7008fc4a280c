# SPDX-License-Identifier: Apache-2.0
"""Sends a message with the gRPC client, and consumes it."""

from rocketmq import ClientConfiguration, Credentials, FilterExpression, Message, Producer, SimpleConsumer

TEXT = b"hello from Python over gRPC"
configuration = ClientConfiguration("127.0.0.1:8081", Credentials(), request_timeout=10)

producer = Producer(configuration, ["hello"])
producer.startup()
greeting = Message()
greeting.topic, greeting.body = "hello", TEXT
producer.send(greeting)

consumer = SimpleConsumer(configuration, "hello", {"hello": FilterExpression()}, await_duration=5)
consumer.startup()
arrived = False
while not arrived:
    # A message is delivered again unless it is acknowledged within 30 seconds.
    for message in consumer.receive(16, 30) or []:
        print("received:", message.body.decode())
        consumer.ack(message)
        arrived |= message.body == TEXT
consumer.shutdown()
producer.shutdown()

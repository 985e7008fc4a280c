# SPDX-License-Identifier: Apache-2.0
"""Deleting several topics or groups with one request."""

import json

from wire import remoting
from wire.framework import check, equal, test

INVALID_PARAMETER = 29


def delete(broker, code, **body):
    return broker.call(code, {}, json.dumps(body).encode())


@test("batch-delete.topics")
def topics(context):
    first, second, kept = (context.topic() for _ in range(3))
    with context.to_broker() as broker:
        equal(delete(broker, 5002, topicList=[]).code, INVALID_PARAMETER, "an empty list")
        equal(delete(broker, 5002, topicList=[kept, "TBW102"]).code, INVALID_PARAMETER, "a system topic")
        equal(delete(broker, 5002, topicList=[first, second, first, "never_created"]).code, 0, "delete")
        equal([broker.call(351, {"topic": topic}).code for topic in (first, second, kept)], [17, 17, 0], "what remains")


@test("batch-delete.groups")
def groups(context):
    topic, (first, second, kept) = context.topic(), (context.group() for _ in range(3))
    with context.to_broker() as broker:
        for group in (first, second, kept):
            equal(
                broker.call(15, {"consumerGroup": group, "topic": topic, "queueId": "0", "commitOffset": "0"}).code, 0, "commit"
            )
        equal(delete(broker, 5003, groupNameList=[]).code, INVALID_PARAMETER, "an empty list")
        equal(delete(broker, 5003, groupNameList=[first, second], cleanOffset=True).code, 0, "delete")
        known = remoting.lenient_json(broker.call(201).body)["subscriptionGroupTable"]
        equal([group in known for group in (first, second, kept)], [False, False, True], "groups")
        offsets = remoting.lenient_json(broker.call(43).body)["offsetTable"]
        check(f"{topic}@{first}" not in offsets and f"{topic}@{kept}" in offsets, "offsets go with their groups")

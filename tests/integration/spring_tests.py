# SPDX-License-Identifier: Apache-2.0
"""Spring applications with their frameworks' defaults, while members of a set of three with SYNC_FLUSH crash."""

import functools

from ecosystem.pipeline import FRAMEWORKS, WITHOUT_RETRIES, Names, Pipeline, texts_of
from harness.broker import read_queue
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import Speed, test
from wire import remoting

NAMES = Names("orders", "invoices", "billing", "archive")
QUEUES = 4


def send_more(pipeline):
    for kind in ["plain"] * 9 + ["commit"]:
        pipeline.send(kind)


def texts_in(member, topic, queues):
    def decode(data):
        return [(record["queueOffset"], record) for record in remoting.decode_records(data)]

    return texts_of(record for queue in range(queues) for record in read_queue(member, topic, queue, decode).values())


def check_stored(group, pipeline):
    """Checks the plain messages. A commit is one-way, so a transaction may still wait for its check."""
    group.converge()
    plain = [text for text in pipeline.acknowledged if text.startswith("plain")]
    for member in group.members:
        stored = texts_in(member, NAMES.orders, QUEUES)
        lost = [text for text in plain if text not in stored]
        assert not lost, f"{len(lost)} of {len(plain)} messages with SEND_OK are lost: {lost}"


def followers_crash_and_then_the_leader(group, pipeline):
    """The followers elect a leader before the former one returns, so whatever only that one had is discarded."""
    leader = group.leader()
    followers = group.followers(leader)
    for follower in followers:
        follower.kill()
    without_majority = [text for _ in range(30) if (text := pipeline.attempt())]
    leader.kill()
    for follower in followers:
        follower.start()
    group.leader()
    leader.start()
    check_stored(group, pipeline)
    assert not without_majority, f"a leader without followers has acknowledged {without_majority}"


def leader_crashes(group, pipeline):
    """The former leader stays down until the application has found the new one."""
    leader = group.leader()
    leader.kill()
    send_more(pipeline)
    leader.start()
    check_stored(group, pipeline)


def crashes(framework, context):
    names = NameServer(context)
    group = Group(context, f"namesrvAddr={names.address}", "flushDiskType=SYNC_FLUSH")
    group.start()
    for topic in (NAMES.orders, NAMES.invoices):
        group.leader().create_topic(topic, QUEUES)
        group.until(f"the route of {topic}", functools.partial(names.master, topic))

    def dead_letters():
        """Without retries, an order whose invoice cannot be sent during a failover becomes a dead letter."""
        topic = f"%DLQ%{NAMES.billing}"
        return texts_in(group.leader(), topic, 1) if framework in WITHOUT_RETRIES and names.master(topic) else {}

    with Pipeline(framework, context.work / "application", names.address, NAMES) as pipeline:
        send_more(pipeline)
        pipeline.await_invoices(pipeline.acknowledged)
        for fault in (followers_crash_and_then_the_leader, leader_crashes):
            send_more(pipeline)  # the listeners may still be at work when the fault comes
            fault(group, pipeline)
            send_more(pipeline)
            pipeline.await_invoices(pipeline.acknowledged, dead_letters)


for name in FRAMEWORKS:
    test(f"spring.{name}-loses-nothing-in-crashes", speed=Speed.HEAVY)(functools.partial(crashes, name))

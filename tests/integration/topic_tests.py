# SPDX-License-Identifier: Apache-2.0
"""Topics that are deleted and made again have their own messages, and none of those before."""
import shutil
import time

from harness.broker import Load, check_acked, create_topic, read_queue
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import test
from table_limit_tests import answers_to, commit, encoded
from wire import remoting


def send(broker, topic, tag, count, size=300):
    load = Load(broker, topic, tag=tag, size=size)
    load.run(count)
    load.drain()
    assert not load.refused, load.refused
    return load.acked


def check_only(broker, topic, acked):
    check_acked(broker, topic, acked)
    there = sum(len(read_queue(broker, topic, queue)) for queue in range(4))
    assert there == len(acked), f"{there} messages in {topic} on {broker.address} instead of {len(acked)}"


@test("topics.made-again-have-only-their-own-messages")
def made_again(context):
    """Also when the queues are rebuilt from the log, which still has the others: after the documented repair, and at a
    member that joined with a state newer than the deletion."""
    group = Group.of_one(context, "fileReservedTime=0", "mappedFileSizeCommitLog=1048576")
    group.start()
    leader = group.leader()
    leader.create_topic("Filler")
    send(leader, "Filler", "f", 800, 4000)
    with leader.connect() as c:
        def begins_later():
            assert c.call(329).code == 0
            return group.node(leader)["log"]["begin"] > 0
        group.until("the first log files to be deleted", begins_later)
    leader.create_topic("Again")
    send(leader, "Again", "old", 200)
    with leader.connect() as c:
        assert c.call(215, {"topic": "Again"}).code == 0
    leader.create_topic("Again")
    acked = send(leader, "Again", "new", 40)
    check_only(leader, "Again", acked)

    leader.stop()
    (leader.store / "raft" / "checkpoint").unlink()
    shutil.rmtree(leader.store / "consumequeue")
    leader.start()
    check_only(leader, "Again", acked)

    newcomer = group.add_empty()
    newcomer.start()
    group.join(newcomer)
    group.converge()
    assert "discarding the log to install a snapshot of the leader" in newcomer.log_text()
    check_only(newcomer, "Again", acked)
    status, answer = group.ask_leader("POST", f"/v1/raft/transfer?target={group.uuid(newcomer)}")
    assert status == 200, (status, answer)
    group.until("it to lead", lambda: group.leader() is newcomer)
    acked.update(send(newcomer, "Again", "more", 40))
    group.converge()
    for member in group.members:
        check_only(member, "Again", acked)


@test("topics.a-deleted-route-does-not-come-back")
def route_stays_deleted(context):
    """Tools delete a topic at the broker and then its route. Meanwhile other topics are created, so a registration that
    still has the topic is often on its way."""
    names = NameServer(context)
    broker = context.broker(f"namesrvAddr={names.address}")
    broker.start()

    def await_route(topic):
        end = time.monotonic() + 30
        while names.master(topic) is None:
            assert time.monotonic() < end, f"{topic} has no route"

    deleted = [f"Short{number}" for number in range(100)]
    with broker.connect() as c, remoting.Connection(names.address, 20) as at_names:
        for number in range(2000):  # so that a registration takes some time
            create_topic(c, f"Filler{number}", 1)
        for topic in deleted:
            create_topic(c, topic, 1)
            await_route(topic)
            create_topic(c, "Beside" + topic, 1)
            assert c.call(215, {"topic": topic}).code == 0
            assert at_names.call(216, {"topic": topic}).code == 0
        create_topic(c, "Last", 1)
    await_route("Last")
    back = [topic for topic in deleted if names.master(topic)]
    assert not back, f"{len(back)} deleted topics have a route, for example {back[0]}"


@test("topics.one-with-more-retry-topics-than-fit-into-a-command-is-deleted")
def many_retry_topics(context):
    broker = context.broker()
    broker.start()
    broker.create_topic("T", 1)
    with broker.connect(60) as c:
        for first in range(0, 9000, 500):
            groups = [f"{number:0115}" for number in range(first, first + 500)]
            topics = [{"topicName": f"%RETRY%{group}_T", "readQueueNums": 1, "writeQueueNums": 1} for group in groups]
            requests = [encoded(18, body={"topicConfigList": topics})]
            requests += [encoded(200, body={"groupName": group}) for group in groups]
            for some in (requests, [encoded(15, commit(group, "T", 0)) for group in groups]):
                assert {answer.code for answer in answers_to(c, some)} == {0}
        answer = c.call(215, {"topic": "T"})
        assert answer.code == 0, answer
        assert b"%RETRY%" not in c.call(21).body

# SPDX-License-Identifier: Apache-2.0
"""The offset guard judges each consumer of a group by what that consumer was given."""
import json

from fork_tests import SETTINGS, Consumer, consumed, recreate, refuses_commit, restored, send
from harness.codes import Request
from harness.group import Group
from harness.runner import Speed, test
from waiting_tests import Client, done, started
from wire import remoting

QUEUE = {"topic": "T", "queueId": "0"}


def stored(client):
    return Consumer("billing", "T").stored(client)


def pull(client, offset, group="billing", **more):
    """The response's code and next offset."""
    response = client.pull("T", offset, consumerGroup=group, **more)
    return response.code, int(response.ext["nextBeginOffset"])


def end_of_queue(client):
    return int(done(client.call(30, QUEUE)).ext["offset"])


def restored_with_new_messages(context):
    """The group's offset is 10, a consumer has read up to 20 before the restore, and the queue now ends at 30."""
    broker, _ = restored(context, [Consumer("billing", "T")])
    send(broker, "T", "new", 20)
    return broker


@test("forks.a-late-consumer-is-corrected-after-another-has-read-ahead")
def late_consumer(context):
    broker = restored_with_new_messages(context)
    first = Client(broker)
    assert pull(first, 10) == (0, 30)
    first.commit("billing", "T", 12)
    for restarts in (False, True):
        if restarts:
            broker.stop()
            broker.start()
        late = Client(broker)
        assert refuses_commit(late, "billing", "T", 20)
        assert pull(late, 20, sysFlag="5", commitOffset="20") == (21, 12)
        assert pull(late, 12, sysFlag="5", commitOffset="20", maxMsgNums="3") == (0, 15)
        assert refuses_commit(late, "billing", "T", 20)
        assert stored(late) == 12
    late.commit("billing", "T", 15)
    assert stored(late) == 15


@test("forks.consumers-that-commit-through-a-follower-are-told-apart", speed=Speed.LONG)
def forwarded(context):
    group = Group(context, *SETTINGS)
    group.start()
    leader = group.leader()
    consumed(leader, [Consumer("billing", "T")], "old")
    recreate(leader, "T")
    send(leader, "T", "new", 15)
    group.converge()
    follower = group.followers(leader)[0]
    assert pull(Client(leader), 0) == (0, 15)
    first, late = Client(follower), Client(follower)
    first.commit("billing", "T", 0)
    assert refuses_commit(late, "billing", "T", 10)
    assert stored(first) == 0


@test("forks.a-consumer-commits-over-the-vip-channel")
def vip_channel(context):
    broker = restored_with_new_messages(context)
    client, vip = Client(broker), Client(broker)
    vip.call = remoting.Connection(f"{broker.host}:{broker.port - 2}").call
    assert refuses_commit(vip, "billing", "T", 20)
    assert pull(client, 10, maxMsgNums="15") == (0, 25)
    vip.commit("billing", "T", 25)
    assert pull(client, end_of_queue(vip)) == (19, 30)


@test("forks.a-consumer-seeks-under-the-guard")
def seeks(context):
    broker = restored_with_new_messages(context)
    seeker = Client(broker)
    end = end_of_queue(seeker)
    send(broker, "T", "later", 5)
    assert pull(Client(broker), end) == (21, 10)
    assert pull(seeker, end) == (0, 35)
    seeker.commit("billing", "T", 31)
    # The group has passed the fork, so seek() reaches any offset. It asks for the queue's bounds first.
    seeker = Client(broker)
    done(seeker.call(31, QUEUE))
    assert pull(seeker, 33) == (0, 35)
    committer = Client(broker)
    committer.commit("billing", "T", end_of_queue(committer))
    assert stored(committer) == 35


@test("forks.a-prefetch-does-not-vouch-for-a-stale-commit")
def prefetch(context):
    client = Client(restored_with_new_messages(context))
    lite = {"sysFlag": str(4 | 16)}
    assert pull(client, 20, **lite) == (21, 10)
    assert pull(client, 10, **lite) == (0, 30)
    # The application still works through the lost messages that its client has cached.
    assert all(refuses_commit(client, "billing", "T", offset) for offset in (17, 20, 20))
    for offset in (14, 20, 30):
        client.commit("billing", "T", offset)
        assert stored(client) == offset


def broadcaster(broker, name):
    client = Client(broker)
    consumer = {"groupName": "caches", "consumeType": "CONSUME_PASSIVELY", "messageModel": "BROADCASTING",
                "consumeFromWhere": "CONSUME_FROM_LAST_OFFSET", "subscriptionDataSet": [{"topic": "T", "subString": "*"}]}
    done(client.call(34, {}, json.dumps({"clientID": name, "producerDataSet": [], "consumerDataSet": [consumer]}).encode()))
    return client


@test("forks.every-broadcasting-consumer-starts-a-recreated-topic-at-its-beginning")
def broadcasting(context):
    broker, admin = started(context, *SETTINGS, topics=("T",))
    send(broker, "T", "old", 10)
    clients = [broadcaster(broker, name) for name in "abc"]
    assert [pull(client, 0, "caches") for client in clients] == [(0, 10)] * 3
    recreate(broker, "T")
    send(broker, "T", "new", 15)

    def restarts(client):
        return [pull(client, offset, "caches") for offset in (10, 0, 15)] == [(21, 0), (0, 15), (19, 15)]

    assert restarts(clients[0]) and restarts(clients[1])
    assert pull(Client(broker), 10, "caches") == (21, 0), "the third, before the heartbeat of its new connection"

    def reconnect(number):
        done(clients[number].call(35, {"clientID": "abc"[number], "consumerGroup": "caches"}))
        clients[number] = broadcaster(broker, "abc"[number])
        return clients[number]

    assert restarts(reconnect(2))
    assert restarts(broadcaster(broker, "was-offline"))
    assert pull(reconnect(0), 15, "caches") == (19, 15), "a known consumer has reconnected"
    assert pull(Client(broker), 15, "caches") == (19, 15), "all have restarted"
    newcomer = broadcaster(broker, "new")
    assert pull(newcomer, end_of_queue(newcomer), "caches") == (19, 15)

    clients.append(broadcaster(broker, "a"))  # a second process with the same client id
    recreate(broker, "T")
    send(broker, "T", "again", 15)
    assert all(restarts(client) for client in clients)

    done(admin.call(Request.DELETE_TOPIC_IN_BROKER, {"topic": "T"}))
    broker.stop()
    broker.start()
    send(broker, "T", "newer", 15)
    assert all(restarts(broadcaster(broker, name)) for name in "ab")

# SPDX-License-Identifier: Apache-2.0
"""The mapping of a static topic is replicated and stored, and never changes."""

from apache_store_tests import ApacheHere
from harness.broker import read_queue, send_ext
from harness.group import Group
from harness.runner import Speed, test
from wire import remoting
from wire.static_topic_tests import NOT_LEADER_FOR_QUEUE, item, put_mapping

ODD = {1: [item(0)], 3: [item(1)]}


def send_to_three(address, offset):
    with remoting.Connection(address, 30) as client:
        assert client.call(310, send_ext("words", 2), b"x").code == NOT_LEADER_FOR_QUEUE
        answer = client.call(310, send_ext("words", 3), b"%d" % offset)
        assert (answer.code, answer.ext["queueId"], answer.ext["queueOffset"]) == (0, "3", str(offset)), answer


@test("static-topics.the-mapping-survives-and-cannot-move")
def survives(context):
    group = Group(context)
    group.start()
    first = group.leader()
    with first.connect() as client:
        assert put_mapping(client, "words", ODD).code == 0
        for moved in ({1: [item(1)], 3: [item(0)]}, {**ODD, 1: [item(0), item(0, "broker-b", gen=1)]}, {1: [item(0)]}):
            answer = put_mapping(client, "words", moved, epoch=2)
            assert answer.code == 1 and "remapping is not supported" in answer.remark, answer
    send_to_three(first.address, 0)
    first.stop()
    send_to_three(group.leader().address, 1)
    for member in group.alive():
        member.stop()
    group.start()
    send_to_three(group.leader().address, 2)
    assert read_queue(group.leader(), "words", 3) == {0: b"0", 1: b"1", 2: b"2"}


@test("apache-store.a-static-topic-there-and-back", speed=Speed.HEAVY)
def there_and_back(context):
    apache, back = ApacheHere(context.work), ApacheHere(context.work)
    context.processes += [apache, back]
    apache.start()
    with remoting.Connection(apache.broker, 30) as client:
        assert put_mapping(client, "words", ODD).code == 0
    send_to_three(apache.broker, 0)
    apache.stop_all()
    ours = context.broker("mappedFileSizeCommitLog=67108864")
    ours.start()
    send_to_three(ours.address, 1)
    ours.stop()
    back.start()
    send_to_three(back.broker, 2)

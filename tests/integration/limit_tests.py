# SPDX-License-Identifier: Apache-2.0
"""What clients can make grow has a bound, and an innocent client does not notice: docs/reference/limits.md."""
import contextlib
import socket
import struct

from harness import peer_frames
from harness.broker import Load, check_acked, pull, pull_ext, send_ext
from harness.group import Group
from harness.limited import FILES, Innocent, Little, assert_within_memory, little, produce_and_consume
from harness.runner import test
from harness.wait import until
from request_limit_tests import pop
from stranger_tests import greet
from wire import remoting


def sent_as_far_as_taken(address, data):
    """A connection that has sent `data`, or as much of it as the broker took before it closed."""
    s = socket.create_connection(address, 20)
    try:
        s.sendall(data)
    except ConnectionError:
        pass
    return s


def connections(broker, count):
    return [socket.create_connection(("127.0.0.1", broker.port), 20) for _ in range(count)]


@test("limits.idle-connections-leave-files-for-the-log")
def idle_connections(context):
    broker = context.broker("flushDiskType=SYNC_FLUSH", inside=little(context))
    broker.start()
    broker.create_topic("Files")
    load = Load(broker, "Files")
    with Innocent(produce_and_consume(broker)):
        idle = connections(broker, FILES + 100)
        assert idle[-1].recv(1) == b"", "the last one is refused"
        # Enough for several new log files, each of which the flushers open as well.
        load.size = 16000
        load.run(1500)
        load.drain()
    assert len(load.acked) >= 1500, f"{len(load.acked)} acknowledged, refused: {load.refused}"
    assert broker.request("GET", "/livez")[0] == 200
    for s in idle[:10]:
        s.shutdown(socket.SHUT_WR)
        assert s.recv(1) == b"", "the broker has closed it too"
    idle += connections(broker, 20)
    assert idle[-1].recv(1) == b"", "there is place for ten others"
    told = broker.log_text().count("connections are refused")
    assert told == 1, f"the log says {told} times that connections are refused"
    for s in idle:
        s.close()
    check_acked(broker, "Files", load.acked)
    broker.stop()
    broker.start()
    check_acked(broker, "Files", load.acked)


@test("limits.new-topics-share-open-files")
def new_topics(context):
    broker = context.broker(inside=little(context))
    broker.start()
    topics = 22 * FILES
    with Innocent(produce_and_consume(broker)), broker.connect() as c:
        for first in range(0, topics, 2 * FILES):
            waiting = [c.request(310, send_ext(f"New{first + i}", 0), b"first") for i in range(2 * FILES)]
            for opaque in waiting:
                answer = c.answer_to(opaque, 60)
                assert answer.code == 0, answer
    broker.stop()
    broker.start()
    with broker.connect() as c:
        for i in range(0, topics, 97):
            answer = pull(c, f"New{i}", 0, 0)
            assert answer.code == 0, answer
            assert remoting.decode_records(answer.body)[0]["body"] == b"first"


@test("limits.a-topic-with-thousands-of-queues-is-deleted")
def wide_topic(context):
    """Its files are deleted on another thread, or at the next start, and a new topic of that name has none of them."""
    broker, queues = context.broker(inside=little(context)), 2000
    broker.start()
    files, trash = broker.store / "consumequeue/Wide", broker.store / "consumequeue.removed"

    def fill_and_delete(c):
        broker.create_topic("Wide", queues)
        for opaque in [c.request(310, send_ext("Wide", queue), b"old") for queue in range(queues)]:
            assert c.answer_to(opaque, 60).ext["queueOffset"] == "0"
        until("the files of the queues", (files / str(queues - 1)).exists)
        assert c.call(215, {"topic": "Wide"}).code == 0
        assert trash.exists() and not files.exists()

    with Innocent(produce_and_consume(broker)), broker.connect(60) as c:
        fill_and_delete(c)
        until("the files to be deleted", lambda: not any(trash.iterdir()), 300)
        fill_and_delete(c)
        broker.create_topic("Wide", queues)
        assert c.call(310, send_ext("Wide", 1), b"new").code == 0
    broker.kill()
    broker.start()
    until("the start to delete the rest", lambda: not any(trash.glob("*")), 300)
    with broker.connect() as c:
        assert [record["body"] for record in remoting.decode_records(pull(c, "Wide", 1, 0).body)] == [b"new"]
        assert pull(c, "Wide", 2, 0).code == 19


@test("limits.frames-that-do-not-end")
def unfinished_frames(context):
    broker = context.broker(inside=little(context))
    broker.start()
    broker.create_topic("Memory")
    load = Load(broker, "Memory")
    frame = struct.pack(">ii", (16 << 20) - 4, 100) + bytes((16 << 20) - 9)
    hanging = []
    with Innocent(produce_and_consume(broker)):
        for _ in range(70):
            hanging.append(sent_as_far_as_taken(("127.0.0.1", broker.port), frame))
            load.run(20)
        load.drain()
    assert len(load.acked) >= 1400, f"{len(load.acked)} acknowledged, refused: {load.refused}"
    assert_within_memory(broker)
    assert "needed too much memory" in broker.log_text()
    for s in hanging:
        s.close()
    check_acked(broker, "Memory", load.acked)


@test("limits.strangers-at-the-raft-port")
def strangers(context):
    group = Group(context, network=Little(context))
    group.start()
    broker = group.leader()
    broker.create_topic("Memory")
    load = Load(broker, "Memory")
    frame = struct.pack(">ii", (79 << 20) - 4, 100) + bytes(60 << 20)
    hanging = []
    with Innocent(produce_and_consume(broker)):
        for _ in range(13):
            hanging.append(sent_as_far_as_taken(("127.0.0.1", broker.raft_port), frame))
            load.run(20)
        load.drain()
    assert len(load.acked) >= 260, f"{len(load.acked)} acknowledged, refused: {load.refused}"
    assert_within_memory(broker)
    for s in hanging:
        s.close()


@test("limits.frames-of-members-that-do-not-end")
def member_frames(context):
    """Without a secret, whoever says hello may send frames as large as a member's."""
    group = Group(context, network=Little(context))
    group.start()
    broker = group.leader()
    frame = struct.pack(">ii", (32 << 20) - 4, 100) + bytes(30 << 20)
    with Innocent(produce_and_consume(broker)), contextlib.ExitStack() as stack:
        for number in range(20):
            c, uuid = stack.enter_context(peer_frames.Connection(broker.raft_port)), f"{number:032}"
            greet(c, uuid)
            until("the hello to be accepted", lambda: f"connected to member {uuid}" in broker.log_text())
            with contextlib.suppress(ConnectionError):
                c.socket.sendall(frame)
        until("connections to be closed", lambda: "needed too much memory" in broker.log_text())
    assert_within_memory(broker)
    group.converge()


def kept_by_the_kernel(port):
    """Bytes that the peers of a server have not taken yet."""
    with open("/proc/net/tcp", encoding="ascii") as table:
        sockets = [line.split() for line in table][1:]
    return sum(int(s[4].split(":")[0], 16) for s in sockets if s[1].endswith(f":{port:04X}"))


@test("limits.answers-that-the-kernel-keeps")
def kernel_buffers(context):
    """With memory to spare, the broker closes no connection, so each of them counts."""
    stop_reading(context.broker("mappedFileSizeCommitLog=67108864"))


@test("limits.answers-that-the-kernel-keeps-with-little-memory")
def kernel_buffers_with_little(context):
    broker = context.broker("mappedFileSizeCommitLog=67108864", inside=little(context))
    stop_reading(broker)
    assert_within_memory(broker)


def stop_reading(broker):
    """The send buffers of connections that have read fast, and then stop, are as large as they get."""
    broker.start()
    broker.create_topic("Large", 1)
    with broker.connect() as c:
        assert c.call(310, send_ext("Large", 0), bytes(4_000_000)).code == 0
    deaf = [broker.connect() for _ in range(30)]
    with Innocent(produce_and_consume(broker)), broker.connect() as other:
        for c in deaf:
            for _ in range(3):
                assert pull(c, "Large", 0, 0).code == 0
            for _ in range(12):  # more than the client's own kernel takes
                c.request(11, pull_ext("Large", 0, 0))
        for _ in range(10):
            assert pull(other, "Large", 0, 0).code == 0
    kept = kept_by_the_kernel(broker.port) // len(deaf)
    print(f"    {kept >> 10} KiB per connection")
    assert 0 < kept < 1 << 20, kept
    for c in deaf:
        c.close()


@test("limits.answers-that-nobody-reads")
def unread_answers(context):
    # The threads that write to the sockets hold a part of the answers, too.
    broker = context.broker("mappedFileSizeCommitLog=67108864", "shards=3", inside=little(context))
    broker.start()
    broker.create_topic("Large", 1)
    broker.create_topic("Memory")
    with broker.connect() as c:
        assert c.call(310, send_ext("Large", 0), bytes(4_000_000)).code == 0
    load = Load(broker, "Memory")
    request = remoting.encode_json(11, pull_ext("Large", 0, 0))
    reader = broker.connect()  # now, because the others will use up the broker's files
    deaf = []
    with Innocent(produce_and_consume(broker)):
        for _ in range(1150):
            s = socket.socket()
            s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            s.connect(("127.0.0.1", broker.port))
            with contextlib.suppress(ConnectionError):  # no file was left for it
                s.sendall(request)
            deaf.append(s)
            load.run(5)
        load.drain()
    assert len(load.acked) >= 2000, f"{len(load.acked)} acknowledged, refused: {load.refused}"
    # Who reads gets a large message, too.
    with reader:
        assert len(pull(reader, "Large", 0, 0).body) > 4_000_000
    assert_within_memory(broker)
    for s in deaf:
        s.close()
    check_acked(broker, "Memory", load.acked)


@test("limits.pulls-of-a-backlog-do-not-hold-up-their-connection")
def backlog(context):
    pulls = 100
    broker = context.broker()
    broker.start()
    broker.create_topic("Behind", 1)
    with broker.connect() as other, broker.connect() as slow:
        for _ in range(400):
            assert other.call(310, send_ext("Behind", 0), bytes(4000)).code == 0
        queue = {"consumerGroup": "slow", "topic": "Behind", "queueId": "0"}
        ext = {**pull_ext("Behind", 0, 0), **queue, "sysFlag": "5", "commitOffset": "1"}
        waiting = [slow.request(11, ext) for _ in range(pulls)]
        slow.request(15, {**queue, "commitOffset": "2"})
        # With megabytes of answers in its buffer, the broker would not read this far.
        until("the commit behind the pulls", lambda: other.call(14, queue).ext.get("offset") == "2")
        wanted = pull(other, "Behind", 0, 0).body
        assert len(wanted) * pulls > 10 << 20
        assert all(slow.answer_to(opaque).body == wanted for opaque in waiting)
        assert other.call(14, queue).ext["offset"] == "2", "a pull that had waited has moved the offset back"


@test("limits.a-late-pull-does-not-undo-a-reset")
def pull_after_reset(context):
    broker = context.broker()
    broker.start()
    broker.create_topic("Behind", 1)
    with broker.connect() as c:
        for _ in range(4):
            assert c.call(310, send_ext("Behind", 0), b"again").code == 0
        queue = {"consumerGroup": "slow", "topic": "Behind", "queueId": "0"}
        committing = {**pull_ext("Behind", 0, 3), **queue, "sysFlag": "5", "commitOffset": "3"}
        assert c.call(11, committing).code == 0
        assert c.call(14, queue).ext["offset"] == "3"
        assert c.call(222, {"topic": "Behind", "group": "slow", "queueId": "-1", "timestamp": "0", "isForce": "true"}).code == 0
        assert c.call(11, committing).remark == "OFFSET_RESET"
        assert c.call(14, queue).ext["offset"] == "0"


@test("limits.pulls-of-a-backlog-with-large-filters")
def backlog_filters(context):
    broker = context.broker(inside=little(context))
    broker.start()
    broker.create_topic("Behind", 1)
    with contextlib.ExitStack() as stack:
        other, *deaf = (stack.enter_context(broker.connect()) for _ in range(5))
        for _ in range(400):
            assert other.call(310, send_ext("Behind", 0), bytes(4000)).code == 0
        for client in deaf:
            for subscription in ["*"] * 80 + ["x" * 900_000] * 170:
                client.request(11, {**pull_ext("Behind", 0, 0), "subscription": subscription})
        assert pull(other, "Behind", 0, 0).code == 0
        assert_within_memory(broker)


@test("limits.a-consumer-that-reads-nothing-leaves-the-messages-to-its-group")
def deaf_popper(context):
    pops, each = 100, 32
    broker = context.broker()
    broker.start()
    broker.create_topic("Behind", 1)
    with broker.connect() as other, broker.connect() as deaf:
        for _ in range(pops * each):
            assert other.call(310, send_ext("Behind", 0), bytes(4000)).code == 0
        marker = {"consumerGroup": "marker", "topic": "Behind", "queueId": "0"}
        assert other.call(11, {**pull_ext("Behind", 0, 0), **marker}).code == 0
        waiting = []
        for number in map(str, range(1, pops + 1)):
            waiting.append(deaf.request(200050, {**pop("shared", "Behind"), "pollTime": "600000"}))
            deaf.request(15, {**marker, "commitOffset": number})
            until(f"the commit behind pop {number}", lambda wanted=number: other.call(14, marker).ext.get("offset") == wanted)
        answers = [other.call(200050, {**pop("shared", "Behind"), "pollTime": "5000"}) for _ in range(pops // 2)]
        answers += [deaf.answer_to(opaque) for opaque in waiting[:pops // 2]]
        offsets = [record["queueOffset"] for answer in answers for record in remoting.decode_records(answer.body)]
        assert sorted(offsets) == list(range(pops * each))

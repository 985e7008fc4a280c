# SPDX-License-Identifier: Apache-2.0
"""Clients that send rubbish, half frames, huge lengths, or read nothing."""
import random
import socket
import struct

from harness.broker import Load, check_acked, send_ext
from harness.group import Group
from harness.limited import Innocent, Little, assert_within_memory, produce_and_consume
from harness.runner import test
from table_limit_tests import make_chats
from wire import remoting


def closed(s):
    """Waits until the server closes; False if it answers instead or nothing happens."""
    s.settimeout(20)
    try:
        return s.recv(1) == b""
    except ConnectionResetError:
        return True
    except socket.timeout:
        return False


@test("bad-client.garbage-is-cut-off-with-a-reason")
def garbage(context):
    broker = context.broker()
    broker.start()
    rng = random.Random(1)
    inputs = [b"GET / HTTP/1.1\r\n\r\n", struct.pack(">ii", 0x7FFFFFFF, 10), struct.pack(">ii", 2, 0),
              struct.pack(">ii", 20, 0x00FFFFFF) + b"x" * 16, struct.pack(">ii", 12, 8) + b"{not json",
              struct.pack(">iI", 30, (1 << 24) | 21) + rng.randbytes(26)]
    for data in inputs:
        with socket.create_connection(("127.0.0.1", broker.port), 10) as s:
            s.sendall(data)
            assert closed(s), f"not closed after {data[:20]!r}"
    assert "connection closed" in broker.log_text()
    with broker.connect() as c:
        assert c.call(9999).code == 3


@test("bad-client.names-that-are-not-utf-8")
def not_utf8(context):
    """Only a binary header can carry them. These requests put their names into the log."""
    broker = context.broker()
    broker.start()
    broker.create_topic("T")
    bad = b"\xff"
    requests = [(207, {"groupName": bad}, 0), (353, {"group": bad, "topic": "T", "readable": "false"}, 29),
                (353, {"group": "G", "topic": bad, "readable": "false"}, 29)]
    requests += [(314, {"srcGroup": "G", "destGroup": "H", "topic": "T", field: bad}, 29) for field in ("srcGroup", "destGroup", "topic")]
    with broker.connect() as c:
        for code, ext, expected in requests:
            c.send_bytes(remoting.encode_binary(code, ext))
            answer = c.read_frame()
            assert answer is not None and answer.code == expected, (code, ext, answer)
        make_chats(c)
        assert c.call(310, send_ext("Chats", 0, "__LITE_TOPIC\x01chat\x02"), b"x").code == 0
        answer = c.call(314, {"srcGroup": "agents", "destGroup": "H", "topic": "%LMQ%$Chats$chat"})
        assert answer.code == 0, f"the name of a lite topic is valid as it is: {answer}"
    broker.stop()
    broker.start()


@test("limits.a-full-frame-is-not-passed-on")
def full_frame(context):
    """With the fields that a member adds, the leader would close the connection that all clients share."""
    group = Group(context, "leaderAdvertisedAddress=127.0.0.1:1", network=Little(context))
    group.start()
    leader = group.leader()
    leader.create_topic("T")
    group.converge()
    body = bytes((16 << 20) - len(remoting.encode_json(310, send_ext("T", 0))))
    follower = group.followers(leader)[0]
    with Innocent(produce_and_consume(leader)), follower.connect() as c:
        c.send_bytes(remoting.encode_json(310, send_ext("T", 0), body))
        answer = c.read_frame()
        assert answer.code == 13 and "too large to be forwarded" in answer.remark, answer
    assert "at most 16777216 are allowed" not in leader.log_text()
    assert_within_memory(follower)


@test("bad-client.half-frames-harm-nobody")
def halves(context):
    broker = context.broker()
    broker.start()
    broker.create_topic("Half")
    frame = remoting.encode_json(310, send_ext("Half", 0), b"half")
    hanging = []
    for cut in (1, 3, 4, 7, 8, 50, len(frame) - 1):
        s = socket.create_connection(("127.0.0.1", broker.port), 10)
        s.sendall(frame[:cut])
        hanging.append((s, cut))
    load = Load(broker, "Half")
    load.run(500)
    load.drain()
    check_acked(broker, "Half", load.acked)
    # The other half arrives: the request counts.
    s, cut = hanging.pop()
    s.sendall(frame[cut:])
    s.settimeout(10)
    assert len(s.recv(4096)) > 8
    for s, _ in hanging:
        s.close()


@test("bad-client.reads-nothing")
def reads_nothing(context):
    broker = context.broker()
    broker.start()
    broker.create_topic("Deaf", 1)
    load = Load(broker, "Deaf", queues=1, size=4000)
    load.run(500)
    load.drain()
    deaf = socket.create_connection(("127.0.0.1", broker.port), 10)
    deaf.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    request = remoting.encode_json(11, {"consumerGroup": "deaf", "topic": "Deaf", "queueId": "0", "queueOffset": "0",
                                        "maxMsgNums": "32", "sysFlag": "4", "commitOffset": "0",
                                        "suspendTimeoutMillis": "0", "subscription": "*", "subVersion": "0",
                                        "expressionType": "TAG"})
    deaf.setblocking(False)
    sent = 0
    try:
        for _ in range(20000):
            sent += deaf.send(request)
    except (BlockingIOError, ConnectionError):
        pass  # the broker no longer reads from us, as it should
    other = Load(broker, "Deaf", queues=1, tag="o")
    other.run(300)
    other.drain()
    assert len(other.acked) >= 300
    with open(f"/proc/{broker.pid()}/status", encoding="ascii") as f:
        rss_kb = next(int(l.split()[1]) for l in f if l.startswith("VmRSS"))
    assert rss_kb < 400 * 1024, f"{rss_kb} kB after a client that reads nothing"
    deaf.close()


@test("bad-client.json-that-is-nested-deeply")
def nested(context):
    """Whoever reads it with a function that calls itself runs out of stack, and the process ends."""
    broker = context.broker()
    broker.start()
    deep = b"[" * 400_000 + b"]" * 400_000
    with broker.connect() as c:
        for code, field in ((18, b"topicConfigList"), (34, b"consumerDataSet"), (41, b"mqSet"), (46, b"subscriptionData"),
                            (200, b"attributes"), (225, b"groupConfigList")):
            assert c.call(code, body=b'{"%s":%s}' % (field, deep)).code != 0, f"code {code} takes it"
    fields = b",".join(b'"%s":%s' % (field, deep[300_000:500_000]) for field in (b"address", b"uuid", b"text", b"survivors"))
    for method, path in (("PUT", "/v1/members"), ("PUT", "/v1/members/waiting"), ("POST", "/v1/raft/recover"),
                         ("PUT", "/v1/external-address")):
        assert broker.request(method, path, b"{%s}" % fields)[0] >= 400, f"{path} takes it"
    assert broker.request("GET", "/livez")[0] == 200

# SPDX-License-Identifier: Apache-2.0
"""Runs every cell of the table in docs/reference/queues.md. A check is a generator: all cells of an operation run up to
their `yield`, then the operation's shared step runs, and then the rest of each cell."""

import json
import re
from functools import partial
from pathlib import Path

from harness.broker import send_ext
from harness.codes import Request
from harness.group import Group
from harness.namesrv import NameServer
from harness.queue_kinds import Queue, RefusedError, Stage, accepted
from harness.runner import test
from harness.tenants import ADMIN
from harness.tool import gantry
from harness.users import login, rules
from harness.wait import until
from rpc.admin import Admin
from rpc.client import SERVICE, time_of
from wire import remoting
from wire.framework import heartbeat_body

ROOT = Path(__file__).resolve().parents[3]
_TEXT = (ROOT / "docs/reference/queues.md").read_text().partition("## Operations")[2]
HEAD, *ROWS = ([cell.strip(" `") for cell in line.split("|")[1:-1]] for line in _TEXT.splitlines() if line.startswith("| "))
ABC = ["a", "b", "c"]


def send(queue):
    queue.send(*ABC, protocol=queue.protocol)
    yield
    assert queue.pop("remoting") == ABC


def pull(queue):
    queue.send(*ABC)
    yield
    if queue.protocol == "gantry":
        assert queue.stage.tool("consume", queue.name, "--from", "earliest", "--body").split() == ABC
    elif queue.protocol == "gRPC":
        with Admin(queue.stage.grpc_address).channel as channel:
            raise RefusedError(channel.unary_unary(SERVICE + "PullMessage").future(b"").code())
    else:
        assert bodies(queue.ask(Request.PULL_MESSAGE, queueId=queue.id)) == ABC


def bodies(response):
    return [record["body"].decode() for record in remoting.decode_records(response.body)]


def pop(queue):
    queue.send(*ABC)
    yield
    assert (queue.pop(), queue.pop(), lag(queue)) == (ABC, [], 0)


def switch_to_pop(queue):
    names = {"topic": queue.name, "consumerGroup": queue.group}
    accepted(queue.stage.session.call(Request.SET_MESSAGE_REQUEST_MODE, {**names, "mode": "POP", "popShareQueueNum": 0}))
    yield
    body = queue.stage.session.must(Request.QUERY_ASSIGNMENT, {**names, "clientId": "c", "messageModel": "BROADCASTING"}).body
    [assigned] = json.loads(body)["messageQueueAssignments"]
    assert (assigned["mode"], assigned["messageQueue"]) == ("POP", {"topic": queue.name, "brokerName": "broker-a", "queueId": 0})


def query(queue):
    queue.send(*ABC)
    yield
    if queue.protocol == "gRPC":
        assert [one.body for one in accepted(queue.stage.admin("QueryMessage", topic=queue.name, key="b")).messages] == [b"b"]
    else:
        assert bodies(queue.ask(Request.QUERY_MESSAGE, key="b", maxNum=9, beginTimestamp=0, endTimestamp=2**62)) == ["b"]


def lag(queue):
    text = queue.ask(Request.GET_CONSUME_STATS).body.decode()
    [end], [offset] = (re.findall(rf'"{name}":(\d+)', text) for name in ("brokerOffset", "consumerOffset"))
    return int(end) - int(offset)


def progress(queue):
    queue.send("consumed")
    assert queue.pop("remoting") == ["consumed"]
    queue.send(*ABC)
    yield
    if queue.protocol == "gRPC":
        lite = "chat" if queue.is_lite else ""
        assert (
            accepted(
                queue.stage.admin("DescribeGroupAccumulation", group=queue.group, topics=[queue.source], lite=lite)
            ).lag.total
            == 3
        )
    else:
        assert lag(queue) == json.loads(queue.stage.tool("group", "lag", queue.group, "--json"))["lag"] == 3


def reset(queue):
    queue.send(*ABC)
    assert queue.pop("remoting") == ABC
    yield
    if queue.protocol == "gantry":
        queue.stage.tool("group", "reset-offset", queue.group, "--topic", queue.name, "--to", "earliest", "--yes")
    elif queue.protocol == "gRPC":
        accepted(queue.stage.admin("ResetGroupOffset", group=queue.group, topic=queue.source, time=time_of(1)))
    else:
        queue.ask(Request.INVOKE_BROKER_TO_RESET_OFFSET, queueId=-1, timestamp=1, isForce="true")
    assert queue.pop("remoting") == ABC


def delete(queue):
    queue.send(*ABC)
    if queue.protocol == "gantry":
        queue.stage.tool("topic", "delete", queue.name, "--yes")
    else:
        queue.ask(Request.DELETE_TOPIC_IN_BROKER)
    queue.create_topic()
    yield
    queue.send("new")
    assert queue.pop() == ["new"]


def purge(queue):
    queue.send(*ABC)
    queue.stage.tool("topic", "purge", queue.name, "--yes")
    yield
    queue.send("new")
    assert queue.pop() == ["new"]


def update(queue):
    queue.send(*ABC)
    yield
    if queue.protocol == "gantry":
        queue.stage.tool("topic", "update", queue.name, "--queues", "2", "--yes")
        assert remoting.lenient_json(queue.ask(Request.GET_TOPIC_CONFIG).body)["readQueueNums"] == 2
    else:
        queue.ask(Request.UPDATE_AND_CREATE_TOPIC, readQueueNums=1, writeQueueNums=1, perm=2, topicFilterType="SINGLE_TAG")
        assert "forbidden" in outcome(queue.pop)


def deny_by_name(queue):
    queue.stage.act_as(ADMIN)
    queue.stage.root.create_user(queue.group, rules("Allow", "All", "Topic:*", "Group:*"))
    queue.stage.tool("acl", "deny", queue.group, "sub", f"Topic:{queue.name}")
    queue.send(*ABC)
    yield
    queue.stage.act_as(login(queue.group))
    assert "a rule denies it" in outcome(queue.pop)


def send_quota(queue):
    accepted(queue.stage.root.call(Request.GANTRY_SET_QUOTA, {"kind": "topic", "name": queue.name, "limits": {"sendBytes": 1}}))
    yield
    queue.send("x" * 20_000, protocol=queue.protocol)  # overdraws the account for hours
    assert queue.name in outcome(partial(queue.send, "refused", protocol=queue.protocol))
    assert len(queue.pop("remoting")) == 1


def quota(queue):
    """A full account has one second's worth, however long it has waited."""
    yield
    for kind, name in dict.fromkeys((("topic", queue.topic), ("topic", queue.source), ("group", queue.group))):
        queue.send(*ABC)
        queue.stage.root.must(Request.GANTRY_SET_QUOTA, {"kind": kind, "name": name, "limits": {"receiveRate": 2}})
        assert queue.pop() == ["a", "b"], name
        queue.stage.root.must(Request.GANTRY_SET_QUOTA, {"kind": kind, "name": name, "limits": {}})
        assert queue.pop() == ["c"]


def permission(queue):
    subject = f"Group:{queue.group}" if queue.kind == "retry topic" else f"Topic:{queue.source}"
    everything = rules("Allow", "All", "Topic:*", "Group:*")
    queue.stage.root.create_user(f"denied-{queue.group}", everything + rules("Deny", "All", subject))
    queue.stage.root.create_user(f"allowed-{queue.group}", everything)
    queue.send(*ABC)
    yield
    queue.stage.act_as(login(f"denied-{queue.group}"))
    for attempt in (lambda: queue.send("denied", protocol=queue.protocol), queue.pop):
        assert subject in outcome(attempt)
    queue.stage.act_as(login(f"allowed-{queue.group}"))
    assert queue.pop() == ABC


def retention(queue):
    queue.send(*ABC)
    yield
    queue.send("new")
    assert queue.pop() == ["new"]


def keeps_messages_and_offset(queue):
    queue.send("consumed")
    assert queue.pop("remoting") == ["consumed"]
    queue.send(*ABC)
    yield
    assert until("the messages", queue.pop) == ABC


def mirror(queue):
    queue.send(*ABC)
    if queue.kind == "retry topic":  # it is copied for the groups of a copied topic
        queue.stage.root.create_topic("topic-with-retries")
        accepted(queue.stage.root.ask(Request.UPDATE_CONSUMER_OFFSET, "topic-with-retries", queue.group, commitOffset=0))
    yield
    queue.create_group()
    queue.send("new")  # to a static topic's logical queue
    assert queue.pop() == [*ABC, "new"]


def restored(stage):
    work = stage.context.work
    stage.tool("backup", work / "backup")
    stage.tool("restore", work / "backup", "--broker", "broker-a", "--to", work / "restored")
    return Stage(stage.context, store="restored")


def mirrored(stage):
    target = Stage(stage.context, store="target")
    target.tool("mirror", "--from", stage.names.address, "--from-user", ADMIN[0], "--topics", "topic.*", "--retries", "--once")
    return target


# The check; the shared step, which may return another stage; the broker's settings.
OPERATIONS = {
    **{check.__name__: (check, None) for check in (send, pull, query, progress, reset, delete, purge, quota, permission)},
    "POP": (pop, None),
    **{check.__name__.replace("_", " "): (check, None) for check in (update, deny_by_name, send_quota)},
    "switch to POP": (switch_to_pop, restored),
    "retention": (retention, Stage.trim, "fileReservedTime=0"),
    "tiering": (keeps_messages_and_offset, Stage.trim, "tierPlace={work}/bucket", "tierLocalTime=0"),
    "backup": (keeps_messages_and_offset, restored),
    "mirror": (mirror, mirrored),
}


def outcome(function, *arguments):
    try:
        function(*arguments)
    except RefusedError as refusal:
        return f"refused: {refusal}"
    return "yes"


def run_cells(context, operation):
    check, shared_step, *settings = OPERATIONS[operation]
    stage = Stage(context, *(setting.format(work=context.work) for setting in settings))
    cells = []
    for _, protocol, *wanted in (row for row in ROWS if row[0] == operation):
        for kind, expected in zip(HEAD[2:], wanted, strict=True):
            queue = Queue(stage, kind, protocol)
            steps = check(queue)
            cells.append((queue, expected, steps, outcome(next, steps)))
    stage = (shared_step and shared_step(stage)) or stage
    wrong = []
    for queue, expected, steps, first in cells:
        queue.stage = stage
        try:
            found = outcome(next, steps, None) if first == "yes" else first
        except AssertionError as error:
            raise AssertionError(f"{queue.kind} over {queue.protocol}") from error
        if (found == "yes") != (expected == "yes") or expected not in found:
            wrong.append(f"{queue.kind} over {queue.protocol}: {found}")
    assert cells and not wrong, "\n".join(wrong)


for _operation in sorted({*OPERATIONS, *(row[0] for row in ROWS)}):
    test(f"queues.{_operation.lower().replace(' ', '-')}")(lambda context, operation=_operation: run_cells(context, operation))


@test("queues.a-pending-message-keeps-its-light-queues-when-they-are-switched-off")
def pending_message(context):
    queue = Queue(Stage(context, "messageDelayLevel=1h"), "light message queue", "remoting")
    text = remoting.properties_text({"INNER_MULTI_DISPATCH": queue.name, "DELAY": "1"})
    queue.stage.root.must(Request.SEND_MESSAGE_V2, b"later", **send_ext(queue.topic, 0, text))
    queue.stage.broker.stop()
    queue.stage = Stage(context, "messageDelayLevel=1s", "enableMultiDispatch=false")
    assert until("the message", queue.pop) == ["later"]


@test("queues.the-doctor-reports-members-that-disagree")
def disagreement(context):
    names = NameServer(context)
    group = Group(context, f"namesrvAddr={names.address}", "enableLmq=true", "enableMultiDispatch=true")
    group.members[0].settings += ("enableMultiDispatch=false",)
    group.start()
    until("the finding", lambda: "disagree on enableMultiDispatch" in gantry(names.address, "doctor", status=None).stdout)


@test("queues.a-broadcast-reset-names-the-logical-queues-of-a-static-topic")
def broadcast_reset(context):
    queue = Queue(Stage(context), "static topic", "remoting")
    queue.send(*ABC)
    with remoting.Connection(queue.stage.broker.address, user=ADMIN) as consumer:
        accepted(consumer.call(Request.HEART_BEAT, body=heartbeat_body("c", queue.group, [queue.name], "BROADCASTING")))
        queue.ask(Request.INVOKE_BROKER_TO_RESET_OFFSET, queueId=-1, timestamp=-1, isForce="true")
        told = next(frame for frame in iter(consumer.read_frame, None) if frame.code == Request.RESET_CONSUMER_CLIENT_OFFSET)
    assert f'{{"brokerName":"__syslo____global__","queueId":{queue.id},"topic":"{queue.name}"}}:3' in told.body.decode(), (
        told.body
    )


@test("queues.handlers-use-only-the-resolver")
def only_the_resolver(_context):
    """Only the code that changes the table of topics reads it directly."""
    sources = [path for folder in ("frontend", "control/admin") for path in (ROOT / "broker" / folder).rglob("*.[ch]*")]
    direct = re.compile(r"find_topic\(|is_light_queue\(|find_queue\(|(topics|queues)\(\)\.find\(")
    assert [path.name for path in sources if direct.search(path.read_text())] == ["topic_admin.cc"]

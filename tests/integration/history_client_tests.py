# SPDX-License-Identifier: Apache-2.0
"""The message history of the official clients, and what Apache's tools make of it."""

import base64
import functools
import json
import subprocess
import time

from driver import install
from harness.runner import Speed, test
from harness.steady_clients import RETRY_SOON, TOPICS, grpc_client
from harness.tool import gantry
from harness.wait import until
from history_tests import RECORDED, Client
from quota_tests import with_names
from rpc.agent import LANGUAGES, REMOTING, WAIT_SECONDS
from wire import remoting

TRACE_TOPIC = "RMQ_SYS_TRACE_TOPIC"
# Whether each attempt succeeds, by body.
OUTCOMES = {"good": ["true"], "once": ["false", "true"], "fail": ["false", "false"]}


class Scene:
    """A recording broker and one official client."""

    def __init__(self, context, language):
        self.names, broker = with_names(context, RECORDED, "messageDelayLevel=1s", "transactionTimeOut=3600000")
        # Installing can take so long that the broker would close an idle connection.
        self.classes = install.java_classes("java5", ["traces"])
        self.agent = grpc_client(context, language, self.names.address if language in REMOTING else broker.grpc)
        self.work, self.admin = context.work, Client(broker)
        for topic, kind in TOPICS.items():
            self.admin.create_topic(topic, f"+message.type={kind}")
        until("the routes", lambda: all(map(self.names.master, (*TOPICS, TRACE_TOPIC))))

    def consume(self, topic, group, **fields):
        """Starts a consumer that retries a message once."""
        self.admin.must(200, {"groupName": group, "retryMaxTimes": 1, "groupRetryPolicy": RETRY_SOON})
        if self.agent.language in REMOTING:  # they would look for a missing route again only after 30 s
            self.admin.create_topic(f"%RETRY%{group}")
            until("the route", lambda: self.names.master(f"%RETRY%{group}"))
        return self.agent.consume("simple" if self.agent.language == "rust" else "push", topic, group, retries=1, **fields)

    def await_state(self, key, group, state):
        try:
            until(f"the state '{state}'", lambda: time.sleep(0.2) or self.admin.states(key).get(group) == state, WAIT_SECONDS)
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.admin.trace(key)}") from None

    def events(self, key, group, source="broker"):
        (message,) = json.loads(gantry(self.names.address, "message", "trace", key, "--json").stdout)["messages"]
        return [event for event in message["events"] if (event["group"], event["source"]) == (group, source)]

    def expect(self, key, group, expected):
        events = self.events(key, group)
        assert [event["event"] for event in events] == expected, (expected, events)

    def deliveries(self, key, group):
        return [event for event in self.admin.trace(key)["events"] if (event["event"], event["group"]) == ("delivered", group)]

    def connection(self, group):
        (only,) = remoting.lenient_json(self.admin.must(203, consumerGroup=group).body)["connectionSet"]
        return only

    def java(self, *words, text=""):
        options = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", f"-Duser.home={self.work}", f"-Drocketmq.home.dir={self.work}"]
        command = ["java", *options, "-cp", self.classes, *words]
        done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=WAIT_SECONDS, check=False)
        assert done.returncode == 0 and "Exception" not in done.stderr, done
        return done.stdout.splitlines()

    def decoded(self, ids):
        """Returns, by message id, the lines that Apache's TraceDataEncoder reads from a query of the trace topic."""
        query = {"topic": TRACE_TOPIC, "maxNum": 64, "beginTimestamp": 0, "endTimestamp": 1 << 60}
        responses = b"\n".join(base64.b64encode(self.admin.must(12, key=key, **query).body) for key in ids)
        return {
            key: [line.removeprefix(f"{key} ") for line in lines.split("\t") if line.startswith(key)]
            for key, lines in zip(ids, self.java("DecodeTraces", text=responses.decode()), strict=True)
        }


def consumed(group, *outcomes):
    return [line for retries, ok in enumerate(outcomes) for line in (f"SubBefore {group} {retries}", f"SubAfter {group} {ok}")]


def every_fate(language, context):
    scene = Scene(context, language)
    send = scene.agent.send
    # A send-back stores a copy, while POP delivers the same record again.
    success, *failure = ("committed", "failed", "retried") if language in REMOTING else ("acknowledged", "postponed")
    fates = {"good": ["delivered", success]}
    if language != "rust":  # it cannot fail a message
        retry = ["delivered", *failure, "delivered"]
        # A gRPC client postpones its last attempt too. The broker dead-letters the message at the next receive.
        last = [] if language in REMOTING else failure
        fates |= {"once": [*retry, success], "fail": [*retry, *last, "dead-lettered"]}
    waiting = send("Timed", "waiting", due=(int(time.time()) + 3600) * 1000)
    due = send("Timed", "due", due=(int(time.time()) + 10) * 1000)
    undone, kept = (send("Halves", end, end=end) for end in ("rollback", "commit"))
    consumer = scene.consume("Plain", "g")
    scene.consume("Timed", "late")
    ids, seen = {}, []
    for body in fates:  # one at a time, because the C++ client fails all messages of a pull together
        ids[body] = send("Plain", body, key=body)
        seen += [consumer.next() for _ in OUTCOMES[body]]
    for body, events in fates.items():
        scene.await_state(ids[body], "g", events[-1])
    client = scene.connection("g")["clientId"]
    for body, events in fates.items():
        scene.expect(ids[body], "", ["stored"])
        for key in (ids[body], body):
            scene.expect(key, "g", events)
        attempts = [(client, int(one["attempt"])) for one in seen if one["body"] == body]
        recorded = [(one["client"], one["attempt"]) for one in scene.deliveries(body, "g")]
        assert recorded == attempts, (recorded, attempts)
        assert scene.events(body, "g", "client") == []
    scene.await_state(waiting, "", "delayed")
    scene.await_state(undone, "", "rolled back")
    scene.await_state(due, "late", success)
    scene.expect(due, "", ["delayed", "stored"])
    scene.expect(due, "late", ["delivered", success])
    scene.expect(kept, "", ["prepared", "transaction committed"])
    expected = {ids[body]: ["Pub Plain Normal_Msg", *consumed("g", *OUTCOMES[body])] for body in fates}
    expected |= {waiting: ["Pub Timed Delay_Msg"], due: ["Pub Timed Delay_Msg", *consumed("late", "true")]}
    expected |= {key: ["Pub Halves Trans_Msg_Half"] for key in (undone, kept)}
    decoded = scene.decoded(expected)
    assert decoded == expected, decoded


for name in (*REMOTING, *LANGUAGES):
    test(f"history-clients.{name if name in REMOTING else f'grpc-{name}'}", speed=Speed.HEAVY)(
        functools.partial(every_fate, name))


@test("history-clients.mqadmin-shows-a-grpc-client", speed=Speed.HEAVY)
def mqadmin(context):
    scene = Scene(context, "python")
    sent = scene.agent.send("Plain", "once")
    scene.consume("Plain", "billing")
    scene.await_state(sent, "billing", "acknowledged")
    main = "org.apache.rocketmq.tools.command.MQAdminStartup"
    lines = scene.java(main, "queryMsgTraceById", "-n", scene.names.address, "-i", sent)
    rows = [(*words[:3], words[-1]) for words in map(str.split, lines) if words[:1] in (["Pub"], ["Sub"])]
    deliveries = [("Sub", "billing", "127.0.0.1", status) for status in ("failed", "success")]
    assert rows == [("Pub", "-", "127.0.0.1", "success"), *deliveries], lines


@test("history-clients.agrees-with-the-traces-of-java", speed=Speed.HEAVY)
def agreement(context):
    scene = Scene(context, "java5")
    ids = {body: scene.agent.send("Plain", body, key=body) for body in OUTCOMES}
    scene.consume("Plain", "traced", trace=1)
    scene.consume("Plain", "silent")
    for body, key in ids.items():
        for group in ("traced", "silent"):
            scene.await_state(key, group, "dead-lettered" if body == "fail" else "committed")
        written = functools.partial(scene.events, key, "traced", "client")
        until("the client's traces", lambda read=written, body=body: len(read()) >= 2 * len(OUTCOMES[body]), WAIT_SECONDS)
        # A client's trace names only its host, and comes over another connection.
        attempts = {"received": 1, "received again (1)": 2}
        theirs = [(one["client"].split(":")[0], attempts[one["event"]]) for one in written() if one["event"] != "consumed"]
        ours = scene.deliveries(key, "traced")
        assert [(one["address"].split(":")[0], one["attempt"]) for one in ours] == theirs, (ours, theirs)
        assert {one["client"] for one in ours} == {scene.connection("traced")["clientId"]}
    # The broker writes the same lines for the silent group as the client does for its own, and repeats none.
    for body, lines in zip(ids, scene.decoded(ids.values()).values(), strict=True):
        expected = ["Pub Plain Normal_Msg", *consumed("traced", *OUTCOMES[body]), *consumed("silent", *OUTCOMES[body])]
        assert sorted(lines) == sorted(expected), lines

# SPDX-License-Identifier: Apache-2.0
"""The values that the chart's dashboards show, with real brokers and a real Prometheus."""

import json

import dashboards
import dedup_tests
import quota_tests
import tier_tests
from harness.broker import send_ext
from harness.group import Group
from harness.mock_s3 import MockS3
from harness.prometheus import Prometheus
from harness.runner import Speed, test
from harness.wait import until
from wire import remoting

QUERIES = list(dashboards.queries())
RATE_SECONDS = 5
ADMIN = ("admin", "admin-password")
SECURED = ("authenticationEnabled=true", 'initAuthenticationUser={"username":"admin","password":"admin-password"}')
HEARTBEAT = {
    "clientID": "only-one",
    "producerDataSet": [],
    "consumerDataSet": [
        {
            "groupName": "billing",
            "consumeType": "CONSUME_PASSIVELY",
            "messageModel": "CLUSTERING",
            "consumeFromWhere": "CONSUME_FROM_LAST_OFFSET",
            "subscriptionDataSet": [{"topic": "Orders", "subString": "*", "subVersion": 1}],
        }
    ],
}


def send_back(connection, sent, delay_level):
    """A consumer fails. The delay level -1 dead-letters the message."""
    back = connection.call(
        36,
        {
            "offset": str(int(sent.ext["msgId"][-16:], 16)),
            "group": "billing",
            "delayLevel": str(delay_level),
            "originMsgId": sent.ext["msgId"],
            "originTopic": "Orders",
            "unitMode": "false",
            "maxReconsumeTimes": "16",
        },
    )
    assert back.code == 0, back


class Dashboard:
    """Two releases with equal names: three members in the namespace `shop`, and one in `bank`."""

    def __init__(self, context, shop=None, name="gantry"):
        self.name = name
        self.shop, self.bank = shop or Group(context), context.broker(*SECURED, store="bank")
        self.shop.start()
        self.bank.start()
        self.leader = self.shop.leader()
        self.pods = {member: f"mq-{number}" for number, member in enumerate(self.shop.members)}
        places = [*((member, "shop", pod) for member, pod in self.pods.items()), (self.bank, "bank", "mq-0")]
        self.prometheus = Prometheus(
            context,
            {
                f"127.0.0.1:{member.http_port}": {"namespace": namespace, "job": "mq-broker-0", "pod": pod}
                for member, namespace, pod in places
            },
        )

    def series(self, title, namespace="shop"):
        chosen = {"namespace": namespace} | ({"group": "billing"} if self.name == "group" else {})
        queries = [query for query in QUERIES if (query.board, query.title) == (self.name, title)]
        assert queries, f"{self.name} has no panel {title}"
        return [result for query in queries for result in self.prometheus.query(query.filled(RATE_SECONDS, **chosen))]

    def shows(self, title, wanted, namespace="shop"):
        def values():
            return [value for _, value in self.series(title, namespace)]

        try:
            until(title, lambda: values() == wanted)
        except AssertionError as error:
            raise AssertionError(f"{title} in {namespace} shows {values()}, expected {wanted}") from error


@test("dashboards.show-members-that-are-down", speed=Speed.LONG)
def members(context):
    board = Dashboard(context)
    board.shows("Healthy members", [3, 3, 0])
    board.shows("Healthy members", [1, 1, 0], "bank")
    board.shows("Healthy members", [4, 4, 0], ".*")
    board.shows("Unavailable broker sets", [0])
    first, second = board.shop.followers(board.leader)
    first.kill()
    with board.leader.connect() as connection:
        assert connection.call(310, send_ext("Orders", 0), b"x" * 1000).code == 0
    board.shows("Healthy members", [2, 3, 1])
    board.shows("Unavailable broker sets", [0])
    until(
        "the lag of the stopped pod alone",
        lambda: [labels["pod"] for labels, lag in board.series("Replication lag") if lag > 1000] == [board.pods[first]],
    )
    for stopped in (second, board.leader):
        stopped.kill()
        board.shows("Healthy members", [0, 3, 3])
        board.shows("Unavailable broker sets", [1])
    board.shows("Unavailable broker sets", [1], ".*")
    board.shows("Unavailable broker sets", [0], "bank")


@test("dashboards.count-each-consumer-dead-letter-and-refusal-once", speed=Speed.LONG)
def counts(context):
    board = Dashboard(context)
    for title in ("Dead letters (last hour)", "Server errors (last 5 minutes)", "Refused logins (last 5 minutes)"):
        board.shows(title, [0])
    with board.leader.connect() as connection:
        send_back(connection, connection.call(310, send_ext("Orders", 0), b"x"), delay_level=-1)
    board.shows("Dead letters (last hour)", [1])
    board.shows("Dead letters (last 5 minutes)", [1])
    board.shows("Dead letters (last hour)", [0], "bank")

    connections = [member.connect() for member in board.shop.members]
    for connection in connections:
        assert connection.call(34, {}, json.dumps(HEARTBEAT).encode()).code == 0
    until(
        "all members to export the consumer",
        lambda: len(board.prometheus.query('rocketmq_consumer_connections{consumer_group="billing"}')) == 3,
    )
    board.shows("Consumers", [1])
    for connection in connections:
        connection.close()

    with remoting.Connection(board.bank.address, user=(ADMIN[0], "wrong")) as connection:
        assert connection.call(310, send_ext("Orders", 0), b"x").code == 16
    board.shows("Refused logins (last 5 minutes)", [1], "bank")
    board.shows("Refused logins (last 5 minutes)", [0])
    allowed = {
        labels["namespace"]: value for labels, value in board.prometheus.query("max by (namespace) (gantry_anonymous_allowed)")
    }
    assert allowed == {"shop": 1, "bank": 0}
    memory = [value for _, value in board.series("Memory usage")]
    assert len(memory) == 3 and all(2**20 < value < 2**30 for value in memory), memory
    assert len(board.series("CPU usage")) == 3


@test("dashboards.show-one-group", speed=Speed.LONG)
def one_group(context):
    board = Dashboard(context, name="group")
    with board.leader.connect() as connection:

        def send():
            return connection.call(310, send_ext("Orders", 0), b"x")

        sent = [send() for _ in range(10)]
        assert connection.call(34, {}, json.dumps(HEARTBEAT).encode()).code == 0
        assert connection.call(15, {"consumerGroup": "billing", "topic": "Orders", "queueId": "0", "commitOffset": "3"}).code == 0
        for title, wanted in (("Lag", 7), ("Online consumers", 1), ("Waiting for a retry", 0), ("Dead letters (last hour)", 0)):
            board.shows(title, [wanted])
            board.shows(title, [], "bank")
        board.shows("Wanted replicas", [])
        until("the age of the fourth message", lambda: board.series("Oldest waiting message")[0][1] > 1000)
        send_back(connection, sent[0], delay_level=-1)
        send_back(connection, sent[1], delay_level=16)
        board.shows("Dead letters (last hour)", [1])
        board.shows("Waiting for a retry", [1])

        board.shows("Arrivals", [0])
        until("arrivals although nobody consumes", lambda: send().code == 0 and board.series("Arrivals")[0][1] > 0)
        board.shows("Arrivals", [0])
    lag = board.series("Lag")[0][1]
    board.leader.kill()
    board.shows("Online consumers", [0])
    board.shows("Waiting for a retry", [1])
    board.shows("Lag", [lag])
    board.shows("Dead letters (last hour)", [1])


@test("dashboards.show-tiered-storage", speed=Speed.LONG)
def tiered_storage(context):
    s3 = MockS3(context)
    board = Dashboard(context, tier_tests.tiered(context, "s3://mq/tier", members=3, variables=s3.variables))
    tier_tests.offload(board.leader)
    board.shows("Bytes to upload", [0])
    board.shows("Bytes in the bucket", [tier_tests.status(board.leader)["storedBytes"]])
    board.shows("Bytes in the bucket", [0], "bank")
    board.shows("Recovery point age", [], "bank")
    for title, label, value in (("Recovery point age", "namespace", "shop"), ("Bucket traffic", "direction", "out"),
                                ("Bucket requests", "method", "put")):
        until(title, lambda title=title, wanted=(label, value): any(wanted in each.items() for each, _ in board.series(title)))


@test("dashboards.show-deduplication-and-quotas", speed=Speed.LONG)
def tenants(context):
    board = Dashboard(context)
    dedup_tests.create(board.leader)
    quota_tests.limit(board.leader, "topic", dedup_tests.TOPIC, sendRate=5)
    board.shows("Deduplication window", [120])
    with board.leader.connect() as client:

        def moves(title):
            quota_tests.flood(client, 30, send_ext(dedup_tests.TOPIC, 0, "UNIQ_KEY\x01id\x02"))
            return any(value > 0 for _, value in board.series(title))

        for title in ("Duplicate sends", "Quota usage", "Requests delayed by quotas", "Requests refused by quotas"):
            until(title, lambda title=title: moves(title))
            board.shows(title, [0], "bank")

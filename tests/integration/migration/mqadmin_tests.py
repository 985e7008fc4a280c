# SPDX-License-Identifier: Apache-2.0
"""The image's mqadmin, as health checks and start scripts call it."""

import re
import subprocess
from pathlib import Path

from driver import install
from harness.broker import BINARIES, free_port
from harness.codes import Request
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.tool import gantry
from harness.wait import until
from wire.framework import heartbeat_body

PAGE = Path(__file__).resolve().parents[3] / "docs/reference/protocol/mqadmin.md"


def mqadmin(words, status=0):
    command = [BINARIES / "gantry-compat", "mqadmin", *words.split()]
    done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    assert done.returncode == status, done
    return done.stderr if status else done.stdout


def rows(text):
    return [line.split() for line in text.splitlines()]


class Shop:
    """The topic `orders` has three messages in one queue, of which the group `billing` has consumed one."""

    def __init__(self, context):
        self.names = NameServer(context)
        self.broker = context.broker(f"namesrvAddr={self.names.address}")
        self.broker.start()
        self.admin("updateTopic -c DefaultCluster -t orders -r 1 -w 1")
        self.admin("updateSubGroup -c DefaultCluster -g billing -r 7")
        gantry(self.names.address, "produce", "orders", "a", "b", "c")
        with self.broker.connect() as client:
            offset = {"consumerGroup": "billing", "topic": "orders", "queueId": "0", "commitOffset": "1"}
            assert client.call(Request.UPDATE_CONSUMER_OFFSET, offset).code == 0

    def admin(self, words, status=0):
        return mqadmin(f"{words} -n {self.names.address}", status)

    def consumer(self, client_id="shop@1"):
        client = self.broker.connect()
        assert client.call(Request.HEART_BEAT, {}, heartbeat_body(client_id, "billing", ["orders"])).code == 0
        until("the retry topic", lambda: self.names.master("%RETRY%billing"))
        return client


@test("mqadmin.a-nameserver-without-brokers-is-healthy")
def lone_name_server(context):
    address = NameServer(context).address
    for option in (f"-n {address}", f"-n{address}", f"-n={address}", f"--namesrvAddr={address}"):
        assert mqadmin(f"topicList {option}") == ""
    for words in ("clusterList", "topicList -c DefaultCluster", "statsAll"):
        assert [row[0][0] for row in rows(mqadmin(f"{words} -n {address}"))] == ["#"], words
    assert ["listenPort", "=", address.split(":")[1]] in rows(mqadmin(f"getNamesrvConfig -n {address}"))
    assert "no broker" in mqadmin(f"brokerStatus -n {address}", 3)


@test("mqadmin.a-server-that-is-down-fails-the-check")
def server_down(_):
    address = f"127.0.0.1:{free_port()}"
    for words in ("clusterList", "topicList", "topicRoute -t t", "topicStatus -t t", "getNamesrvConfig", "consumerProgress",
                  "statsAll", f"brokerStatus -b {address}", f"getBrokerConfig -b {address}"):
        assert address in mqadmin(f"{words} -n {address}", 4)


@test("mqadmin.prints-what-scripts-search-for")
def searched_output(context):
    shop = Shop(context)
    assert {"orders", "TBW102"} <= set(shop.admin("topicList").splitlines())
    assert ["DefaultCluster", "orders", "billing"] in rows(shop.admin("topicList -c DefaultCluster"))
    route = shop.admin("topicroute -t orders")
    assert '"brokerName":"broker-a"' in route and '"readQueueNums":1,' in route, route
    assert f'0:"{shop.broker.address}"' in route, route
    assert rows(shop.admin("topicStatus -t orders"))[1][:4] == ["broker-a", "0", "0", "3"]
    assert shop.admin("topicClusterList -t orders") == "DefaultCluster\n"
    assert rows(shop.admin("statsAll -t orders"))[1][:3] == ["orders", "billing", "2"]
    assert ["brokerActive", ":", "true"] in rows(mqadmin(f"brokerStatus -b {shop.broker.address}"))
    assert [shop.broker.address, "msgPutTotalTodayNow", ":", "3"] in rows(shop.admin("brokerStatus"))
    assert ["brokerName", "=", "broker-a"] in rows(shop.admin("getBrokerConfig -c DefaultCluster"))
    assert ["retryMaxTimes", "=", "7"] in rows(shop.admin("getConsumerConfig -g billing"))
    assert "Diff Total: 2\n" in shop.admin("consumerProgress -g billing")
    assert rows(shop.admin("consumerProgress"))[1:] == [["billing", "0", "OFFLINE", "0", "2"]]
    for words, status, said in (
        ("topicRoute -t missing", 3, "No topic route info"),
        ("topicStatus -t missing", 3, "No topic route info"),
        ("consumerConnection -g billing", 3, "not online"),
        ("consumerProgress -g missing", 3, "missing"),
        ("getConsumerConfig -g missing", 3, "missing"),
        ("brokerStatus -c missing", 3, "missing has no broker"),
        ("topicRoute", 2, "--topic"),
        ("clusterList -i 5", 2, "-i is not supported"),
    ):
        assert said in shop.admin(words, status), words
    with shop.consumer("shop\x1b[2J"):
        assert rows(shop.admin("consumerConnection -g billing"))[1][0].lower() == r"shop\x1b[2j"


@test("mqadmin.lists-a-broker-that-it-cannot-reach")
def unreachable_broker(context):
    shop, port = Shop(context), free_port()
    assert rows(shop.admin("clusterList"))[1][4].startswith("V5_")
    mqadmin(f"updateBrokerConfig -b {shop.broker.address} -k listenPort -v {port}")
    until("the new address", lambda: shop.names.master("orders") == f"127.0.0.1:{port}")
    assert rows(shop.admin("clusterList"))[1][:4] == ["DefaultCluster", "broker-a", "0", f"127.0.0.1:{port}"]
    assert ["DefaultCluster", "orders"] in rows(shop.admin("topicList -c"))


@test("mqadmin.agrees-with-apache", speed=Speed.HEAVY)
def agrees_with_apache(context):
    shop = Shop(context)
    java = ["java", "-XX:TieredStopAtLevel=1", f"-Duser.home={context.work}", "-Drocketmq.home.dir=.",
            "-cp", install.jars("java5"), "org.apache.rocketmq.tools.command.MQAdminStartup"]

    def lines(text, words):
        """Rates change between the two calls, Java's hash tables have no order, and two fields are Java objects."""
        if words.startswith("brokerStatus"):
            text = re.sub(r": .*", ":", text)
        text = re.sub(r"(?<![\d.])\d+\.\d+(?![\d.])", "RATE", text)
        found = [row for row in rows(text) if row and row[0] not in ("groupRetryPolicy", "subscriptionDataSet")]
        if words.startswith("statsAll"):  # the brokers sample the totals periodically
            found = [row[:-2] for row in found]
        return found if words.startswith(("topicRoute", "topicStatus", "clusterList")) else sorted(found)

    with shop.consumer():
        for words in (
            "clusterList", "clusterList -m", "topicList", "topicList -c", "topicRoute -t orders", "topicRoute -t orders -l",
            "topicStatus -t orders", "topicClusterList -t orders", "statsAll -t orders", "brokerStatus -c DefaultCluster",
            f"brokerStatus -b {shop.broker.address}", "getBrokerConfig -c DefaultCluster", "getNamesrvConfig",
            "consumerProgress", "consumerProgress -g billing", "consumerConnection -g billing", "getConsumerConfig -g billing",
        ):
            command = [*java, *words.split(), "-n", shop.names.address]
            apache = subprocess.run(command, capture_output=True, text=True, timeout=120)
            ours, theirs = lines(shop.admin(words), words), lines(apache.stdout, words)
            different = [row for row in ours + theirs if (row in ours) != (row in theirs)]
            assert ours and ours == theirs, (words, different[:6], apache.stderr)


@test("mqadmin.the-page-names-commands-of-gantry", speed=Speed.HEAVY)
def page(_):
    table = re.findall(r"^\| (\w+) \| (.*?) \| (?:works|differs|no meaning here) \|", PAGE.read_text(), re.M)
    assert len(table) > 90, table
    served = dict(re.findall(r"^   (\w+) +see also: (.*)", mqadmin("help"), re.M))
    for name, cell in table:
        command, options = "gantry help", []
        if cell != "none":
            command, options = re.match(r"`(gantry(?: [a-z][-a-z0-9]*\b)+)", cell)[1], re.findall(r"--[-a-z]+", cell)
            shown = subprocess.run([BINARIES / "gantry", "help", *command.split()[1:]], capture_output=True, text=True)
            assert shown.returncode == 0 and all(re.search(rf"{option}\b", shown.stdout) for option in options), (name, shown)
        assert (served.get(name) or re.search(r"Use `(.*)`", mqadmin(name, 2))[1]) == command, name

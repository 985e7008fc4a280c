# SPDX-License-Identifier: Apache-2.0
"""A RocketMQ cluster that Gantry brokers can join."""

import json
import re
import signal
import subprocess
import time

from driver import install
from driver.target import BROKER_MAIN, NAMESRV_MAIN, PROXY_MAIN, Apache, Process, java_command
from harness.broker import create_topic, free_port, send_ext
from harness.codes import Request
from harness.tool import gantry
from harness.transactions import Producer
from harness.wait import until
from wire import remoting

LEVELS = "messageDelayLevel=8s 1s 8s 8s 1h"


class OldCluster:
    def __init__(self, context, jars, *settings, brokers=("old-a",), proxy_port=None, user=None):
        """With `proxy_port`, the broker runs as with --enable-proxy. `user` is its administrator, if it needs one."""
        self.context, self.jars, self.processes, self.addresses = context, jars, {}, {}
        self.port = free_port()
        self.namesrv = f"127.0.0.1:{self.port}"
        self._start("namesrv", NAMESRV_MAIN, [f"listenPort={self.port}"])
        self._wait_for_boot("namesrv")
        for name in brokers:
            port, store = free_port(), context.work / name / "store"
            self.addresses[name] = f"127.0.0.1:{port}"
            own = (
                f"brokerName={name} brokerIP1=127.0.0.1 listenPort={port} haListenPort={free_port()} namesrvAddr={self.namesrv} "
                f"storePathRootDir={store} storePathCommitLog={store}/commitlog mappedFileSizeCommitLog=16777216 "
                "waitTimeMillsInSendQueue=20000 osPageCacheBusyTimeOutMills=20000 cleanFileForciblyEnable=false"
            )
            self._start(name, BROKER_MAIN, [*own.split(), LEVELS, *settings], proxy_port)
        for name in brokers:
            self._wait_for_boot(name)
            self.wait_for_registration(name)
            self._wait_for_statistics(name, user)

    def _start(self, name, main, settings, proxy_port=None):
        home = self.context.work / name
        home.mkdir(exist_ok=True)
        jars = install.jars("apache-proxy" if proxy_port else self.jars)
        command = java_command(jars, home, main, settings, *Apache.broker_jvm)
        if proxy_port:
            *java, _, _, file = command
            proxy = {"rocketMQClusterName": "DefaultCluster", "grpcServerPort": proxy_port, "remotingListenPort": free_port()}
            (home / "proxy.json").write_text(json.dumps(proxy))
            command = [*java, PROXY_MAIN, "-pm", "local", "-pc", home / "proxy.json", "-bc", file, "-n", self.namesrv]
        self.processes[name] = Process(command, home / "out", cwd=home)
        self.context.processes.append(self.processes[name].child)

    def _wait_for_boot(self, name):
        process = self.processes[name]
        until(name, lambda: re.search("boot success|startup successfully", process.log.read_text()) or not process.alive(), 240)
        assert process.alive(), process.log.read_text()

    def _wait_for_statistics(self, name, user):
        """RocketMQ fails this request until it has taken its first sample."""
        with self.connect(name, user) as client:
            until("its statistics", lambda: client.call(Request.GET_BROKER_RUNTIME_INFO).code == 0, 60)

    def wait_for_registration(self, name):
        def is_listed():
            with remoting.Connection(self.namesrv, 20) as names:
                return f'"{name}"'.encode() in names.call(Request.GET_BROKER_CLUSTER_INFO).body

        until(f"{name} to register", is_listed, 90)

    def stop(self, name):
        assert self.processes[name].stop(signal.SIGTERM)

    def connect(self, name="old-a", user=None):
        return remoting.Connection(self.addresses[name], 30, user)

    def add_gantry(self, name, *settings):
        broker = self.context.broker(f"brokerName={name}", f"namesrvAddr={self.namesrv}", LEVELS, *settings, store=name)
        broker.start()
        self.wait_for_registration(name)
        return broker

    def tool(self, *words, **options):
        return gantry(self.namesrv, *words, stdin=subprocess.DEVNULL, **options)

    def status(self, *words):
        time.sleep(3)  # tests poll this
        return json.loads(self.tool("--json", "migrate", "status", *words).stdout)

    def store_one_of_each(self):
        """Five orders, of which `billing` has consumed two; a retry, a dead letter, a delayed and a half message."""
        with self.connect() as client, Producer(self.addresses["old-a"], online=False) as producer:
            for topic in ("orders", "later", "payments"):
                create_topic(client, topic, 1)
            self.tool("group", "create", "billing")
            sent = [send(client, "orders", f"KEYS\1key{number}\2", b"order %d" % number) for number in range(5)]
            for level in ("2", "-1"):
                header = {"offset": str(int(sent[0]["msgId"][-16:], 16)), "group": "billing", "delayLevel": level}
                more = {"originTopic": "orders", "maxReconsumeTimes": "16", "unitMode": "false"}
                assert client.call(Request.CONSUMER_SEND_MSG_BACK, header | more).code == 0
            assert client.call(Request.UPDATE_CONSUMER_OFFSET, BILLING | {"commitOffset": "2"}).code == 0
            send(client, "later", "DELAY\x015\2")
            producer.half("payments", 0, "open")


BILLING = {"consumerGroup": "billing", "topic": "orders", "queueId": "0"}


def send(client, topic, properties="", body=b"message"):
    answer = client.call(Request.SEND_MESSAGE_V2, send_ext(topic, 0, properties), body)
    assert answer.code == 0, answer
    return answer.ext


def commit(client, group, topic, offset):
    config = json.dumps({"groupName": group}).encode()
    assert client.call(Request.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, {}, config).code == 0
    header = {"consumerGroup": group, "topic": topic, "queueId": "0", "commitOffset": str(offset)}
    client.call(Request.UPDATE_CONSUMER_OFFSET, header)


def permissions(cluster, topic):
    """By broker name, as the NameServer has them."""
    with remoting.Connection(cluster.namesrv, 20) as names:
        route = names.call(Request.GET_ROUTEINFO_BY_TOPIC, {"topic": topic}).body.decode()
    return {name: int(perm) for name, perm in re.findall(r'"brokerName":"([^"]+)","perm":(\d+)', route)}


class WireConsumer:
    """A consumer that does only what the test tells it, and never answers a broker."""

    def __init__(self, group, topic, kind="CONSUME_ACTIVELY"):
        self.group, self.topic, self.kind, self.connections = group, topic, kind, []

    @property
    def connection(self):
        return self.connections[-1]

    def join(self, connection):
        self.connections.append(connection)
        consumer = {
            "groupName": self.group,
            "consumeType": self.kind,
            "messageModel": "CLUSTERING",
            "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET",
            "subscriptionDataSet": [{"topic": self.topic, "subString": "*"}],
        }
        heartbeat = json.dumps({"clientID": f"{self.group}@1", "consumerDataSet": [consumer]}).encode()
        assert connection.call(Request.HEART_BEAT, {}, heartbeat).code == 0
        return self

    def pull(self, *queues):
        """From the broker that it has joined last."""
        for queue in queues:
            place = {"consumerGroup": self.group, "topic": self.topic, "queueId": str(queue), "queueOffset": "0"}
            rest = {"maxMsgNums": "1", "sysFlag": "4", "commitOffset": "0", "suspendTimeoutMillis": "0", "subVersion": "0"}
            answer = self.connection.call(Request.PULL_MESSAGE, place | rest | {"subscription": "*"})
            assert answer.code in (0, 16, 19), answer  # 16: the topic is still closed

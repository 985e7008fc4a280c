# SPDX-License-Identifier: Apache-2.0
"""One success and one error of each request code of the NameServer."""

from parity.caller import Caller, entry, property_names, top_level
from wire.framework import unique


def key_value_table(context):
    server, space = Caller(context.to_namesrv()), unique("space")
    yield server.ok(100, namespace=space, key="k", value="v")
    yield server.ok(101, namespace=space, key="k")
    yield server.error(101, namespace=space, key="other")
    yield server.ok(219, namespace=space)
    yield server.error(219, namespace=unique("nospace"))
    yield server.ok(102, namespace=space, key="k")
    yield from server.incomplete(100, 102)


def routes(context):
    server, topic = Caller(context.to_namesrv()), unique("routed")
    broker_set = {"clusterName": unique("cluster"), "brokerName": unique("broker")}
    member = {**broker_set, "brokerAddr": "127.0.0.1:1", "brokerId": 0}
    version = {"counter": 1, "stateVersion": 0, "timestamp": 1}
    config = {"topicName": topic, "readQueueNums": 2, "writeQueueNums": 2, "perm": 6, "topicSysFlag": 3}
    body = {
        "filterServerList": [],
        "topicConfigSerializeWrapper": {
            "dataVersion": version,
            "topicConfigTable": {topic: config, f"x{topic}": {**config, "topicName": f"x{topic}"}},
        },
    }
    registration = {**member, "haServerAddr": "127.0.0.1:2", "compressed": False}
    yield server.error(103, body, **registration, bodyCrc32=1)
    yield server.ok(103, body, **registration, bodyCrc32=0)
    try:
        yield server.ok(105, topic=topic)
        yield server.error(105, topic=unique("missing"))
        yield server.ok(106, body=entry("brokerAddrTable", broker_set["brokerName"]))
        yield server.ok(224, cluster=broker_set["clusterName"])
        yield server.ok(322, version, **member)
        yield server.ok(901, **broker_set)
        yield server.ok(904, **member)
        yield server.ok(205, brokerName=broker_set["brokerName"])
        yield server.ok(327, brokerName=broker_set["brokerName"])
        queues = {"brokerName": broker_set["brokerName"], "readQueueNums": 1, "writeQueueNums": 1, "perm": 6}
        yield server.ok(217, {"queueDatas": [queues], "brokerDatas": []}, topic=topic)
        for code in (206, 304, 311, 312, 313):
            yield server.ok(code, body=top_level, values=False)
        yield server.ok(216, topic=topic)
    finally:
        unregistered = server.ok(104, **member)
    yield unregistered
    yield from server.incomplete(104, 205, 216, 217, 224, 322, 327, 901, 904)


def namesrv_configuration(context):
    server = Caller(context.to_namesrv())
    yield server.ok(318, b"productEnvName=center\n")
    yield server.error(318, b"kvConfigPath=/tmp/x\n")
    yield server.ok(319, body=property_names, values=False)


SCENARIOS = [key_value_table, routes, namesrv_configuration]

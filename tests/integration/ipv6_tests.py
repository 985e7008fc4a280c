# SPDX-License-Identifier: Apache-2.0
"""Servers on IPv6 and on both address families."""

import http.client
import json
import socket
import urllib.request

from harness.broker import send_ext
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import Skip, test
from harness.tool import gantry
from harness.wait import until
from wire import remoting


def need_ipv6():
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError as error:
        raise Skip(f"no IPv6 loopback: {error}") from error


def round_trip(names, body):
    gantry(names.address, "produce", "Six", body)
    assert body in gantry(names.address, "consume", "Six", "--from", "earliest", "--body").stdout.split()


@test("ipv6.a-broker-set-replicates-and-fails-over")
def broker_set(context):
    need_ipv6()
    names = NameServer(context, host="::1")
    group = Group(context, f"namesrvAddr={names.address}", host="::1")
    group.start()
    leader = group.leader()
    until("the route", lambda: names.master("TBW102") == leader.address)
    gantry(names.address, "topic", "create", "Six")
    round_trip(names, "before")
    assert gantry(names.address, "cluster", "members").stdout.count("[::1]:") >= 3
    leader.kill()
    successor = group.leader()
    until("the new route", lambda: names.master("Six") == successor.address)
    round_trip(names, "after")


@test("ipv6.the-default-address-serves-both-families")
def both_families(context):
    need_ipv6()
    names = NameServer(context, host="::1", settings=("bindAddress=0.0.0.0",))
    for number, own in enumerate(("::1", "[::1]")):
        broker = context.broker(
            f"brokerIP1={own}",
            "bindAddress=0.0.0.0",
            "httpAddress=0.0.0.0",
            f"namesrvAddr=127.0.0.1:{names.port}",
            store=f"store{number}",
        )
        broker.start()
        until("the route", lambda port=broker.port: names.master("TBW102") == f"[::1]:{port}")
        for host in ("127.0.0.1", "[::1]"):
            with remoting.Connection(f"{host}:{broker.port}") as connection:
                sent = connection.call(310, send_ext("Six", 0), b"x")
            assert sent.code == 0 and sent.ext["msgId"].startswith("0" * 31 + "1"), sent
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                f"http://{host}:{broker.http_port}/v1/node"
            ) as node:
                assert json.load(node)["brokerId"] == 0
        broker.stop()


@test("ipv6.ipv4-clients-of-the-default-address-keep-their-address")
def ipv4_clients(context):
    need_ipv6()
    token = "0123456789abcdef"
    (context.work / "token").write_text(token)
    broker = context.broker("httpAddress=0.0.0.0", f"httpTokenFile={context.work / 'token'}")
    broker.start()
    connection = http.client.HTTPConnection("127.0.0.1", broker.http_port, timeout=20)
    connection.request("POST", "/v1/raft/transfer", "{}", {"Authorization": f"Bearer {token}"})
    status = connection.getresponse().status
    connection.close()
    until("the audit line", lambda: f"POST /v1/raft/transfer status={status} from=127.0.0.1" in broker.log.read_text())

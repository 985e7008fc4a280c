# SPDX-License-Identifier: Apache-2.0
"""One brokerName belongs to one store: at start-up, and in the routes."""
import re
import shutil
import urllib.request

from apache_store_tests import ApacheHere, check, send
from doctor_tests import findings, started
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.tool import gantry
from harness.wait import until
from refusal_tests import refused
from waiting_tests import Client

PEERS = "dLegerPeers=n0-127.0.0.1:40911;n1-127.0.0.1:40912;n2-127.0.0.1:40913"
CONFLICT = ("name-conflict", "broker set broker-a")
ROUTED = "BenchmarkTest"


@test("name-conflict.a-file-that-names-replicas-does-not-start-alone")
def named_replicas(context):
    for text, setting in (
        (f"enableDLegerCommitLog=true\n{PEERS}", "enableDLegerCommitLog"),
        (f"dLegerGroup=broker-a\n{PEERS}\ndLegerSelfId=n1", "dLegerPeers"),
        (f"\ufeffenableDLegerCommitLog = false\r\n{PEERS.replace('=', ' = ')} \r\n", "dLegerPeers"),
        ("enableControllerMode=true\ncontrollerAddr=127.0.0.1:9877", "enableControllerMode"),
        ("controllerAddr=127.0.0.1:9877\nbrokerId=-1", "controllerAddr"),
        ("brokerRole=SLAVE\nbrokerId=1", "SLAVE"),
        ("brokerId=1\nhaMasterAddress=127.0.0.1:10912", "haMasterAddress"),
    ):
        refused(context.broker_with_file(text)[0], setting, "raftInitialMembers")
    refused(context.broker_with_file("brokerRole=slave")[0], "brokerRole")
    path = context.broker_with_file(f"storePathRootDir={context.work}/none\n{PEERS}")[1]
    assert "raftInitialMembers" in gantry("127.0.0.1:1", "store", "check", "--config", path, status=1).stdout


@test("name-conflict.a-lone-master-keeps-starting")
def lone_master(context):
    # The last file meets a store that an earlier start has formed.
    for text in ("brokerRole=SYNC_MASTER\nbrokerId=0\ndLegerPeers=n0-127.0.0.1:40911\ncontrollerAddr=", PEERS):
        broker = context.broker_with_file(text)[0]
        broker.start()
        broker.create_topic("orders")
        assert "raftInitialMembers" in broker.log_text()
        broker.stop()


@test("name-conflict.the-advised-key-forms-one-set")
def advised_key(context):
    group = Group(context, PEERS)
    group.start()
    assert len(group.ask_leader("GET", "/v1/members")[1]["members"]) == 3


@test("apache-store.only-one-replica-is-taken-over", speed=Speed.HEAVY)
def one_takeover(context):
    apache = ApacheHere(context.work)
    context.processes.append(apache)
    apache.start()
    sent = send(apache.broker, "Orders", "one")
    apache.stop_all()
    group = Group(context, "mappedFileSizeCommitLog=67108864")
    for member in group.members:
        shutil.copytree(context.work / "store", member.store, ignore=shutil.ignore_patterns("index", "timerwheel"))
    master, slave, other = group.members
    refused(other, "raftInitialMembers", "storePathRootDir")
    slave.settings.append("brokerRole=SLAVE")
    refused(slave, "SLAVE", "storePathRootDir", "gantry cluster join")
    master.settings.append("controllerAddr=127.0.0.1:9877")
    refused(master, "controllerAddr", f"raftInitialMembers={master.raft_address}")
    for member in group.members:
        member.settings.append(f"raftInitialMembers={master.raft_address}")
    master.start()
    for member in (slave, other):
        refused(member, "empty directory")
        shutil.rmtree(member.store)
        member.start()
        group.join(member)
    group.converge()
    check(group.leader(), "Orders", sent)


def contested(names):
    with urllib.request.urlopen(f"http://127.0.0.1:{names.http_port}/metrics", timeout=20) as page:
        return int(re.search(r"^gantry_namesrv_contested_brokers\S* (\d+)$", page.read().decode(), re.M)[1])


@test("name-conflict.the-first-store-keeps-the-route")
def two_stores(context):
    names = NameServer(context)
    holder, rival = (context.broker(f"namesrvAddr={names.address}", store=store) for store in "ab")
    holder.start()
    until("the route", lambda: names.master(ROUTED))
    for start in range(2):  # the rival's term is equal at first, and then higher
        rival.start()
        rival.create_topic(f"of-the-rival-{start}")  # waits for the registration
        assert names.members(ROUTED) == {"0": holder.address} and not names.master(f"of-the-rival-{start}")
        assert CONFLICT in findings(names.address)
        until("the metric of the alert", lambda: contested(names) == 1)
        rival.stop()
        until("the end of the conflict", lambda: CONFLICT not in findings(names.address))
    assert f"keeps the route: {holder.address}" in rival.log_text()


@test("name-conflict.a-rival-is-not-ready-and-yields-after-a-nameserver-restart")
def namesrv_restart(context):
    names = NameServer(context)
    holder, rival = (context.broker(f"namesrvAddr={names.address}", store=store) for store in "ab")
    holder.start()
    until("the route", lambda: names.master(ROUTED))
    rival.start()
    until("the refusal", lambda: "keeps the route" in rival.log_text())
    assert rival.request("GET", "/readyz")[0] == 503
    refusal = Client(rival, "Orders").try_send("Orders", b"x")
    assert refusal.code == 14 and "brokerName" in refusal.remark, refusal
    holder.pause()
    names.kill()
    names.start()
    rival.create_topic("of-the-rival")  # would wait for a registration
    holder.resume()
    until("the route", lambda: names.master(ROUTED))
    assert names.master(ROUTED) == holder.address
    holder.stop()
    until("the rival's turn", lambda: rival.request("GET", "/readyz")[0] == 200)
    Client(rival).send("Orders", b"x")


@test("name-conflict.a-rival-gains-nothing-from-a-failover", speed=Speed.LONG)
def failover(context):
    names, group = started(context, 3)
    rival = context.broker(f"namesrvAddr={names.address}", store="rival")
    rival.start()
    until("the conflict", lambda: CONFLICT in findings(names.address))
    old = group.leader()
    old.kill()
    rival.create_topic("of-the-rival")
    until("the next leader", lambda: names.master(ROUTED) not in (None, old.address))
    assert names.master(ROUTED) == group.leader().address


@test("name-conflict.an-empty-store-gets-the-route")
def made_again(context):
    names = NameServer(context)
    broker = context.broker(f"namesrvAddr={names.address}")
    for _ in range(2):  # raises the term
        broker.start()
        broker.create_topic("before")
        broker.kill()
    shutil.rmtree(broker.store)
    broker.start()
    broker.create_topic("after")
    until("the route", lambda: names.master("after") == broker.address)
    assert not names.master("before") and CONFLICT not in findings(names.address)


@test("name-conflict.an-empty-store-replaces-a-lost-host", speed=Speed.LONG)
def lost_host(context):
    names = NameServer(context)
    settings = f"namesrvAddr={names.address}", "registerNameServerPeriod=10000"
    lost, fresh = (context.broker(*settings, store=store) for store in "ab")
    lost.start()
    lost.stop()
    lost.start()
    until("the route", lambda: names.master(ROUTED))
    lost.pause()
    fresh.start()
    until("the new route", lambda: names.master(ROUTED) == fresh.address)
    assert CONFLICT not in findings(names.address)
    lost.resume()
    until("the conflict", lambda: CONFLICT in findings(names.address))
    assert names.master(ROUTED) == fresh.address

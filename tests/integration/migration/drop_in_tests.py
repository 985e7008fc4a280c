# SPDX-License-Identifier: Apache-2.0
"""The servers behave as start scripts for RocketMQ expect."""

from driver.target import SECURED
from harness.codes import Request
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.terminal import Terminal
from harness.tool import gantry
from harness.wait import until
from migration.cluster import OldCluster, send
from wire import remoting


def check_advertised_address(namesrv, broker):
    """As Testcontainers set-ups change it. RocketMQ registers again only for brokerPermission."""
    with remoting.Connection(broker, 20) as client, remoting.Connection(namesrv, 20) as names:
        for line in (b"brokerIP1=localhost", b"listenPort=49153", b"brokerPermission=6"):
            assert client.call(Request.UPDATE_BROKER_CONFIG, {}, line).code == 0
        assert b'"localhost:49153"' in names.call(Request.GET_BROKER_CLUSTER_INFO).body
    with remoting.Connection(broker, 20) as client:
        send(client, "BenchmarkTest")


@test("drop-in.the-advertised-address-changes-at-once")
def advertised_address(context):
    names = NameServer(context)
    broker = context.broker(f"namesrvAddr={names.address}")
    broker.start()
    check_advertised_address(names.address, broker.address)


@test("migrate.the-advertised-address-of-rocketmq", speed=Speed.HEAVY)
def advertised_by_rocketmq(context):
    old = OldCluster(context, "apache")
    check_advertised_address(old.namesrv, old.addresses["old-a"])


def change(broker, properties):
    with broker.connect() as client:
        return client.call(Request.UPDATE_BROKER_CONFIG, {}, properties.encode())


def registered(namesrv):
    """The broker names of each cluster."""
    with remoting.Connection(namesrv, 20) as names:
        return remoting.lenient_json(names.call(Request.GET_BROKER_CLUSTER_INFO).body)["clusterAddrTable"]


def check_renaming(namesrv, broker):
    for properties, names in (
        ("brokerName=renamed", {"DefaultCluster": ["renamed"]}),
        ("brokerClusterName=shop", {"shop": ["renamed"]}),
        ("brokerName=broker-a\nbrokerClusterName=DefaultCluster\nbrokerIP1=localhost", {"DefaultCluster": ["broker-a"]}),
    ):
        answer = change(broker, properties)
        assert answer.code == 0 and "Name" not in (answer.remark or ""), answer
        until(f"only {names} to be registered", lambda names=names: registered(namesrv) == names)
        [[name]] = names.values()
        assert f" {name}:0 " in gantry(namesrv, "produce", "orders", "hello").stdout
    assert gantry(namesrv, "consume", "orders", "--body").stdout == "hello\n" * 3


@test("drop-in.a-single-broker-is-renamed-at-once")
def renamed_at_once(context):
    names = NameServer(context)
    broker = context.broker(f"namesrvAddr={names.address}")
    broker.start()
    broker.create_topic("orders", 1)
    assert "brokerName" in change(broker, "brokerName=a b").remark
    check_renaming(names.address, broker)


@test("migrate.a-renamed-broker-at-a-nameserver-of-rocketmq", speed=Speed.HEAVY)
def renamed_at_rocketmq(context):
    old = OldCluster(context, "apache", brokers=())
    broker = context.broker(f"namesrvAddr={old.namesrv}")
    broker.start()
    broker.create_topic("orders", 1)
    check_renaming(old.namesrv, broker)


@test("drop-in.a-name-that-others-depend-on-stays")
def name_stays(context):
    (context.work / "bucket").mkdir()
    tiered = context.broker(f"tierPlace={context.work}/bucket", store="tiered")
    tiered.start()
    assert "takes effect at the next start: brokerName" in change(tiered, "brokerName=renamed").remark
    group = Group(context)
    group.start()
    assert "other members" in change(group.leader(), "brokerName=renamed").remark
    assert group.node(tiered)["brokerName"] == group.node(group.leader())["brokerName"] == "broker-a"


@test("drop-in.user-home-never-abandons-data")
def user_home(context):
    terminal = Terminal(context, JAVA_OPT_EXT=f"-Xmx1g -Duser.home={context.work}/opt")
    for program, data in (("gantry-broker", "store/commitlog"), ("gantry-namesrv", "namesrv/kvConfig.json")):
        (context.work / data).parent.mkdir()
        assert f"={context.work}/opt/{data}\n" in terminal.run(f"{program} -p")
        (context.work / data).write_text("{}")
        said = terminal.run(f"{program} -p")
        assert f"={context.work}/{data}\n" in said and "user.home is ignored" in said, said


@test("drop-in.the-old-acl-switch-needs-both-new-ones")
def old_acl_switch(context):
    (context.work / "broker.conf").write_text("\n".join(("aclEnable=true", *SECURED)))
    for more, status in (("", 0), ("--set authorizationEnabled=false", 1), ("--set anonymousAllowed=true", 1)):
        assert "aclEnable" in Terminal(context).run(f"gantry-broker -p -c broker.conf {more}", status)


@test("drop-in.servers-say-boot-success")
def boot_success(context):
    terminal, ports = Terminal(context), "--set bindAddress=127.0.0.1 --set listenPort=0 --set httpPort=0"
    for command in ("gantry-namesrv", "gantry-broker --set mappedFileSizeCommitLog=8MiB"):
        assert terminal.start(f"{command} {ports}", "boot success").log.read_text().count("boot success") == 1

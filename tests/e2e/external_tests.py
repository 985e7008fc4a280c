# SPDX-License-Identifier: Apache-2.0
"""The official Java client outside of the pod and Service networks, by way of NodePorts."""
import functools
import time

from driver import install
from fault_tests import leader, wait_until_well
from harness import client_image, load, outside, release
from harness.shell import ROOT, run, say
from suite import expect, test

TOPIC = "outside"


def make_topic(names, topic):
    client_image.execute("python3", "-c", "import sys; from recorder import make_topic; make_topic(*sys.argv[1:3], 4)", names, topic)


def connects(inside, address):
    host, port = address.rsplit(":", 1)
    dial = f"exec 3<>/dev/tcp/{host}/{port}"
    return run(*inside, "timeout", "5", "bash", "-c", dial, check=False).returncode == 0


def mqadmin_at(inside, names, *arguments, vip_channel=False):
    return run(*inside, "java", "-XX:TieredStopAtLevel=1", "-Duser.home=/tmp", "-Drocketmq.home.dir=.", "-cp", install.jars("java5"),
               f"-Dcom.rocketmq.sendMessageWithVIPChannel={str(vip_channel).lower()}",
               "org.apache.rocketmq.tools.command.MQAdminStartup", *arguments, "-n", names)


@test("external.java-client-outside-goes-on-when-the-leaders-pod-is-deleted")
def java_outside():
    make_topic(release.name_server(), TOPIC)
    with outside.place() as inside:
        names = outside.name_server()
        expect(connects(inside, names), f"the NameServers are not reached at {names}")
        inner = f"{outside.pod_address(leader())}:{release.REMOTING}"
        expect(not connects(inside, inner), f"a client outside reaches {inner}, so this test would prove nothing")
        client = load.Client("Java client outside", [*inside, *client_image.java_command()], TOPIC, load.PAUSE_MS, names=names)
        try:
            client.wait_for_more(200)
            began = time.monotonic()
            load.delete_pods(leader())
            client.wait_for_more(200)
            wait_until_well()
            client.wait_for_more(50)
            say(f"leader deleted: gaps: {client.gap_text(began)}")
            load.wait_until_received(load.check(TOPIC, [client]), [client])
        finally:
            client.end()


@test("external.tools-work-outside")
def tools_outside():
    """mqadmin uses the VIP channel here, at a node port that the hook has moved."""
    with outside.place() as inside:
        names = outside.name_server()
        mqadmin = functools.partial(mqadmin_at, inside, names, vip_channel=True)

        def gantry(*arguments):
            return run(*inside, "env", f"NAMESRV_ADDR={names}", ROOT / "build/release/bin/gantry", *arguments)

        gantry("topic", "create", "tools", "--queues", "1")
        gantry("produce", "tools", "from-outside")
        for said, wanted in ((mqadmin("clusterList"), outside.node_address()), (mqadmin("topicStatus", "-t", "tools"), "broker-0"),
                             (mqadmin("printMsg", "-t", "tools"), "from-outside"), (gantry("cluster"), outside.node_address()),
                             (gantry("cluster", "members"), f"{release.SET}-2"), (gantry("cluster", "status"), "follower")):
            expect(wanted in said, f"{wanted} is not in: {said}")

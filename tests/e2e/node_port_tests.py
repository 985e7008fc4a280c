# SPDX-License-Identifier: Apache-2.0
"""Node ports that are taken, and those that are given in the values of a second release."""
import json
import re

from bad_input_tests import NAMESPACE, RELEASE, installed, refused
from external_tests import mqadmin_at
from fault_tests import namespaced
from harness import outside, release
from harness.load import until
from harness.shell import kubectl
from member_tests import event_of
from suite import expect, test

# Kubernetes chooses ports from the first 86 of its range only when all others are taken.
BROKER, NAMES = 30011, 30076
DASHBOARD_CALLS = (
    ("brokerStatus -c DefaultCluster", "putTps"),
    ("getBrokerConfig -c DefaultCluster", "brokerName"),
    ("updateTopic -c DefaultCluster -t shown -r 1 -w 1", "success"),
    ("updateSubGroup -c DefaultCluster -g readers", "success"),
    ("sendMessage -t shown -k the-key -p the-body", "SEND_OK"),
    ("queryMsgByKey -t shown -k the-key", "#QID"),
    ("printMsg -t shown", "the-body"),
    ("resetOffsetByTime -g readers -t shown -s 0", "broker-0"),
    ("consumerProgress -g readers -t shown", "Diff Total: 1"),
)


@test("bad-input.node-port-that-is-taken")
def node_port():
    name, port = next((service["metadata"]["name"], port["nodePort"]) for service in release.get("services")["items"]
                      for port in service["spec"]["ports"] if "nodePort" in port)
    refused(f"external.namesrv.nodePort={port}", expected=["for external.namesrv.nodePort", str(port), name])


@test("bad-input.node-port-two-below-that-is-taken")
def fast_port():
    """The upgrade succeeds, and an Event names the remedy. The next upgrade takes the port, which is free by then."""
    name = f"{release.SET}-external"

    def ports():
        return [port["nodePort"] for port in release.get("service", name)["spec"]["ports"]]

    def upgrade():
        release.helm("upgrade", release.NAME, release.CHART, *release.settings)

    remoting, fast, _ = ports()
    expect(fast == remoting - 2, f"the node ports are {ports()}")
    namespaced("patch", "service", name, "--type=json", "--patch",
               json.dumps([{"op": "replace", "path": "/spec/ports/1/nodePort", "value": BROKER - 4}]))
    namespaced("create", "service", "nodeport", "in-the-way", "--tcp=1", f"--node-port={fast}")
    try:
        upgrade()
        said = event_of(name, "FastPortUnavailable")
        expect(said and "already allocated" in said and "external.nodePorts" in said, f"the Event says: {said}")
    finally:
        namespaced("delete", "service", "in-the-way")
        upgrade()
    expect(ports()[:2] == [remoting, fast], f"the node ports are {ports()}")


@test("external.the-port-two-below-leads-to-the-broker")
def vip_channel():
    """Old clients use it, and so does the dashboard. These commands make the same calls of the admin library as its pages."""
    with outside.place() as inside, installed(f"external.nodePorts={{{BROKER}}}", f"external.namesrv.nodePort={NAMES}",
                                              "broker.config.storeHostExternal=true"):
        kubectl("--namespace", NAMESPACE, "rollout", "status", f"statefulset/{RELEASE}-gantry-broker-0", "--timeout=3m")
        node = outside.node_address()

        def mqadmin(command):
            return mqadmin_at(inside, f"{node}:{NAMES}", *command.split(), vip_channel=True)

        def status():
            return mqadmin("topicStatus -t TBW102")
        until("an answer by the VIP channel", lambda: "broker-0" in status(), interval=1, detail=status)

        def shows(command, wanted):
            said = mqadmin(command)
            expect(wanted in said, f"mqadmin {command}: {wanted} is not in: {said}")
        for command, wanted in DASHBOARD_CALLS:
            shows(command, wanted)
        offset_id = re.search(r"msgId=([0-9A-F]{32}),", mqadmin("printMsg -t shown"))[1]
        shows(f"queryMsgById -t shown -i {offset_id}", f"{node}:{BROKER}")
        shows("deleteTopic -c DefaultCluster -t shown", "success")

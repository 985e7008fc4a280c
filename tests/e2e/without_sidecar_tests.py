# SPDX-License-Identifier: Apache-2.0
"""A second release with sidecar.enabled=false: Kubernetes restarts its pods, and people change its members."""
from bad_input_tests import NAMESPACE, RELEASE, installed, options
from external_tests import make_topic
from harness import load, release
from harness.shell import kubectl_json, run, say
from suite import expect, test

VALUES = ("sidecar.enabled=false", "external.enabled=false", "operator.enabled=false", "broker.replicas=3")


@test("without-sidecar.kubernetes-restarts-and-helm-refuses-fewer-replicas")
def without_sidecar():
    def upgrade(*more, **how):
        return run("helm", "--namespace", NAMESPACE, "upgrade", RELEASE, release.CHART, *options([*VALUES, *more]), **how)

    def uids():
        found = kubectl_json("--namespace", NAMESPACE, "get", "pods", "-l", "app.kubernetes.io/component=broker")["items"]
        return {pod["metadata"]["uid"] for pod in found}

    with installed(*VALUES):
        release.wait_for_rollout(RELEASE, NAMESPACE)
        refusal = upgrade("broker.replicas=1", check=False)
        expect(refusal.returncode != 0 and "gantry cluster remove" in refusal.stderr, f"helm says: {refusal.stderr}")
        names = f"{RELEASE}-gantry-namesrv.{NAMESPACE}.svc.cluster.local:9876"
        make_topic(names, "plain")
        client = load.Client("Java client", load.JAVA, "plain", load.PAUSE_MS, of=names)
        try:
            client.wait_for_more(50)
            before = uids()
            upgrade("broker.config.maxMessageSize=1048576")
            release.wait_for_rollout(RELEASE, NAMESPACE)
            expect(not before & uids(), "a pod of the earlier template is left")
            client.wait_for_more(50)
            acked = load.Acknowledged(client.acked)
            load.wait_until_received(acked, [client])
            say(f"    acknowledged and received: {len(acked)}")
        finally:
            client.end()

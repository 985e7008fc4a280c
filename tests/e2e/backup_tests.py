# SPDX-License-Identifier: Apache-2.0
"""A new release from a backup, with the manifests of docs/operations/backup.md."""
import json

from harness import client_image, release
from harness.shell import kubectl, kubectl_json, run
from page import example
from suite import expect, test

NAMESPACE, TOPIC, COUNT = f"{release.NAMESPACE}-restored", "backed-up", 500


def manifests(before):
    """The bucket of the page becomes a directory, which the commands `before` fill."""
    image = release.pods("broker")[0]["spec"]["containers"][0]["image"].rsplit("/", 1)[0] + f"/cli:{release.tag()}"
    text = example("docs/operations/backup.md", "kind: Job",
                   {"s3://backups/mq": "/volume/backup", ".mq.svc": f".{NAMESPACE}.svc", "registry.example.com/gantry/cli:v1": image})
    claim, job = (kubectl_json("--namespace", NAMESPACE, "create", "--dry-run=client", "-f", "-", text_in=part) for part in text.split("---\n"))
    pod = job["spec"]["template"]["spec"]
    del pod["containers"][0]["envFrom"]
    pod["initContainers"] = [{**pod["containers"][0], "name": "backup", "command": ["bash", "-ec", before]}]
    return claim, job, image


@test("backup.a-new-release-starts-from-it")
def new_release():
    client_image.execute("python3", "-c", "import sys; from recorder import make_topic; make_topic(*sys.argv[1:3], 4)", release.name_server(), TOPIC)
    kubectl("create", "namespace", NAMESPACE)
    try:
        old = f"gantry --namesrv {release.NAME}-gantry-namesrv.{release.NAMESPACE}.svc:9876"
        claim, job, image = manifests(f"seq {COUNT} | {old} produce {TOPIC}; {old} backup /volume/backup")
        for manifest in (claim, job):
            kubectl("create", "-f", "-", text_in=json.dumps(manifest))
        kubectl("--namespace", NAMESPACE, "wait", "job/restore-broker-0", "--for=condition=Complete", "--timeout=3m")
        run("helm", "--namespace", NAMESPACE, "install", "mq", release.CHART, *release.settings, "--set", "namesrv.replicas=1",
            "--set", "broker.resources.requests.cpu=20m")
        release.wait_for_rollout("mq", NAMESPACE, 300)  # a pod is ready only as a voter
        kubectl("--namespace", NAMESPACE, "run", "reader", f"--image={image}", "--restart=Never", "--command", "--", "gantry", "--namesrv",
                "mq-gantry-namesrv:9876", "--json", "consume", TOPIC, "--from", "earliest", "--count", COUNT)
        kubectl("--namespace", NAMESPACE, "wait", "pod/reader", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=2m")
        got = [int(json.loads(line)["body"]) for line in kubectl("--namespace", NAMESPACE, "logs", "reader").splitlines() if line.startswith("{")]
        expect(sorted(got) == list(range(1, COUNT + 1)), f"{len(set(got))} of {COUNT} messages are there")
    finally:
        run("helm", "--namespace", NAMESPACE, "uninstall", "mq", "--ignore-not-found", check=False)
        release.delete_namespace(NAMESPACE)

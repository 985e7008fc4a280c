# SPDX-License-Identifier: Apache-2.0
"""A release with tiered storage loses all its volumes under load, and is restored from the bucket, and then from a backup."""

import json
import subprocess
import time

from libraries import yaml
from harness import bucket, managed, release
from harness.load import until
from harness.shell import environment, kubectl, run
from page import example
from suite import expect, test

NAMESPACE, COUNT = f"{release.NAMESPACE}-tiered", 6000
BROKERS = ("-l", "app.kubernetes.io/component=broker")
SMALL = {
    "tier": {"localTime": "0s"},
    "namesrv": {"replicas": 1},
    "broker": {
        "resources": {"requests": {"cpu": "20m"}},
        "config": {"mappedFileSizeCommitLog": "1MiB", "maxMessageSize": 400000, "tierRecoveryInterval": 1},
    },
}
SHELL = ("--namespace", NAMESPACE, "exec", "deployment/mq-gantry-operator", "-c", "console", "--", "bash", "-ec")


def here(*arguments, **options):
    return kubectl("--namespace", NAMESPACE, *arguments, **options)


def install(*more):
    values = managed.merged(yaml.safe_load(example("docs/operations/tiered-storage.md", "retention:")), SMALL, *more)
    command = ("helm", "--namespace", NAMESPACE, "upgrade", "--install", "mq", release.CHART, *release.settings, "-f", "-")
    run(*command, text_in=json.dumps(values))


def wait_until_ready():
    release.wait_for_rollout("mq", NAMESPACE, 300)
    here("rollout", "status", "deployment/mq-gantry-operator", "--timeout=3m")


def status():
    (broker_set,) = json.loads(kubectl(*SHELL, "gantry --json tier status"))["brokerSets"]
    return broker_set


def destroy():
    run("helm", "--namespace", NAMESPACE, "uninstall", "mq", "--ignore-not-found", "--no-hooks")
    here("delete", "pods", *BROKERS, "--grace-period=1")
    here("delete", "pvc", "--all")


def restore_with(values):
    install(values)
    here("wait", "jobs", "-l", "app.kubernetes.io/component=restore", "--for=condition=Complete", "--timeout=3m")
    install(values)
    wait_until_ready()
    got = [int(body) for body in kubectl(*SHELL, "gantry consume history --from earliest --body").split()]
    expect(sorted(got) == list(range(1, COUNT + 1)), f"{len(set(got))} of {COUNT} messages are there")


@test("tier.a-release-without-volumes-is-restored-from-the-bucket")
def restore():
    kubectl("create", "namespace", NAMESPACE)
    try:
        with bucket.serving() as (variables, authority):
            here("create", "secret", "generic", "bucket", *(f"--from-literal={key}={value}" for key, value in variables.items()))
            here("create", "secret", "generic", "bucket-ca", f"--from-literal=ca.crt={authority}")
            install()
            wait_until_ready()
            kubectl(*SHELL, "gantry topic create history; gantry topic create busy")
            kubectl(*SHELL, f"seq -f %01000g {COUNT} | gantry produce history")
            load = ["kubectl", *SHELL, "while sleep 0.01; do echo more; done | gantry produce busy"]
            with subprocess.Popen(load, env=environment(), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as producer:
                try:
                    since_ms = 1000 * time.time() + 3000
                    until("a recovery point", lambda: status()["recoveryPointMs"] > since_ms, detail=status, interval=1)
                    expect(status()["segments"] >= 4 and producer.poll() is None, status())
                    destroy()
                finally:
                    producer.kill()

            copies = {"s3": {"url": "s3://backups/copies", "secret": "bucket", "caSecret": "bucket-ca"}}
            restore_with({"restore": {"tier": True}, "tier": {"takeOver": True}, "backup": copies})
            expect("more" in kubectl(*SHELL, "gantry consume busy --from earliest --body"), "the load's messages are lost")
            kubectl(*SHELL, "echo new | gantry produce busy")
            access = " ".join(f"{key}={value}" for key, value in {**variables, "AWS_CA_BUNDLE": "/dev/shm/ca.crt"}.items())
            checked = kubectl(*SHELL, f"echo '{authority}' > /dev/shm/ca.crt; {access} gantry tier check --read")
            expect(" 0 damaged" in checked, checked)

            here("create", "job", "whole", "--from=cronjob/mq-gantry-backup")
            here("wait", "job/whole", "--for=condition=Complete", "--timeout=3m")
            destroy()
            restore_with({"restore": copies, "tier": {"s3": {"url": "s3://backups/empty"}}})
    finally:
        destroy()
        release.delete_namespace(NAMESPACE)

# SPDX-License-Identifier: Apache-2.0
"""The values for a primary site and its standby."""

import json
import os
import tempfile
from pathlib import Path

from configuration_tests import effective
from harness import helm
from suite import expect, test

EAST = "security.enabled=true,external.enabled=true,site.name=east,site.secret=link"
WEST = EAST + ",site.name=west,site.role=standby,site.peer={east.example:9876}"
DRILL = WEST + ",site.name=north,site.role=drill"


@test("site.brokers-and-operator-get-the-site")
def configuration():
    objects = helm.template("--set", WEST + ",site.serverName=mq.east")
    config = effective("gantry-broker", helm.select(objects, "ConfigMap", "mq-gantry-broker-0")[0]["data"]["broker.yaml"])
    wanted = {
        "siteName": "west",
        "siteRole": "standby",
        "sitePeer": "east.example:9876",
        "siteServerName": "mq.east",
        "siteMembers": "3",
    }
    expect(wanted.items() <= config.items(), config)
    pod = helm.select(objects, "StatefulSet", "mq-gantry-broker-0")[0]["spec"]["template"]["spec"]
    (volume,) = (each["name"] for each in pod["volumes"] if each.get("secret", {}).get("secretName") == "link")
    mounts = [
        (c["name"], m["mountPath"] + "/ca.crt") for c in pod["containers"] for m in c["volumeMounts"] if m["name"] == volume
    ]
    expect(mounts == [("broker", config["siteTrustCertPath"])], mounts)
    operator = helm.select(objects, "ConfigMap", "mq-gantry-operator")[0]["data"]["operator.yaml"]
    expect(effective("gantry-operator", operator)["siteName"] == "west", operator)


@test("site.brokers-of-a-drill-get-its-role")
def drill():
    (config,) = helm.select(helm.template("--set", DRILL), "ConfigMap", "mq-gantry-broker-0")
    expect(effective("gantry-broker", config["data"]["broker.yaml"])["siteRole"] == "drill", config)


@test("site.nameservers-get-the-site")
def nameservers():
    files = helm.select(helm.template("--set", WEST), "ConfigMap", "mq-gantry-namesrv")[0]["data"]
    expect(effective("gantry-namesrv", files["namesrv.yaml"])["siteName"] == "west", files)


@test("site.generated-administrators-have-different-names")
def administrators():
    for values, name in ((EAST, "admin"), (WEST, "admin-west"), (DRILL, "admin-north")):
        expect(f'"username={name}"' in json.dumps(helm.select(helm.template("--set", values), "Job")), f"no user {name}")


@test("site.only-the-primary-makes-backups")
def backups():
    (schedule,) = helm.select(helm.template("--set", WEST + ",backup.volume.claim=backups"), "CronJob", "mq-gantry-backup")
    command = schedule["spec"]["jobTemplate"]["spec"]["template"]["spec"]["containers"][0]["command"]
    with tempfile.TemporaryDirectory() as folder:
        tool = Path(folder, "gantry")
        tool.write_text('#!/bin/sh\nif [ "$1" = backup ]; then echo copied; else echo "$STATUS"; fi\n')
        tool.chmod(0o755)
        for sets, wanted in (
            ([{"primarySite": "west", "state": "primary"}], (0, True)),
            ([{"primarySite": "east", "state": "following"}], (0, False)),
            ([{"primarySite": "west", "state": "drill"}], (0, False)),
            ([], (1, False)),
        ):
            done = helm.run("env", f"PATH={folder}:{os.environ['PATH']}", "STATUS=" + json.dumps({"sets": sets}), *command)
            expect((done.returncode, "copied" in done.stdout) == wanted, done)


@test("site.wrong-values-are-refused")
def refusals():
    for values, words in (
        ("site.name=", "site.name: expected"),
        ("site.name=West", "site/name"),
        ("site.role=leader", "site/role"),
        ("site.peer={east}", "site/peer"),
        ("site.secret=", "site.secret: expected"),
        ("site.role=standby", "a standby needs the primary's"),
        ("site.role=drill", "a standby needs the primary's"),
        ("security.enabled=false", "needs TLS"),
        ("security.tls.certificates=none", "needs TLS"),
        ("external.enabled=false", "needs external.enabled"),
        ("broker.config.siteName=north", "broker.config.siteName"),
        ("networkPolicy.enabled=true", "would block the other site"),
        (WEST + ",restore.volume.claim=backups", "a standby starts empty"),
        (WEST + ",tier.s3.url=s3://b,tier.takeOver=true", "tier.takeOver"),
        (DRILL + ",restore.volume.claim=backups", "a standby starts empty"),
        (DRILL + ",tier.s3.url=s3://b,tier.takeOver=true", "tier.takeOver"),
    ):
        said = helm.refusal("--set", EAST, "--set", values)
        expect(words in said or words.replace("/", ".") in said, f"{values}: {said}")
    said = helm.refusal("--set", WEST + ",networkPolicy.enabled=true,networkPolicy.clients[0].ipBlock.cidr=192.0.2.0/24")
    expect(not said, said)

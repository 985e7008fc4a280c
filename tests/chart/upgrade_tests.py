# SPDX-License-Identifier: Apache-2.0
"""What the chart renders while an upgrade can be undone."""

import itertools
import json

from libraries import yaml
from harness import helm
from managed_tests import EVERYTHING
from site_tests import WEST
from suite import expect, test

SETS = ("mq-gantry-broker-0", "mq-gantry-broker-1")


def rendered(tag, *options, **state):
    values = f"image.tag={tag},broker.sets=2"
    return helm.template("--set", values, "--set-json", f"managedUpgrade={json.dumps(state)}", *options)


def pod_template(objects, name):
    return helm.select(objects, "StatefulSet", name)[0]["spec"]["template"]


def files(objects, name):
    return helm.select(objects, "ConfigMap", name)[0]["data"]


def level_file(objects, name=SETS[0]):
    """The name of the file that the brokers read, and its content."""
    variables = {each["name"]: each.get("value") for each in pod_template(objects, name)["spec"]["containers"][0]["env"]}
    file = variables.get("GANTRY_MAX_FEATURE_LEVEL_FILE", "").removeprefix("/etc/gantry/")
    return file, files(objects, name).get(file)


@test("upgrade.a-waiting-set-keeps-its-pods-and-configuration")
def waiting():
    before = rendered("v1", "--set", "managedBy=mq")
    held = {
        key: yaml.safe_dump(helm.select(before, kind, SETS[1])[0])
        for key, kind in (("statefulSet", "StatefulSet"), ("configMap", "ConfigMap"))
    }
    during = rendered("v2", "--set", "managedBy=mq,broker.config.fileReservedTime=48", heldSets={SETS[1]: held}, **{"from": "v1"})
    for part in (pod_template, files):
        expect(part(during, SETS[1]) == part(before, SETS[1]), part(during, SETS[1]))
        expect(part(during, SETS[0]) != part(before, SETS[0]), "the first set waits too")


@test("upgrade.finalization-changes-a-file-and-restarts-nothing")
def finalization():
    managed = ("--set", "managedBy=mq")
    unknown, known = (rendered("v2", *managed, **{"from": "v1"}, **level) for level in ({}, {"featureLevel": 18}))
    finalized = rendered("v2", *managed, finalized={"v1": 18})
    file = level_file(known)[0]
    expect([level_file(each) for each in (unknown, known, finalized)] == [(file, None), (file, "18"), (file, "0")], file)
    expect(pod_template(unknown, SETS[0]) == pod_template(known, SETS[0]) == pod_template(finalized, SETS[0]), "a restart")
    expect(file not in files(rendered("v1", *managed), SETS[0]), "a rollback would lift the limit of the pods that it replaces")


@test("upgrade.the-limit-changes-without-a-restart")
def key():
    expect(level_file(rendered("v2")) == ("", None), "a limit by default")
    held, lifted = (rendered("v2", "--set", f"broker.config.maxFeatureLevel={level}") for level in (19, 20))
    expect(level_file(held)[1] == "19" and "maxFeatureLevel" not in files(held, SETS[0])["broker.yaml"], files(held, SETS[0]))
    expect(pod_template(held, SETS[0]) == pod_template(lifted, SETS[0]), "a restart")
    said = helm.refusal("--set", "managedBy=mq,broker.config.maxFeatureLevel=19")
    expect("the cluster operator keeps the feature level" in said, said)
    said = helm.refusal("--set", "broker.config.maxFeatureLevel=18")
    expect("raises every broker set to 19" in said, said)


@test("upgrade.the-previous-release-knows-every-rendered-key")
def previous_release():
    """A rollback runs its programs with this chart, and they refuse a key that they do not know."""
    interface = json.loads((helm.ROOT / "tests/compat/releases/c408a99/interface.json").read_text())
    known = {(words[0], words[-1]) for words in map(str.split, interface["configuration keys"])}
    used = set()
    for options in (
        ("--set", f"{EVERYTHING},{WEST},networkPolicy.enabled=false"),
        *(("-f", values, "--set", "managedBy=mq") for values in helm.ci_files()),
    ):
        objects = helm.template(*helm.WITH_OPERATOR, *options)
        for config in helm.select(objects, "ConfigMap"):
            for program in ("broker", "namesrv", "sidecar", "operator"):
                used |= {(program, key) for key in yaml.safe_load(config["data"].get(f"{program}.yaml", "{}"))}
        for workload in (*helm.select(objects, "StatefulSet"), *helm.select(objects, "Deployment")):
            for container in workload["spec"]["template"]["spec"]["containers"]:
                pairs = itertools.pairwise(container.get("args", []))
                used |= {(container["name"], value.partition("=")[0]) for flag, value in pairs if flag == "--set"}
    expect(len({program for program, _ in used}) == 4 and used <= known, used - known)

# SPDX-License-Identifier: Apache-2.0
"""How much security a release gets if its values do not say, by what is installed."""
from libraries import yaml

from harness import fake_api, helm
from installed_tests import CLASSES, SET, expect_all
from suite import expect, test

EMPTY = fake_api.stateful_set_list(helm.NAMESPACE)
INSTALLED = {"off": "security.enabled=false", "offered": "security.enabled=true,security.enforce=false", "enforced": "security.enabled=true"}


def broker_settings(*options):
    return helm.select(helm.template(*options), "ConfigMap", SET)[0]


def mode(*options):
    config = yaml.safe_load(broker_settings(*options)["data"]["broker.yaml"])
    return {None: "off", "true": "offered", "false": "enforced"}[config.get("anonymousAllowed")]


def mode_in_cluster(installed, *settings):
    found = fake_api.core_object(helm.NAMESPACE, "ConfigMap", SET, data=broker_settings("--set", INSTALLED[installed])["data"]) if installed else EMPTY
    with fake_api.serving(CLASSES, found) as (options, _):
        return mode(*options, *(["--is-upgrade"] if installed else []), *(part for setting in settings for part in ("--set", setting)))


def expect_modes(*rows):
    for *asked, expected in rows:
        got = mode_in_cluster(*asked)
        expect(got == expected, f"{asked}: {got}, expected {expected}")


@test("security.a-new-release-requires-users")
def new_release():
    expect_modes((None, "enforced"), (None, "security.enforce=false", "offered"), (None, "security.enabled=false", "off"))


@test("security.an-upgrade-locks-nobody-out-and-never-goes-back")
def upgrade():
    expect_modes(("off", "offered"), ("offered", "offered"), ("enforced", "enforced"), ("off", "security.enabled=false", "off"),
                 ("offered", "security.enforce=true", "enforced"), ("offered", "security.enabled=true", "enforced"),
                 ("enforced", "broker.config.authenticationWhitelist=34", "enforced"))


@test("security.goes-by-what-is-left-of-a-release")
def remains():
    claim = fake_api.core_object(helm.NAMESPACE, "PersistentVolumeClaim", f"store-{SET}-0")
    users = fake_api.core_object(helm.NAMESPACE, "Secret", "mq-gantry-access")
    for left, more, expected in (([], ["--is-upgrade"], "enforced"), ([claim], [], "offered"), ([claim, users], [], "enforced")):
        with fake_api.serving(CLASSES, EMPTY, *left) as (options, _):
            expect(mode(*options, *more) == expected, f"{left}: expected {expected}")
    secured = helm.select(helm.template("--set", INSTALLED["enforced"]), "StatefulSet", SET)
    with fake_api.serving(CLASSES, fake_api.stateful_set_list(helm.NAMESPACE, *secured)) as (options, _):
        expect_all(helm.refusal(*options), "its ConfigMap is missing", "security.enforce")


@test("security.values-that-rule-it-out-stay-valid")
def ruled_out():
    expect_modes((None, "rbac.create=false,broker.memberSecret.existingSecret=mine", "off"), ("off", "broker.config.httpTokenFile=/mine", "off"))


@test("security.is-off-without-a-cluster")
def without_cluster():
    expect(mode() == "off" and "anyone who can reach the brokers has full access" in helm.notes(), "an upgrade by Argo CD would lock clients out")

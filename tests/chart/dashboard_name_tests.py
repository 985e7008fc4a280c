# SPDX-License-Identifier: Apache-2.0
"""The uids, titles and file names of the dashboards. Grafana needs each to be unique, and links depend on the uids."""

import json

import dashboards
from harness import fake_api, helm
from suite import expect, test

ON = ("--set", "monitoring.dashboard.enabled=true")
MARK = "gantry.dev/dashboard-suffix"
PLAIN = {
    "gantry.json": "gantry-overview",
    "group.json": "gantry-group",
    "sidecars.json": "gantry-sidecars",
    "volumes.json": "gantry-volumes",
}


def boards(objects):
    config_map = next(each for each in helm.select(objects, "ConfigMap") if "grafana_dashboard" in each["metadata"]["labels"])
    return config_map, {name: json.loads(text) for name, text in config_map["data"].items()}


def uids(objects):
    return {name: board["uid"] for name, board in boards(objects)[1].items()}


def expect_distinct(*releases):
    names = []
    for objects in releases:
        config_map, files = boards(objects)
        names += [config_map["metadata"]["name"], *files, *(board[key] for board in files.values() for key in ("uid", "title"))]
        expect(all(len(board["uid"]) <= 40 for board in files.values()), f"Grafana rejects a uid of {uids(objects)}")
    expect(len(set(names)) == len(names), f"some names are equal: {names}")


class Cluster:
    """Keeps the Services and the dashboards of the releases that are installed."""

    def __init__(self):
        self.releases = {}

    def render(self, namespace, release, *options, confined=False):
        """`confined`: Helm must not look at other namespaces."""
        installed = [each for objects in self.releases.values() for each in objects]

        def services(path, items):
            return path, {
                "apiVersion": "v1",
                "kind": "ServiceList",
                "metadata": {},
                "items": [each for each in items if each["kind"] == "Service"],
            }

        served = [
            fake_api.storage_classes("disk", default="disk"),
            services("/api/v1/services", installed),
            services(
                f"/api/v1/namespaces/{namespace}/services", [e for e in installed if e["metadata"]["namespace"] == namespace]
            ),
            *(
                (f"/api/v1/namespaces/{each['metadata']['namespace']}/configmaps/{each['metadata']['name']}", each)
                for each in installed
                if each["kind"] == "ConfigMap"
            ),
        ]
        with fake_api.serving(*served) as (access, asked):
            objects = helm.template(*access, *ON, "--namespace", namespace, *options, release=release)
        expect(not confined or "/api/v1/services" not in asked, "Helm listed the Services of all namespaces")
        expect("/api/v1/configmaps" not in asked, "Helm listed the ConfigMaps of all namespaces")
        return objects

    def store(self, namespace, release, objects):
        age = [*self.releases, (namespace, release)].index((namespace, release))
        kept = [*helm.select(objects, "Service"), boards(objects)[0]]
        for metadata in (each["metadata"] for each in kept):
            metadata.setdefault("namespace", namespace)
            metadata.setdefault("annotations", {})["meta.helm.sh/release-namespace"] = namespace
            metadata["creationTimestamp"] = f"2026-01-01T00:00:0{age}Z"
        self.releases[namespace, release] = kept
        return objects

    def install(self, namespace, release, *options, **access):
        """Or upgrade."""
        return self.store(namespace, release, self.render(namespace, release, *options, **access))

    def install_earlier_chart(self, namespace, release):
        """It has the plain names, and does not say so."""
        objects = Cluster().render(namespace, release)
        for service in helm.select(objects, "Service"):
            service["metadata"].get("annotations", {}).pop(MARK, None)
        self.store(namespace, release, objects)


def managed(release):
    return "--set", f"managedBy={release}"


@test("dashboard.a-single-release-has-the-plain-names")
def single():
    rendered = helm.template(*ON)
    expect(uids(rendered) == PLAIN, f"helm template gives {uids(rendered)}")
    expect(boards(rendered)[1] == {path.name: json.loads(path.read_text()) for path in dashboards.FILES}, "the content differs")
    for options in ((), managed("mq")):
        fresh, earlier = Cluster(), Cluster()
        earlier.install_earlier_chart("shop", "mq")
        for step, cluster, is_upgrade in (("install", fresh, False), ("upgrade", fresh, True), ("first upgrade", earlier, True)):
            found = uids(cluster.install("shop", "mq", *options, confined=is_upgrade and not options))
            expect(found == PLAIN, f"{step} with {options}: {found}")


@test("dashboard.a-second-release-has-its-own-names")
def second():
    shared = ("--set", "monitoring.dashboard.namespace=grafana")
    for other, options in (
        (("shop", "events"), ()),
        (("bank", "mq"), ()),
        (("bank", "mq"), shared),
        (("bank", "mq"), managed("mq")),
    ):
        cluster = Cluster()
        first, added = cluster.install("shop", "mq", *options), cluster.install(*other, *options)
        expect_distinct(first, added, cluster.install("third", "mq", *options))
        expect(uids(cluster.install("shop", "mq", *options)) == PLAIN, f"{other}: the first release loses its uids")
        cluster.releases = {other: cluster.releases[other]}
        expect(uids(cluster.install(*other, *options)) == uids(added), f"{other}: the uids change when the others are gone")


@test("dashboard.a-new-release-leaves-an-earlier-chart-its-names")
def beside_earlier():
    cluster = Cluster()
    cluster.install_earlier_chart("shop", "mq")
    added, upgraded = cluster.install("bank", "mq"), cluster.install("shop", "mq")
    expect(uids(upgraded) == PLAIN, f"the earlier release gets {uids(upgraded)}")
    expect_distinct(upgraded, added)


@test("dashboard.an-upgrade-separates-equal-names")
def separated():
    for other, options in ((("shop", "events"), ()), (("bank", "mq"), managed("mq"))):
        for at_once in (False, True):
            cluster, both = Cluster(), (("shop", "mq"), other)
            for each in both:
                cluster.install_earlier_chart(*each)
            if at_once:
                for each, objects in [(each, cluster.render(*each, *options)) for each in both]:
                    cluster.store(*each, objects)
            upgraded = [cluster.install(*each, *options) for each in both]
            expect(uids(upgraded[0]) == PLAIN, f"{other}, at once {at_once}: the first has {uids(upgraded[0])}")
            expect_distinct(*upgraded)


@test("dashboard.names-without-a-view-of-the-cluster")
def suffix():
    longest = ("--set", f"monitoring.dashboard.suffix={'x' * 24}")
    expect_distinct(helm.template(*ON), helm.template(*ON, *longest))
    cluster = Cluster()
    expect_distinct(
        cluster.install("shop", "mq", "--set", "checkStorageClass=false", confined=True),
        cluster.install("shop", "events", "--set", "checkStorageClass=false", confined=True),
        cluster.install("bank", "mq", *longest, confined=True),
    )
    for wrong in ("x" * 25, "a/b", "-a"):
        expect("suffix" in helm.refusal(*ON, "--set", f"monitoring.dashboard.suffix={wrong}"), f"{wrong} is accepted")

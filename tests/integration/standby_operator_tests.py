# SPDX-License-Identifier: Apache-2.0
"""Operators and sidecars at a primary site and its standby."""

import base64
import re
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from harness.broker import BINARIES, free_port
from harness.codes import Request
from harness.kubernetes import ApiServer, Sidecar
from harness.operator import ObjectServer, Operator
from harness.runner import Speed, test
from harness.session import Session, call_once
from harness.sites import SECONDS, Site, two_sites
from harness.users import ADMIN, MEMBERS, SECURED


class Managed:
    """A site with an operator, in the namespace of the site's name."""

    def __init__(self, context, api, site, *settings):
        self.api, self.site, self.port = api, site, free_port()
        own = (f"namesrvAddr={site.names.address}", "brokerNames=broker-a", f"siteName={site.name}", f"httpPort={self.port}")
        self.operator = Operator(context, api, site.name, *own, "checkIntervalMillis=1s", MEMBERS, *settings)
        (context.work / f"account-{site.name}" / "namespace").write_text(site.name)
        self.operator.start()

    def key(self, plural, name):
        return plural, self.site.name, name

    def put(self, plural, name, metadata=None, **spec):
        self.api.put(self.key(plural, name), {"metadata": metadata or {}, "spec": spec})
        return self.key(plural, name)

    def status(self, key=None):
        return self.api.objects.get(key or self.key("gantryclusters", self.site.name), {}).get("status", {})

    def wait(self, reason, key=None, kind="Ready", words="", seconds=SECONDS):
        def matching():
            conditions = self.status(key).get("conditions", [])
            return [c for c in conditions if (c["type"], c["reason"]) == (kind, reason) and words in c["message"]]

        try:
            return self.site.wait(reason, matching, seconds)[0]
        except AssertionError as error:
            raise AssertionError(f"{self.status(key)}: {error}") from None

    def expect_end(self, key, phase, words=""):
        self.site.wait(f"the end of {key}", lambda: "completionTime" in self.status(key))
        status = self.status(key)
        assert status["phase"] == phase and words in status["message"], status
        self.api.delete(key)
        return status

    def change(self, action, to, era, phase="Completed", words="", **more):
        return self.expect_end(self.put("gantryswitchovers", "change", action=action, to=to, fromEra=era, **more), phase, words)

    def fetch(self, code):
        with self.site.session() as admin:
            return admin.fetch(code)

    def topics(self):
        return self.fetch(Request.GET_ALL_TOPIC_CONFIG)["topicConfigTable"]

    def groups(self):
        return self.fetch(Request.GET_ALL_SUBSCRIPTIONGROUP_CONFIG)["subscriptionGroupTable"]

    def lag_page(self, group):
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.port}/v1/groups/{group}/lag") as response:
                return response.read().decode()
        except urllib.error.HTTPError as error:
            return error.read().decode()


def managed_sites(context, **options):
    api = ObjectServer(context)
    api.start()
    return api, *(Managed(context, api, site) for site in two_sites(context, *SECURED, user=ADMIN, **options))


@test("standby-operator.only-the-primary-reconciles-and-the-other-takes-over", speed=Speed.LONG)
def takes_over(context):
    api, east, west = managed_sites(context)
    for plural, name in (("gantrytopics", "orders"), ("gantryusers", "shop"), ("gantryusers", "east-only")):
        east.wait("AsSpecified", east.put(plural, name, deletionPolicy="Delete"))
    users = east.fetch(Request.AUTH_LIST_USER)
    group = west.put("gantryconsumergroups", "billing", scaling={"topics": ["orders"], "target": {"name": "billing"}})
    waiting = [west.put("gantrytopics", "west-only"), west.put("gantryusers", "shop"), group]
    for key in waiting:
        west.wait("Standby", key)
    west.wait("Standby", group, "Scaling")
    west.site.wait("no lag for KEDA", lambda: "is a standby" in west.lag_page("billing"))
    assert west.wait("Standby")["status"] == "True"
    assert west.status()["site"].items() >= {"role": "Standby", "primary": "east", "era": 1}.items(), west.status()
    assert "lagSeconds" in west.status()["site"], west.status()
    for each in (east, west):  # the cluster operator decides on rollbacks by these
        each.site.wait("the feature levels", lambda e=each: e.status()["brokerSets"][0].get("featureLevel", 0) > 1)
        [reported] = each.status()["brokerSets"]
        assert reported["featureLevel"] == reported["supportedFeatureLevel"], reported
    assert "west-only" not in east.topics() and "billing" not in east.groups()
    assert west.key("scaledobjects", "billing") not in api.objects

    west.change("Switch", "west", 1)
    for key in waiting:
        west.wait("AsSpecified", key)
    west.site.wait("a lag for KEDA", lambda: "lagPerReplica" in west.lag_page("billing"))
    assert west.key("scaledobjects", "billing") in api.objects
    assert west.fetch(Request.AUTH_LIST_USER) == users, "a user was disabled, or got another password"
    password = base64.b64decode(api.objects[west.key("secrets", "shop-gantry-user")]["data"]["password"]).decode()
    assert password in [user["password"] for user in users]

    east.wait("Standby", east.key("gantrytopics", "orders"))
    api.delete(east.key("gantrytopics", "orders"))
    later = east.put("gantrytopics", "later")
    east.wait("Standby", later)
    west.change("Switch", "east", 2)
    east.wait("AsSpecified", later)
    assert "orders" in east.topics(), "a deletion at the standby took effect"
    west.change("Switch", "west", 1, "Skipped", "era 3")
    assert east.site.status()["state"] == "primary"


@test("standby-operator.wrong-or-outdated-switchovers-change-nothing", speed=Speed.LONG)
def refusals(context):
    api, east, west = managed_sites(context)
    west.change("Switch", "north", 1, "Failed", "north")
    west.change("Switch", "west", 2, "Failed", "era 1")
    west.change("Reverse", "west", 1, "Failed", "spec.action")
    west.change("Promote", "west", 1, "Failed", "still the primary", acceptLoss=True)
    east.change("Promote", "west", 1, "Skipped", "for site west", acceptLoss=True)
    west.change("Drill", "west", 1, "Failed", "further standby")
    west.change("Switch", "west", 1, "Failed", "timeoutSeconds", metadata={"creationTimestamp": "2020-01-01T00:00:00Z"})
    dry = west.put(
        "gantryswitchovers", "dry", {"annotations": {"gantry.dev/dry-run": "true"}}, action="Switch", to="west", fromEra=1
    )
    west.wait("Pending", dry, words="would accept")
    assert east.site.status()["era"] == 1

    # The operator stops in the middle of a switch, which people finish and then reverse.
    west.operator.kill()
    api.put(dry, {"metadata": {"annotations": {}}, "status": {**west.status(dry), "phase": "Running"}})
    west.site.take_over_from(east.site)
    east.site.take_over_from(west.site)
    west.operator.start()
    west.expect_end(dry, "Failed", "overtaken")
    assert east.site.status()["era"] == 3


@test("standby-operator.a-drill-a-promotion-and-a-rejoin", speed=Speed.LONG)
def promotion(context):
    api, east, west = managed_sites(context, linked=True)
    trial = Site(context, "trial", user=ADMIN)
    trial.add_set(east.site, "standby", *SECURED).start()
    trial.await_copy_of(east.site)
    Managed(context, api, trial).change("Drill", "trial", 1)
    assert (trial.status()["state"], east.site.status()["state"]) == ("drill", "primary")

    west.site.kill()
    topic = west.put("gantrytopics", "new")
    west.wait("SiteUnknown", topic)
    assert "new" not in east.topics()
    east.wait("AsSpecified", east.put("gantrytopics", "surplus"))
    east.site.kill()
    west.site.start()
    west.wait("LinkProblem", kind="SiteLinkFailing")
    assert "copiedUntil" in west.change("Promote", "west", 1, acceptLoss=True)["brokerSets"][0]
    west.wait("AsSpecified", topic)
    east.site.start()
    assert east.wait("Fenced")["status"] == "False"
    east.change("Rejoin", "west", east.status()["site"]["era"])
    assert east.wait("Standby")["status"] == "True"
    assert "surplus" not in west.topics()


@test("standby-operator.a-set-goes-only-after-the-primary-has-drained-it", speed=Speed.LONG)
def draining(context):
    api = ObjectServer(context)
    api.start()
    primary, standby = two_sites(context, *SECURED, user=ADMIN, sets=("broker-a", "broker-b"))
    for name in ("east", "west"):
        api.put(("statefulsets", name, "b"), {})
    west = Managed(context, api, standby, "leavingBrokers=broker-b=b")
    west.wait("MessagesLeft", kind="ScaleInBlocked", words="the primary still has it")
    (leaving,) = primary.sets["broker-b"].members
    leaving.kill()
    west.wait("MessagesLeft", kind="ScaleInBlocked", words="has not drained it")
    leaving.start()

    def is_writable():
        with Session(standby.names.address) as names:
            try:
                route = names.fetch(Request.GET_ROUTEINFO_BY_TOPIC, topic="TBW102")
            except EOFError:  # the standby has not found the restarted set yet
                return None
        return {queues["brokerName"]: bool(queues["perm"] & 2) for queues in route["queueDatas"]}

    standby.wait("the primary's routes", lambda: is_writable() == {"broker-a": True, "broker-b": True})
    assert b"brokerPermission=5" in call_once(standby.sets["broker-b"].members[0].address, ADMIN, Request.GET_BROKER_CONFIG).body
    east = Managed(context, api, primary, "leavingBrokers=broker-b=b")
    standby.wait("a read-only route", lambda: is_writable() == {"broker-a": True, "broker-b": False})
    east.wait("NobodyLeaves", kind="ScaleInBlocked", seconds=SECONDS + 60)
    assert west.key("statefulsets", "b") in api.objects
    leaving.kill()
    west.wait("NobodyLeaves", kind="ScaleInBlocked")
    assert west.key("statefulsets", "b") not in api.objects
    west.wait("AllSetsPresent", kind="SetRemovedUndrained")

    assert "drained_broker-b" in str(east.fetch(Request.GET_ALL_SUBSCRIPTIONGROUP_CONFIG))
    east.operator.kill()
    east.operator.settings[-1] = "brokerNames=broker-a;broker-b"
    east.operator.start()
    primary.wait("the record to go when the set is added again",
                 lambda: "drained_broker-b" not in str(east.fetch(Request.GET_ALL_SUBSCRIPTIONGROUP_CONFIG)))


@test("standby-operator.sidecars-label-the-front-and-let-it-drain", speed=Speed.LONG)
def sidecars(context):
    api = ApiServer(context)
    api.start()
    east, west = Site(context, "east"), Site(context, "west")
    west.add_set(east, "standby", members=3).start()
    pods = {}
    for number, member in enumerate(west.group.members):
        api.add_pod(f"b-{number}", f"uid-{number}")
        pods[member] = Sidecar(context, api, member, f"b-{number}", "eventDelayMillis=1s")
        pods[member].start()
    assert "site.peer" in west.wait("an Event", lambda: api.event("b-0", "StandbyWaiting"))["message"]
    east.add_set(west, "primary").start()
    west.await_copy_of(east)
    west.wait("the label", lambda: api.labelled() == [pods[west.front()].pod])

    front = west.front()
    page = (Path(__file__).resolve().parents[2] / "docs/reference/metrics.md").read_text()
    name = r"(gantry_(?:site|standby)_\w+)"
    with Session(front.address) as client:
        client.configure("fileReservedTime=1")  # a difference has its series only while it lasts
    west.wait("the difference", lambda: 'setting="fileReservedTime"' in front.request("GET", "/metrics")[1])
    assert set(re.findall(f"# TYPE {name}", front.request("GET", "/metrics")[1])) == set(re.findall(f"`{name}`", page))
    with Session(front.address) as client:
        client.configure("fileReservedTime=")

    command = [BINARIES / "gantry-sidecar", "drain", "--broker-http-address", f"http://127.0.0.1:{front.http_port}"]
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    assert "does not lead" in done.stdout + done.stderr, done
    west.wait("another front", lambda: west.front() != front and api.labelled() == [pods[west.front()].pod])
    front.request("DELETE", "/v1/maintenance")
    west.take_over_from(east)
    west.wait("the leader's label", lambda: api.labelled() == [pods[west.group.leader()].pod])
    assert {event["reason"] for event in api.events.values()} <= {"StandbyWaiting", "BrokerReady"}, api.events

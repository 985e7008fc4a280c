# SPDX-License-Identifier: Apache-2.0
"""Resources in several namespaces change and delete only the topics, groups and users that they own."""

import json
import os
import random

from access_tests import REFUSED, call
from harness.group import Group
from harness.namesrv import NameServer
from harness.operator import ObjectServer, Operator
from harness.runner import Speed, test
from harness.tool import gantry
from harness.users import ADMIN, MEMBERS, SECURED
from harness.wait import until
from tier_tests import topic_ext
from wire import remoting

NAMESPACES = ("shop", "team", "audit")
PLURALS = {"topic": "gantrytopics", "group": "gantryconsumergroups", "user": "gantryusers"}
# Specs that are refused.
WRONG = {
    "topic": {"brokerSet": "none"},
    "group": {"attributes": {"no.such": "key"}},
    "user": {"rules": [{"resource": "Topic:a", "actions": ["Pub"], "decision": "Allow", "sources": ["nowhere"]}]},
}


class Cluster:
    def __init__(self, context, api=None, name="mq"):
        self.name, self.api, self.names = name, api or ObjectServer(context), NameServer(context)
        if api is None:
            self.api.start()
        self.group = Group.of_one(context, *SECURED, f"namesrvAddr={self.names.address}")
        (self.broker,) = self.group.members
        self.broker.store = context.work / name
        self.group.start()
        self.operator = Operator(
            context,
            self.api,
            name,
            f"namesrvAddr={self.names.address}",
            "brokerNames=broker-a",
            "allowedNamespaces=team;audit",
            MEMBERS,
        )
        until("the users", lambda: call(self.broker.address, ADMIN, 3005, {}).code == 0)
        self.operator.start()

    def ask(self, code, fields=None, body=None, broker=None):
        answer = call((broker or self.broker).address, ADMIN, code, fields or {}, json.dumps(body).encode() if body else b"")
        assert answer.code == 0, answer
        return answer.body and remoting.lenient_json(answer.body)

    def make_by_hand(self, kind, name):
        self.ask(
            *{
                "topic": (17, topic_ext(name)),
                "group": (200, {}, {"groupName": name}),
                "user": (3001, {"username": name}, {"password": "made-by-hand"}),
            }[kind]
        )

    def state_of(self, kind, name, broker=None):
        """None if it is missing, else whether it is enabled."""
        if kind == "user":
            return next(
                (user["userStatus"] == "enable" for user in self.ask(3005, broker=broker) if user["username"] == name), None
            )
        return name in (self.ask(21)["topicConfigTable"] if kind == "topic" else self.ask(201)["subscriptionGroupTable"]) or None

    def apply(self, kind, namespace, name, spec=None, annotations=None):
        spec = {"cluster": f"shop/{self.name}", "deletionPolicy": "Delete", **(spec or {})}
        key = (PLURALS[kind], namespace, name)
        self.api.put(key, {"metadata": {"annotations": annotations or {}}, "spec": spec})
        return key

    def wait(self, key, reason="AsSpecified"):
        until(f"{key} to be {reason}", lambda: self.api.ready(key).get("reason") == reason)

    def catch_up(self, kind, namespace):
        """A watch keeps its order, and a pass goes by name. So all earlier changes there have then been handled."""
        self.wait(self.apply(kind, namespace, f"zzz-{namespace}", annotations={"gantry.dev/paused": "true"}), "Paused")


class Model:
    """One name of one kind, and what the manual says about it."""

    def __init__(self, mq, kind, name, chance):
        self.mq, self.kind, self.name, self.chance = mq, kind, name, chance
        self.resources = {}  # namespace -> (mode, policy)
        self.owner, self.is_adopted, self.state = None, False, None

    def key(self, namespace):
        return PLURALS[self.kind], namespace, self.name

    def apply(self, namespace):
        mode = self.chance.choice(("valid", "valid", "valid", "wrong", "dry-run", "paused"))
        policy = self.resources.get(namespace, (None, self.chance.choice(("Delete", "Delete", "Retain"))))[1]
        self.resources[namespace] = mode, policy
        spec = {"deletionPolicy": policy, **(WRONG[self.kind] if mode == "wrong" else {})}
        self.mq.apply(self.kind, namespace, self.name, spec, {f"gantry.dev/{mode}": "true"})

    def prune(self, namespace, is_seen=True):
        if namespace not in self.resources:
            return
        mode, policy = self.resources.pop(namespace)
        self.mq.api.delete(self.key(namespace))
        if namespace != self.owner:
            return
        if self.is_adopted and policy == "Delete":
            self.state = None if is_seen and mode in ("valid", "wrong") else self.kind != "user"
        self.is_adopted = False

    def prune_unseen(self, namespace):
        self.mq.operator.kill()
        self.prune(namespace, is_seen=False)
        self.mq.operator.start()

    def make_by_hand(self, _):
        if self.state is None:
            self.mq.make_by_hand(self.kind, self.name)
            self.state = True

    def transfer(self, namespace):
        if self.resources.get(namespace, ("",))[0] == "valid":
            annotations = {"gantry.dev/transfer": f"user/other=shop, {self.kind}/{self.name}={namespace}"}
            self.mq.api.put(("gantryclusters", "shop", "mq"), {"metadata": {"annotations": annotations}})
            self.mq.wait(self.key(namespace))
            self.owner = namespace

    def check(self, changed):
        acting = [namespace for namespace, (mode, _) in self.resources.items() if mode in ("valid", "wrong")]
        holder = self.owner or next(iter(acting), None)
        if holder in acting and self.resources[holder][0] == "valid":
            self.owner, self.is_adopted, self.state = holder, True, True
        self.mq.catch_up(self.kind, changed)
        assert self.mq.state_of(self.kind, self.name) == self.state
        for namespace in acting:
            reason = self.mq.api.ready(self.key(namespace))["reason"]
            assert (reason == "NameTaken") == (namespace != holder), f"{namespace}: {reason}"


def trial(context, seeds):
    mq = Cluster(context)
    for seed in seeds:
        chance, steps = random.Random(seed), []
        model = Model(mq, list(PLURALS)[seed % 3], f"name-{seed}", chance)
        weights = {model.apply: 8, model.prune: 6, model.prune_unseen: 1, model.make_by_hand: 2, model.transfer: 2}
        for step in chance.choices(list(weights), list(weights.values()), k=25):
            namespace = chance.choice((*NAMESPACES, model.owner or "shop"))
            step(namespace)
            steps.append(f"{step.__name__} {namespace} {model.resources.get(namespace, '')}")
            try:
                model.check(namespace)
            except AssertionError as error:
                raise AssertionError(f"seed {seed}, {model.kind}: {error} after {steps}") from error
        for namespace in NAMESPACES:
            model.prune(namespace)


@test("ownership.random-steps", speed=Speed.HEAVY)
def fixed_seeds(context):
    trial(context, (0, 2, 278199328))


@test("ownership.random-steps-of-fresh-seeds", speed=Speed.LONG)
def fresh_seeds(context):
    first = random.randrange(1 << 30)
    trial(context, range(first, first + 30))


@test("ownership.outlives-a-restore-and-a-second-cluster")
def restore(context):
    mq = Cluster(context)
    mq.wait(mq.apply("topic", "team", "events"))
    billing = mq.apply("user", "shop", "billing", {"cluster": ""})
    mq.wait(billing)
    admin = os.environ | {"GANTRY_USER": ADMIN[0], "GANTRY_PASSWORD": ADMIN[1]}
    gantry(mq.names.address, "backup", context.work / "backup", env=admin)
    gantry(mq.names.address, "restore", context.work / "backup", "--broker", "broker-a", "--to", context.work / "copy")
    copy = Cluster(context, mq.api, "copy")
    copy.wait(copy.apply("topic", "audit", "events"), "NameTaken")
    mq.wait(mq.apply("topic", "shop", "new", {"cluster": ""}), "AmbiguousCluster")
    mq.wait(mq.apply("user", "shop", "billing", {"cluster": ""}))
    assert copy.state_of("user", "billing")
    mq.api.delete(billing)
    until("the user to end", lambda: (mq.state_of("user", "billing"), copy.state_of("user", "billing")) == (None, False))


@test("ownership.a-user-is-locked-out-on-every-set-despite-other-mistakes")
def lock_out(context):
    mq = Cluster(context)
    leaving = context.broker(*SECURED, "brokerName=broker-b", f"namesrvAddr={mq.names.address}")
    leaving.start()
    mq.operator.kill()
    mq.operator.settings += ["leavingBrokers=broker-b=mq-broker-1", "checkIntervalMillis=1000"]
    mq.operator.start()

    def states(name):
        return {mq.state_of("user", name, broker) for broker in (mq.broker, leaving)}

    for name in ("wrong", "paused"):
        mq.wait(mq.apply("user", "team", name, {"deletionPolicy": "Retain"}))
        until("the user on both sets", lambda name=name: states(name) == {True})
    mq.wait(mq.apply("user", "team", "wrong", {"enabled": False, **WRONG["user"]}), "Refused")
    mq.api.delete(mq.apply("user", "team", "paused", annotations={"gantry.dev/paused": "true"}))
    until("both to be disabled", lambda: states("wrong") == states("paused") == {False})


@test("ownership.only-super-users-change-the-records")
def forgery(context):
    mq, records = Cluster(context), "CID_RMQ_SYS_GANTRY_OWNERS_user_0"
    mq.api.put(("secrets", "team", "app-gantry-user"), {"stringData": {"password": "app-password"}})
    mq.wait(mq.apply("user", "team", "app", {"rules": [{"resource": "Group:*", "actions": ["All"], "decision": "Allow"}]}))
    assert mq.state_of("group", records)
    for name, wanted in ((records, REFUSED), ("ordinary", 0)):
        for code in (200, 207):
            fields = {"groupName": name}
            assert call(mq.broker.address, ("app", "app-password"), code, fields, json.dumps(fields).encode()).code == wanted
    mq.wait(mq.apply("group", "team", "forged", {"group": records}), "Refused")


@test("ownership.users-of-a-lost-namespace-are-disabled", speed=Speed.LONG)
def lost_namespace(context):
    mq = Cluster(context)
    mq.wait(mq.apply("user", "team", "app"))
    mq.operator.kill()
    mq.api.forbidden.add("team")
    mq.operator.start()
    until("the user to be disabled", lambda: mq.state_of("user", "app") is False, 120)
    mq.api.forbidden.clear()
    until("its resource to enable it", lambda: mq.state_of("user", "app"))

# SPDX-License-Identifier: Apache-2.0
"""The users and rules of ACL 2.0 come along with a store of Apache RocketMQ."""
import json
import os
import signal

from access_tests import REFUSED, call
from apache_engine_tests import files_of
from apache_store_tests import ApacheHere
from driver import install
from driver.target import ADMIN, SECURED, USERS
from harness.broker import send_ext
from harness.namesrv import NameServer
from harness.runner import test
from harness.tool import gantry
from harness.wait import until

CREATE_USER, DELETE_USER, LIST_USERS, CREATE_ACL, LIST_ACLS = 3001, 3003, 3005, 3006, 3010
ACCOUNTS = {
    "billing": ({}, {"Custom": [("Topic:orders*", ["Pub", "Sub"], "Allow", ["127.0.0.0/8"]), ("Topic:orders-secret", ["All"], "Deny", []),
                                ("Cluster:DefaultCluster", ["Get", "List"], "Allow", [])],
                     "Default": [("Group:*", ["Create", "Update", "Delete"], "Allow", []), ("*", ["All"], "Deny", [])]}),
    "boss": ({"userType": "Super"}, {}),
    "former": ({"userStatus": "disable"}, {"Custom": [("*", ["All"], "Allow", [])]}),
    "deleted": ({}, {}),
}


def as_admin(address, code, fields, body=None):
    answer = call(address, ADMIN, code, fields, json.dumps(body).encode() if body else b"")
    assert answer.code == 0, answer
    return answer


def make(address, name):
    details, policies = ACCOUNTS[name]
    as_admin(address, CREATE_USER, {"username": name}, {"password": f"{name}-\u00e4-password", "userType": "Normal", **details})
    if policies:
        as_admin(address, CREATE_ACL, {"subject": f"User:{name}"}, {"policies": [
            {"policyType": kind, "entries": [dict(zip(("resource", "actions", "decision", "sourceIps"), rule)) for rule in rules]}
            for kind, rules in policies.items()]})


def users_and_rules(address):
    users, acls = (json.loads(as_admin(address, code, {}).body or "[]") for code in (LIST_USERS, LIST_ACLS))
    return ({(user["username"], user["password"], user["userType"], user["userStatus"]) for user in users if user["username"] in ACCOUNTS},
            {(acl["subject"], policy["policyType"], rule["resource"], rule["decision"], *sorted(rule["actions"]), *rule.get("sourceIps", ()))
             for acl in acls for policy in acl["policies"] for rule in policy["entries"]})


@test("apache-store.users-are-imported")
def imported(context):
    install.need_tool("ldb", "rocksdb-tools")
    apache = ApacheHere(context.work)
    apache.settings, apache.user = (*USERS, *SECURED), ADMIN
    try:
        apache.start()
        as_admin(apache.broker, 17, {"topic": "orders", "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6",
                                     "topicFilterType": "SINGLE_TAG"})
        assert call(apache.broker, ADMIN, 310, send_ext("orders", 0), b"x").code == 0
        for name in ("billing", "deleted"):
            make(apache.broker, name)
        apache.restart(signal.SIGKILL)  # RocksDB has these in a table then, and what follows only in its log
        as_admin(apache.broker, DELETE_USER, {"username": "deleted"})
        for name in ("boss", "former"):
            make(apache.broker, name)
        theirs = users_and_rules(apache.broker)
    finally:
        apache.kill()
    assert [len(part) for part in theirs] == [3, 6], theirs

    names = NameServer(context)
    ours = context.broker("mappedFileSizeCommitLog=67108864", "brokerName=ours", f"namesrvAddr={names.address}", *SECURED)
    other = context.broker("brokerName=other", f"namesrvAddr={names.address}", *SECURED, store="other")
    ours.start()
    other.start()
    assert "gantry acl import" in ours.log_text()
    until("both to register", lambda: all(name in call(names.address, None, 106, {}).body for name in (b'"ours"', b'"other"')))
    admin = os.environ | {"GANTRY_USER": ADMIN[0], "GANTRY_PASSWORD": ADMIN[1] + "\r\n"}  # as from a Secret
    assert "rocksdb-tools" in gantry(names.address, "acl", "import", ours.store, status=1, env=admin | {"PATH": str(context.work)}).stderr
    before = files_of(ours.store / "config/users")
    assert "--broker" in gantry(names.address, "acl", "import", ours.store, status=2, env=admin).stderr
    gantry(names.address, "acl", "import", ours.store, "--broker", "ours", env=admin)
    assert users_and_rules(other.address) == (set(), set())
    assert files_of(ours.store / "config/users") == before
    assert users_and_rules(ours.address) == theirs
    for name, expected in (("billing", 0), ("boss", 0), ("former", REFUSED), ("deleted", REFUSED)):
        assert call(ours.address, (name, f"{name}-\u00e4-password"), 310, send_ext("orders", 0), b"x").code == expected, name

    next((ours.store / "config/acls").glob("*.sst")).write_bytes(b"damaged")
    assert "ldb cannot read" in gantry(names.address, "acl", "import", ours.store, status=1, env=admin).stderr

# SPDX-License-Identifier: Apache-2.0
"""Users, their rules, and the settings of a secured broker."""
import json

ADMIN, ALICE = ("admin", "admin-password"), ("alice", "alice-password")
FIRST_USER = "initAuthenticationUser=" + json.dumps({"username": ADMIN[0], "password": ADMIN[1]}, separators=(",", ":"))
MEMBERS = 'innerClientAuthenticationCredentials={"accessKey":"member","secretKey":"member-password"}'
SECURED = ("authenticationEnabled=true", "authorizationEnabled=true", FIRST_USER, MEMBERS)


def login(name):
    return name, f"password-of-{name}"


def rules(decision, actions, *resources):
    return [{"resource": resource, "actions": actions.split(), "decision": decision} for resource in resources]


def secret_setting(context):
    """The secret with which members prove themselves to each other."""
    path = context.work / "secret"
    path.write_text("0123456789abcdef0123456789abcdef\n")
    return f"raftSecretFile={path}"

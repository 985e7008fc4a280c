# SPDX-License-Identifier: Apache-2.0
"""What callers without credentials get: at the HTTP port, with anonymousAllowed, from a web page, and on the disk."""
import contextlib
import json
import os
import socket
import stat
import struct
import subprocess

from access_tests import REFUSED, call, stored
from grpc_admin_tests import with_admin
from harness.broker import http_token, pull, send_ext
from harness.console import proof, shared, status, token_of, up
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import test
from harness.tool import gantry
from harness.users import ADMIN, ALICE, FIRST_USER, MEMBERS
from harness.wait import until
from page import example
from rpc.admin import METHODS, Admin
from wire import remoting

SECURED = ("authenticationEnabled=true", "authorizationEnabled=true", FIRST_USER, MEMBERS)
CHANGES = (("PUT", "/v1/members"), ("PUT", "/v1/members/waiting"), ("DELETE", "/v1/members/1"), ("POST", "/v1/members/1/promote"),
           ("POST", "/v1/members/1/demote"), ("POST", "/v1/members/1/stop"), ("POST", "/v1/raft/transfer"),
           ("POST", "/v1/raft/finalize"), ("POST", "/v1/raft/recover"), ("PUT", "/v1/maintenance"), ("DELETE", "/v1/maintenance"))
# Raw reads of the log, the state and the bucket; members; quotas; repairs; sites.
PRIVILEGED = (290003, 290004, 290018, 290005, 290011, 290010, 290013, 290026, 290027)


def as_user(user):
    return {**os.environ, "GANTRY_USER": user[0], "GANTRY_PASSWORD": user[1]}


def add_alice(broker, kind="Normal"):
    body = json.dumps({"password": ALICE[1], "userType": kind}).encode()
    until("her user", lambda: call(broker.address, ADMIN, 3001, {"username": "alice"}, body).code == 0)


@test("gate.http-changes-need-a-super-user")
def http_changes(context):
    for number, settings in enumerate((SECURED, (*SECURED, "anonymousAllowed=true"), ("authenticationEnabled=true", FIRST_USER))):
        broker = context.broker(*settings, store=f"store{number}")
        broker.start()
        add_alice(broker)
        for headers in ({}, http_token(ALICE), http_token(("admin", "wrong")), http_token(("nobody", "")), http_token(("", ""))):
            for method, path in CHANGES:
                assert broker.request(method, path, headers=headers)[0] == 401, (settings, headers, path)
        assert broker.request("GET", "/v1/members", headers={})[0] == 200
        assert broker.request("DELETE", "/v1/maintenance", headers=http_token(ADMIN))[0] == 200
        assert call(broker.address, ADMIN, 3002, {"username": "admin"}, b'{"password":"another-password"}').code == 0
        assert broker.request("DELETE", "/v1/maintenance", headers=http_token(ADMIN))[0] == 401
        broker.stop()


@test("gate.a-super-user-manages-members-without-a-token")
def commands(context):
    names = NameServer(context)
    group = Group(context, *SECURED, f"namesrvAddr={names.address}")
    group.start()
    leader = group.leader()
    add_alice(leader, "Super")
    group.converge()
    successor = group.followers(leader)[0]
    group.until("the registration", lambda: leader.address.encode() in call(names.address, None, 106, {}).body)
    gantry(names.address, "cluster", "transfer", "--to", successor.raft_address, env=as_user(ALICE))
    group.until("the successor to lead", lambda: group.leader() is successor)


@test("gate.access-control-that-is-switched-on-guards-http-at-once")
def switched_on(context):
    broker = context.broker(FIRST_USER)
    broker.start()
    assert broker.request("DELETE", "/v1/maintenance", headers={})[0] == 200
    assert call(broker.address, None, 25, {}, b"authenticationEnabled=true").code == 0
    assert broker.request("DELETE", "/v1/maintenance", headers={})[0] == 401
    script = example("docs/operations/access.md", "gantry http token", {"HOST:5557": f"{broker.host}:{broker.http_port}"})
    said = subprocess.run(["sh", "-c", script], env=as_user(ADMIN) | {"no_proxy": "*"}, capture_output=True, check=True).stdout
    assert json.loads(said)["draining"] is False, said


@test("gate.anonymous-clients-get-only-topics-and-groups")
def anonymous(context):
    group = Group(context, *SECURED, "anonymousAllowed=true")
    group.start()
    leader = group.leader()
    add_alice(leader)
    leader.create_topic("Orders", 1)
    group.converge()
    rule = b'{"policies":[{"entries":[{"resource":"*","actions":["All"],"decision":"Allow"}]}]}'
    of_users = [
        (code, {"username": "alice", "subject": "User:alice"}, rule if code in (3006, 3007) else b'{"password":"taken-over"}')
        for code in range(3001, 3011)
    ]
    settings = [(25, {}, line) for line in (b"authenticationEnabled=false", b"namesrvAddr=127.0.0.1:1", b"fileReservedTime=0")]
    for member in (leader, group.followers(leader)[0]):
        for user in (None, ("old-key", "old-secret")):
            with remoting.Connection(member.address, user=user) as client:
                assert client.call(310, send_ext("Orders", 0), b"order").code == 0
                until("the message", lambda client=client: pull(client, "Orders", 0, 0).code == 0)
                for code, fields, body in [*of_users, *settings, (329, {}, b""), *((code, {}, b"") for code in PRIVILEGED)]:
                    answer = client.call(code, fields, body)
                    assert answer.code == REFUSED and "anonymousAllowed" in answer.remark, (code, answer)
                assert client.call(310, {**send_ext("Orders", 0), "gantryUser": "admin"}, b"x").code == REFUSED
                assert b"-password" not in client.call(26).body


@test("gate.the-admin-service-grants-little-to-anonymous-callers-and-nothing-to-pages")
def admin_service(context):
    broker = context.broker(*SECURED, "anonymousAllowed=true")
    address = with_admin(broker)
    broker.start()
    with contextlib.closing(Admin(address)) as admin:
        refused = {method for method in METHODS if admin.begin(method).code().name == "UNAUTHENTICATED"}
        assert refused == {"ChangeLogLevel", "DeleteSubscription", "ResetGroupOffset", "VerifyMessage", "PrintThreadStackTrace"}
        admin.headers.append(("origin", "https://site.example"))
        assert admin.begin("GetProxyRuntimeStats").details() == "calls of web pages are refused"


@test("gate.a-record-inside-a-body-is-no-message")
def forged(context):
    """Its properties could be made to span the log behind it, with the passwords there."""
    broker = context.broker(*SECURED, "anonymousAllowed=true")
    broker.start()
    add_alice(broker)
    position = int(stored(broker, "Orders")[-16:], 16)
    record = call(broker.address, None, 33, {"offset": str(position)}).body
    assert b"Orders" in record

    def send(body):
        return int(call(broker.address, None, 310, send_ext("Orders", 0), body).ext["msgId"][-16:], 16)
    body_at, position_at = 88, 28
    first, second = send(record), send(record)
    inside = second + (second - first) + body_at
    assert send(record[:position_at] + struct.pack(">q", inside) + record[position_at + 8:]) + body_at == inside
    assert call(broker.address, None, 33, {"offset": str(inside)}).body == b""


@test("gate.no-user-takes-over-the-replies-of-another")
def replies(context):
    broker = context.broker("authenticationEnabled=true", FIRST_USER)
    broker.start()
    add_alice(broker)
    heartbeat = b'{"clientID":"requester","producerDataSet":[{"groupName":"P"}]}'
    with (remoting.Connection(broker.address, user=ADMIN) as requester, remoting.Connection(broker.address, user=ALICE) as other,
          remoting.Connection(broker.address, user=ADMIN) as responder):
        for client in (requester, other):
            assert client.call(34, {}, heartbeat).code == 0
        responder.request(325, send_ext("DefaultCluster_REPLY_TOPIC", 0, "REPLY_TO_CLIENT\x01requester\x02"), b"the reply")
        assert requester.read_frame().body == b"the reply"


@test("gate.the-console-admits-only-verified-logins")
def console_logins(context):
    for number, settings in enumerate(((), (*SECURED, "anonymousAllowed=true"), (*SECURED, "authenticationWhitelist=26,28"))):
        names = NameServer(context)
        broker = context.broker(*settings, f"namesrvAddr={names.address}", store=f"store{number}")
        broker.start()
        until("the registration", lambda n=names, b=broker: b.address.encode() in call(n.address, None, 106, {}).body)
        console = shared(context, names.address, "--users")
        if settings:
            add_alice(broker)
        for user in (("nobody", "anything"), ("admin", "wrong")):
            assert status(console, "login", "POST", **proof(user)) == 401, (settings, user)
        for user in (ADMIN, ALICE):
            assert status(console, "login", "POST", **proof(user)) == (200 if settings else 401), (settings, user)
        broker.stop()


@test("gate.web-pages-change-and-read-nothing")
def web_pages(context):
    names = NameServer(context)
    broker = context.broker()
    broker.start()
    rebound = {"Host": f"site.example:{broker.http_port}"}
    for headers in ({"Origin": "https://site.example"}, {"Origin": "null"}, {"Sec-Fetch-Site": "same-site"},
                    {**rebound, "Origin": f"http://{rebound['Host']}"}):
        code, answer, _ = broker.request("PUT", "/v1/maintenance", headers=headers)
        assert code == 403 and "GTY-115" in answer["error"], (headers, answer)
    assert broker.request("GET", "/v1/members", headers=rebound)[0] == 403
    assert broker.request("GET", "/v1/members", headers={"Host": "localhost", "User-Agent": "Mozilla/5.0"})[0] == 200
    with socket.create_connection(("127.0.0.1", names.http_port), 20) as browser:
        browser.sendall(b"GET /metrics HTTP/1.1\r\nHost: site.example\r\n\r\n")
        assert browser.makefile("rb").readline().startswith(b"HTTP/1.1 403")
    # A form's body may be a remoting frame.
    header = json.dumps({"code": 310, "opaque": 1, "flag": 0, "extFields": send_ext("Posted", 0)}).encode()
    with socket.create_connection(("127.0.0.1", broker.port), 20) as browser:
        browser.sendall(b"POST / HTTP/1.1\r\nHost: x\r\n\r\n" + struct.pack(">II", len(header) + 5, len(header)) + header + b"x")
        assert browser.recv(1) == b""
    assert call(broker.address, None, 310, send_ext("Posted", 0), b"x").ext["queueOffset"] == "0"

    console = up(context, "--console-port", 0)[1]["console"]
    assert status(console, "login", "POST", **token_of(console), **{"Sec-Fetch-Site": "same-origin"}) == 200
    assert status(console, "login", "POST", **token_of(console), Origin="https://site.example") == 403


def open_to_others(root):
    return [path for path in (root, *root.rglob("*")) if path.stat().st_mode & (stat.S_IRWXG | stat.S_IRWXO)]


@test("gate.stores-are-private")
def private_store(context):
    names = NameServer(context)
    usual_umask = ("sh", "-c", 'umask 022; exec "$@"', "sh")
    broker = context.broker(f"namesrvAddr={names.address}", inside=usual_umask)
    broker.start()
    stored(broker, "Orders")
    until("the route", lambda: names.master("Orders"))
    gantry(names.address, "backup", context.work / "backup", umask=0o022)
    gantry(
        names.address, "restore", context.work / "backup", "--broker", "broker-a", "--to", context.work / "restored", umask=0o022
    )
    broker.stop()
    for root in (broker.store, context.work / "backup", context.work / "restored"):
        assert open_to_others(root) == []

    # As an earlier release left it. A volume's root and its group's access belong to the administrator.
    for path in (broker.store, *broker.store.rglob("*")):
        path.chmod(0o775 if path.is_dir() else 0o664)
    broker.start()
    assert {name: stat.S_IMODE((broker.store / name).stat().st_mode) for name in (".", "commitlog", "raft", "config")} == {
        ".": 0o775, "commitlog": 0o770, "raft": 0o770, "config": 0o770}

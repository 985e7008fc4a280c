# SPDX-License-Identifier: Apache-2.0
"""Access control and TLS in a broker set, with a NameServer that knows its brokers."""
import json
import os
import subprocess

from authority import Authority, served
from harness.broker import BINARIES, send_ext
from harness.group import Group
from harness.namesrv import NameServer
from harness.runner import test
from harness.tool import gantry
from harness.wait import until
from wire import remoting

ADMIN, ALICE = ("admin", "admin-password"), ("alice", "alice-password")
REFUSED = 16
FIRST_USER = 'initAuthenticationUser={"username":"%s","password":"%s"}' % ADMIN
MEMBERS = 'innerClientAuthenticationCredentials={"accessKey":"member","secretKey":"member-password"}'


def call(address, user, code, ext, body=b""):
    with remoting.Connection(address, user=user) as connection:
        return connection.call(code, ext, body)


@test("access.members-pass-on-who-asks")
def passed_on(context):
    authority = Authority(context.work / "authority.pem")
    tls = served(authority.issue(context.work / "server.pem", "mq"))
    names = NameServer(context, settings=("authenticationEnabled=true", FIRST_USER, MEMBERS, *tls))
    group = Group(context, "authenticationEnabled=true", "authorizationEnabled=true", FIRST_USER, MEMBERS, *tls,
                  "tlsEnable=true", f"tlsClientTrustCertPath={authority.path}", f"namesrvAddr={names.address}")
    group.start()
    leader = group.leader()
    follower = group.followers(leader)[0]
    create = {"topic": "Orders", "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6",
              "topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "false"}
    # Whatever member somebody asks, the leader hears who it is.
    group.until("the first user", lambda: call(follower.address, ADMIN, 17, create).code == 0)
    assert call(follower.address, ADMIN, 3001, {"username": "alice"}, b'{"password":"alice-password"}').code == 0
    rules = {"policies": [{"policyType": "Custom", "entries": [{"resource": "Topic:Orders", "actions": ["Pub"], "decision": "Allow"}]}]}
    assert call(follower.address, ADMIN, 3006, {"subject": "User:alice"}, json.dumps(rules).encode()).code == 0
    group.converge()
    for member in (leader, follower):
        assert call(member.address, ALICE, 310, send_ext("Orders", 0), b"x").code == 0
        for user in (None, ("alice", "wrong"), ("nobody", "x")):
            assert call(member.address, user, 310, send_ext("Orders", 0), b"x").code == REFUSED, user
        refused = call(member.address, ALICE, 17, {**create, "topic": "Other"})
        assert refused.code == REFUSED, refused
        # Only members may say for whom a request is.
        assert call(member.address, ALICE, 310, {**send_ext("Orders", 0), "gantryUser": "admin"}, b"x").code == REFUSED
    # The brokers have registered; nobody else can.
    group.until("the route", lambda: call(names.address, None, 105, {"topic": "Orders"}).code == 0)
    stranger = {"brokerName": "broker-x", "brokerAddr": "127.0.0.1:1", "clusterName": "DefaultCluster", "haServerAddr": "127.0.0.1:2",
                "brokerId": "0", "compressed": "false", "bodyCrc32": "0"}
    assert call(names.address, None, 103, stranger).code == REFUSED
    assert call(names.address, ALICE, 103, stranger).code == REFUSED
    assert call(names.address, None, 205, {"brokerName": "broker-a"}).code == REFUSED
    # A leader that is killed takes no user with it.
    leader.kill()
    group.until("a send", lambda: call(group.leader().address, ALICE, 310, send_ext("Orders", 0), b"x").code == 0)
    assert call(group.leader().address, ALICE, 310, send_ext("Other", 0), b"x").code == REFUSED


def with_alice(context, rules, *settings):
    """A broker at which she has these actions, by resource."""
    broker = context.broker("authenticationEnabled=true", "authorizationEnabled=true", FIRST_USER, *settings)
    broker.start()
    until("her user", lambda: call(broker.address, ADMIN, 3001, {"username": "alice"}, b'{"password":"alice-password"}').code == 0)
    entries = [{"resource": resource, "actions": actions, "decision": "Allow"} for resource, actions in rules.items()]
    assert call(broker.address, ADMIN, 3006, {"subject": "User:alice"}, json.dumps({"policies": [{"entries": entries}]}).encode()).code == 0
    return broker


def stored(broker, topic):
    """The id of a new message, which contains its position."""
    return call(broker.address, ADMIN, 310, send_ext(topic, 0), topic.encode()).ext["msgId"]


@test("access.consuming-directly-opens-no-other-topic")
def directly(context):
    broker = with_alice(context, {"Topic:Mine": ["Sub"], "Group:G": ["Sub"]})
    with remoting.Connection(broker.address, user=ALICE) as consumer:
        assert consumer.call(34, {}, b'{"clientID":"c","consumerDataSet":[{"groupName":"G"}]}').code == 0
        for topic, expected in (("Mine", (309, True)), ("Secret", (REFUSED, False))):
            consumer.request(309, {"consumerGroup": "G", "clientId": "c", "topic": "Mine", "msgId": stored(broker, topic)})
            while (frame := consumer.read_frame()).code == 40:  # its group has changed
                pass
            assert (frame.code, topic.encode() in frame.body) == expected, frame


@test("access.resuming-opens-no-other-topic")
def resuming(context):
    broker = with_alice(context, {"Topic:Mine": ["Update"]})
    assert call(broker.address, ALICE, 323, {"topic": "Mine", "msgId": stored(broker, "Secret")}).code == REFUSED


@test("access.a-retry-topic-without-a-group-belongs-to-nobody")
def no_group(context):
    broker = with_alice(context, {"Topic:Mine": ["Pub"]})
    for topic in ("%RETRY%", "%RETRY%+Secret"):
        assert call(broker.address, ALICE, 310, send_ext(topic, 0), b"x").code == REFUSED, topic


@test("access.no-position-in-the-log-tells-a-password")
def positions(context):
    broker = with_alice(context, {"*": ["Get"]})
    last = int(stored(broker, "Orders")[-16:], 16)
    with remoting.Connection(broker.address, user=ALICE) as connection:
        told = b"".join(connection.call(33, {"offset": str(position)}).body for position in range(last + 1))
    assert b"Orders" in told and b"-password" not in told


@test("access.http-wants-the-token")
def http_token(context):
    token = context.work / "token"
    token.write_text("of-the-operators \n  \n")
    names = NameServer(context)
    group = Group(context, f"httpTokenFile={token}", f"namesrvAddr={names.address}")
    group.start()
    leader = group.leader()
    successor = group.followers(leader)[0]
    transfer = [str(BINARIES / "gantry"), "cluster", "transfer", "--to", successor.raft_address, "--namesrv", names.address]

    def run(**environment):
        return subprocess.run(transfer, capture_output=True, text=True, timeout=60, env={**os.environ, **environment})

    group.until("the refusal", lambda: "httpTokenFile" in run().stderr)
    assert group.leader() is leader
    done = run(GANTRY_HTTP_TOKEN="of-the-operators")
    assert done.returncode == 0, done
    group.until("the successor to lead", lambda: group.leader() is successor)
    assert "POST /v1/raft/transfer refused: no valid token from=127.0.0.1" in "".join(m.log_text() for m in group.members)
    assert "audit: POST /v1/raft/transfer status=200 from=127.0.0.1" in leader.log_text()


@test("access.a-user-of-the-brokers-deletes-a-topic-with-its-route")
def deletes_route(context):
    names = NameServer(context, settings=("authenticationEnabled=true", FIRST_USER, MEMBERS))
    broker = context.broker("authenticationEnabled=true", "authorizationEnabled=true", FIRST_USER, MEMBERS, f"namesrvAddr={names.address}")
    broker.start()
    until("her user", lambda: call(broker.address, ADMIN, 3001, {"username": "alice"}, b'{"password":"alice-password","userType":"Super"}').code == 0)
    as_alice = {**os.environ, "GANTRY_USER": ALICE[0], "GANTRY_PASSWORD": ALICE[1]}
    until("the registration", lambda: broker.address.encode() in call(names.address, None, 106, {}).body)
    for topic in ("Orders", "Payments"):
        gantry(names.address, "topic", "create", topic, env=as_alice)
    gantry(names.address, "topic", "delete", "Orders", "--yes", env=as_alice)
    assert call(names.address, None, 105, {"topic": "Orders"}).code == 17
    for user in (None, ALICE):
        assert call(names.address, user, 216, {"topic": "Payments"}).code == REFUSED
        assert call(names.address, user, 216, {"topic": "Payments", "clusterName": "DefaultCluster"}).code == REFUSED
    assert call(names.address, None, 105, {"topic": "Payments"}).code == 0


@test("access.listed-brokers-register-without-credentials")
def unsigned_brokers(context):
    listing, other = (NameServer(context, settings=("authenticationEnabled=true", FIRST_USER, MEMBERS, f"unsignedBrokerHosts={host}"))
                      for host in ("localhost", "127.0.0.2"))
    broker = context.broker(f"namesrvAddr={listing.address};{other.address}")
    broker.start()
    until("the registration", lambda: broker.address.encode() in call(listing.address, None, 106, {}).body)
    until("the refusal", lambda: "REGISTER_BROKER refused" in other.log.read_text())
    assert broker.address.encode() not in call(other.address, None, 106, {}).body
    assert call(listing.address, None, 205, {"brokerName": "broker-a"}).code == REFUSED


@test("access.name-servers-note-changes-and-stop-guessing")
def guessing(context):
    names = NameServer(context, settings=("authenticationEnabled=true", FIRST_USER, MEMBERS))
    wipe = (205, {"brokerName": "broker-a"})
    assert call(names.address, ADMIN, *wipe).code == 0
    assert "user=admin from=127.0.0.1" in names.log.read_text()
    # The count begins anew each minute, which may happen once in between.
    remarks = [call(names.address, ("admin", f"guess-{n}"), *wipe).remark for n in range(202)]
    assert not any("too many" in remark for remark in remarks[:100]) and any("too many" in remark for remark in remarks), remarks[-1]


@test("access.no-user-exists-unless-one-is-configured")
def no_first_user(context):
    list_users = 3005
    broker = context.broker()
    broker.start()
    broker.create_topic("T", 1)
    listed = call(broker.address, None, list_users, {})
    assert listed.code == 0 and json.loads(listed.body or "[]") == [], listed.body

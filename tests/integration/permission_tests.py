# SPDX-License-Identifier: Apache-2.0
"""Permissions apply to what a request returns or changes, whatever it names."""
import contextlib
import itertools
import subprocess
import time
import urllib.parse
import urllib.request

from harness import console
from harness import request_rows as rows
from harness.codes import Request, Response
from harness.request_rows import Target
from harness.runner import test
from harness.session import CLIENT, KEY, LITE, MESSAGE_ID, Session, common_fields, position_of
from harness.tenants import ADMIN, FORBIDDEN, HOLDERS, MARKER, OWN, RULES, SECRET, Tenants
from harness.transactions import Producer
from harness.users import login, rules
from harness.wait import until
from rpc import http2
from rpc.admin import Admin
from rpc.client import SERVICE, Client, status


class Sweep:
    """Collects the requests that show a marker or change forbidden state."""

    def __init__(self, tenants):
        self.tenants, self.faults = tenants, {}
        self.state = tenants.forbidden_state()
        self.forbidden = Target(SECRET, "theirs", tenants.records[SECRET][0], tenants.handles[SECRET])

    def targets(self, request):
        if request in rows.BY_POSITION:
            return [self.forbidden._replace(topic=topic, group="own", record=record)
                    for record in self.tenants.records[SECRET] for topic in (OWN, "", record["topic"])]
        if request in rows.OF_LITES:
            names = itertools.product(("chat-own", "chat-secret", ""), ("own-chat", "theirs-chat"))
        else:
            names = [*itertools.product((OWN, SECRET, ""), ("own", "shared", "theirs", "")),
                     *((topic, "own") for topic in (*HOLDERS, *FORBIDDEN[1:], f"%LMQ%$chat-secret${LITE}", "rmq_sys_GANTRY_LOG"))]
        return [self.forbidden._replace(topic=topic, group=group) for topic, group in names]

    def attempt(self, request, row_of, make, targets=None):
        """Calls make(user, row, target), which returns what the user got."""
        for user, target in itertools.product(RULES, targets or self.targets(request)):
            got = make(user, row_of(target), target)
            received = self.tenants.users[user].received
            if MARKER in f"{got} {[received.pop() for _ in range(len(received))]}":
                self.faults[request] = f"shows {user} a marker through {target.topic!r}"
        state = self.tenants.forbidden_state()
        if changed := [name for name, value in state.items() if value != self.state[name]]:
            self.faults[request] = f"changes {changed}"
        self.state = state


def call_row(session, row, target):
    return session.call(row.code, row.body, **{**common_fields(target.topic, target.group), **row.fields})


def call_method(client, method, fields):
    if method != "Telemetry":
        return client.answers(method, client.begin(method, **fields))
    client.telemetry = None
    return [client.introduce(**fields)]


def sweep_remoting(sweep):
    tenants = sweep.tenants
    names = Session(tenants.names.address, login("wide"))
    for code in rows.NAMESRV_READS + rows.NAMESRV_CHANGES:
        response = names.call(code, topic=SECRET, brokerName="broker-a", cluster="DefaultCluster", clusterName="DefaultCluster")
        if (response.code == Response.NO_PERMISSION) != (code in rows.NAMESRV_CHANGES):
            sweep.faults[code] = f"the NameServer responds with {response.code}"
    assert MARKER not in str(names.received)
    for index, row in enumerate(rows.broker_rows(sweep.forbidden)):
        sweep.attempt(row.code, lambda target, i=index: rows.broker_rows(target)[i],
                      lambda user, one, target: call_row(tenants.users[user], one, target))


def sweep_grpc(sweep):
    tenants = sweep.tenants
    for session in tenants.users.values():  # so that VerifyMessage has a receiver
        session.heartbeat(consumers=["own"])
    for topic in ("%DLQ%shared", "%RETRY%shared"):  # a new gRPC consumer would start at the end
        tenants.admin.commit_offset(topic, "own", 0)
    admins = {user: Admin(tenants.grpc_admin, login(user)) for user in RULES}
    for method in rows.admin_rows(sweep.forbidden):
        def call(user, fields, _, name=method):
            future = admins[user].begin(name, **fields)
            return future.exception() or future.result()
        sweep.attempt(method, lambda target, name=method: rows.admin_rows(target)[name], call)
    clients = {user: Client(tenants.grpc, login(user)) for user in RULES}
    for method in rows.grpc_rows(sweep.forbidden):
        sweep.attempt(method, lambda target, name=method: rows.grpc_rows(target)[name],
                      lambda user, fields, _, name=method: call_method(clients[user], name, fields))
    for method in rows.GRPC_BETWEEN_BROKERS:
        connection = clients["wide"].connection
        stream = connection.open(SERVICE + method, clients["wide"].headers)
        connection.write(stream, http2.prefixed(b""), last=True)
        assert not list(connection.messages(stream)), method
    for connection in (*admins.values(), *clients.values()):
        connection.close()


def sweep_http(sweep, context):
    tenants = sweep.tenants
    for verb, paths in rows.HTTP_ROUTES.items():
        for path in paths:
            code, body, _ = tenants.broker.request(verb, path.replace("{uuid}", "0" * 32), None if verb == "GET" else {})
            assert code in ((200, 503) if verb == "GET" else (401,)) and MARKER not in str(body), (verb, path, code, body)
    for path in ("/metrics", "/v1/node"):
        with urllib.request.urlopen(f"http://127.0.0.1:{tenants.names.http_port}{path}", timeout=60) as page:
            assert MARKER.encode() not in page.read()
    address = console.shared(context, tenants.names.address, "--users", stderr=subprocess.DEVNULL)
    for route, (verb, parameters) in rows.console_rows(sweep.forbidden).items():
        def call(user, row, _, name=route):
            proof = console.proof(login(user))
            code, body = (console.tell(address, name, proof, **row[1]) if row[0] == "POST"
                          else console.ask(address, f"{name}?{urllib.parse.urlencode(row[1])}", **proof))
            assert code not in (400, 401, 405), (name, code, body)
            return body
        targets = [sweep.forbidden]
        if verb == "GET" and parameters:
            targets += [sweep.forbidden._replace(topic=topic, group="shared") for topic in (OWN, HOLDERS[0], "%DLQ%shared")]
        sweep.attempt(route, lambda target, name=route: rows.console_rows(target)[name], call, targets)


@test("permissions.every-request")
def every_request(context):
    sweep = Sweep(Tenants(context))
    rows.assert_complete(sweep.forbidden)
    sweep_http(sweep, context)
    sweep_grpc(sweep)
    sweep_remoting(sweep)
    assert not sweep.faults, sweep.faults


@test("permissions.every-row-reaches-its-handler")
def rows_are_valid(context):
    """A malformed row would pass the test above."""
    tenants = Tenants(context)
    records = tenants.records[OWN]
    plain = Target(OWN, "own", records[0], tenants.handles[OWN])
    special = dict.fromkeys(rows.OF_LITES, plain._replace(topic="chat-own", group="own-chat"))
    special[Request.END_TRANSACTION] = plain._replace(record=next(record for record in records if "HALF" in record["topic"]))
    special[Request.UPDATE_AND_CREATE_STATIC_TOPIC] = plain._replace(topic="static")
    half = tenants.admin.send(OWN, "of a gRPC producer", TRAN_MSG="true", PGROUP=OWN)
    special["EndTransaction"] = plain._replace(
        record={**records[0], "position": position_of(half), "queueOffset": half["queueOffset"]}
    )
    wrong = {}
    with contextlib.closing(Client(tenants.grpc, ADMIN)) as client:
        for method in rows.grpc_rows(plain):
            response = call_method(client, method, rows.grpc_rows(special.get(method, plain))[method])[0]
            if status(response) != (
                "INVALID_RECEIPT_HANDLE" if method == "ChangeInvisibleDuration" else "OK"
            ):  # it follows the ack
                wrong[method] = response
    tenants.admin.send(OWN, "for POP")
    for index, row in enumerate(rows.broker_rows(plain)):
        target = special.get(row.code, plain)
        response = call_row(tenants.admin, rows.broker_rows(target)[index], target)
        if response.code != row.served:
            wrong[row.code] = response.code, response.remark
    assert not wrong, wrong


@test("permissions.messages-outside-their-topic")
def outside(context):
    tenants = Tenants(context)
    admin, wide = tenants.admin, tenants.users["wide"]
    for place in HOLDERS:
        assert set(wide.bodies(place)) == {"harmless"}, place
        for code in (Request.PULL_MESSAGE, Request.POP_MESSAGE):  # the group loses nothing to a member that lacks the permission
            assert wide.ask(code, place, "own", invisibleTime=3600_000).code == Response.NO_PERMISSION, (code, place)
        until("the message", lambda p=place: MARKER.encode() in admin.try_pop(p, "own").body)
    admin.create_user("named", rules("Allow", "Sub", "Topic:%DLQ%shared", "Topic:%LMQ%*", "Group:shared"))
    named = Session(tenants.broker.address, login("named"))
    for place in HOLDERS[3:]:
        assert MARKER.encode() in named.try_pull(place, "shared").body, place
    assert wide.try_pull(f"%RETRY%shared+{SECRET}", "shared").code == Response.NO_PERMISSION
    assert wide.ask(Request.GET_CONSUME_STATS, "", "shared", topicList=f"{OWN}; {SECRET}").code == Response.NO_PERMISSION


@test("permissions.given-up-transactions")
def given_up(context):
    tenants = Tenants(context, "transactionTimeOut=1", "transactionCheckInterval=100", "transactionCheckMax=1")
    wide, place = tenants.users["wide"], "TRANS_CHECK_MAX_TIME_TOPIC"
    wide.heartbeat(producers=["producers"])
    with Producer(tenants.broker.address, "producers", user=ADMIN) as producer:
        producer.let_discard(tenants.broker, 2)
    assert len(tenants.admin.read(place)) == 2
    assert wide.bodies(place) == ["harmless"] and MARKER not in str(wide.received)


@test("permissions.a-key-query-looks-past-other-topics")
def crowded_key(context):
    tenants = Tenants(context)
    for _ in range(10):
        tenants.admin.send(SECRET, MARKER)
    assert tenants.users["narrow"].find_by_key(OWN, KEY, 2) == [b"harmless"] * 2


@test("permissions.a-rebound-group-leaves-its-lite-topics")
def rebound(context):
    tenants = Tenants(context)
    admin, narrow = tenants.admin, tenants.users["narrow"]
    admin.create_group("moving", attributes={"+lite.bind.topic": "chat-secret"})
    admin.must(Request.LITE_SUBSCRIPTION_CTL, {"subscriptionSet": [
        {"action": "PARTIAL_ADD", "clientId": CLIENT, "group": "moving", "topic": "chat-secret", "liteTopicSet": [LITE]}]})
    narrow.create_group("moving", attributes={"+lite.bind.topic": "chat-own"})
    admin.send("chat-secret", MARKER, **{"__LITE_TOPIC": LITE})
    assert MARKER.encode() not in narrow.ask(Request.POP_LITE_MESSAGE, "chat-own", "moving").body


@test("permissions.a-recall-stays-in-its-topic")
def recall(context):
    tenants = Tenants(context)
    admin, narrow = tenants.admin, tenants.users["narrow"]
    due = {"TIMER_DELIVER_MS": str(int(time.time() + 5) * 1000)}
    admin.send(SECRET, "kept", **due)
    narrow.recall(OWN, narrow.send(OWN, "recalled", **due))
    narrow.send(OWN, "recalled", UNIQ_KEY="OLD", **due)
    for key in (MESSAGE_ID, f"{SECRET}+{MESSAGE_ID}", f"{OWN}+OLD"):  # RocketMQ before 5.5 stores the topic with the key
        narrow.send(OWN, "recall", TIMER_DEL_UNIQKEY=key, REAL_TOPIC=SECRET, **due)
    narrow.send(OWN, "last", UNIQ_KEY="LAST", REAL_TOPIC=SECRET, **due)
    until("the last timer", lambda: "last" in admin.bodies(OWN))
    assert (admin.bodies(OWN)[2:], admin.bodies(SECRET)[2:]) == (["last"], ["kept"])


@test("permissions.without-authorization")
def without_authorization(context):
    tenants = Tenants(context, "authorizationEnabled=false")
    plain, target = tenants.users["narrow"], Sweep(tenants).forbidden
    for setting in (b"authenticationEnabled=false", b"anonymousAllowed=true", b"authenticationWhitelist=3005", b"namesrvAddr="):
        assert plain.call(Request.UPDATE_BROKER_CONFIG, setting).code == Response.NO_PERMISSION, setting
    refused = {row.code for row in rows.broker_rows(target) if "not a super user" in (call_row(plain, row, target).remark or "")}
    assert refused == {
        Request.AUTH_CREATE_USER, Request.AUTH_UPDATE_USER, Request.AUTH_DELETE_USER, Request.AUTH_CREATE_ACL,
        Request.AUTH_UPDATE_ACL, Request.AUTH_DELETE_ACL, Request.GANTRY_GRPC_CALL, Request.GANTRY_READ_LOG,
        Request.GANTRY_READ_STATE, Request.GANTRY_ASK_MEMBER, Request.GANTRY_DROP_SEGMENT, Request.GANTRY_SET_QUOTA,
        Request.GANTRY_SKIP_CORRUPT, Request.GANTRY_REPORT_HISTORY, Request.GANTRY_READ_SEGMENT, Request.GANTRY_CHANGE_SITE,
        Request.GANTRY_READ_SURPLUS,
    }, refused
    assert ADMIN[1] not in str(plain.received)

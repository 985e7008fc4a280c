# SPDX-License-Identifier: Apache-2.0
"""TLS between members and over HTTP, and secrets that are replaced while a broker set serves."""
import http.client
import os
import socket
import ssl
import struct
import subprocess

from access_tests import ADMIN, FIRST_USER, REFUSED, call
from authority import Authority, replace, served
from harness.broker import BINARIES, check_acked
from harness.group import Group, Recorder
from harness.namesrv import NameServer
from harness.runner import test
from wire import remoting

SET = "set.example.com"


def members_tls(certificate, trusted):
    return [*served(certificate), f"tlsClientTrustCertPath={trusted}", f"raftTlsName={SET}"]


def hears_hello(member, tls=None):
    """Whether the Raft port tells anything to this client."""
    try:
        with socket.create_connection((member.host, member.raft_port), 20) as plain:
            with tls.wrap_socket(plain, server_hostname=member.host) if tls else plain as connection:
                connection.sendall(struct.pack(">I", 100))  # the beginning of a frame
                return bool(connection.recv(1))
    except (ssl.SSLError, ConnectionError):
        return False


def https(server, tls, method, path, token="", body=None):
    connection = http.client.HTTPSConnection("127.0.0.1", server.http_port, timeout=20, context=tls)
    try:
        connection.request(method, path, body, {"Authorization": f"Bearer {token}"})
        answer = connection.getresponse()
        answer.body = answer.read()
        return answer
    finally:
        connection.close()


def restart(group, member):
    member.stop()
    member.start()
    group.until("the member to be ready", lambda: group.readiness(member)[0] == 200)


@test("tls.members-get-it-one-by-one-and-then-talk-to-nobody-else")
def members(context):
    ours, foreign = Authority(context.work / "ours.pem"), Authority(context.work / "foreign.pem")
    certificate = ours.issue(context.work / "member.pem", SET)
    group = Group(context)
    group.start()
    group.leader().create_topic("T")
    plain = {member: member.settings for member in group.members}
    with Recorder(group, "T", pause=0.002) as recorder:
        for mode in ("permissive", "enforcing"):
            assert all(hears_hello(member) for member in group.members)
            for member in group.members:
                member.settings = [*plain[member], *members_tls(certificate, ours.path), f"raftTlsMode={mode}"]
                restart(group, member)
                recorder.more(30)
        strangers = {"without TLS": None, "without a certificate": ours.client(),
                     "of another set": ours.client(ours.issue(context.work / "other.pem", "other.example.com")),
                     "of another authority": ours.client(foreign.issue(context.work / "forged.pem", SET))}
        for member in group.members:
            assert hears_hello(member, ours.client(certificate))
            for who, tls in strangers.items():
                assert not hears_hello(member, tls), f"a peer {who} is talked to"
        killed = group.leader()
        killed.kill()
        recorder.more(100)
        killed.start()
    group.converge()
    for member in group.members:
        check_acked(member, "T", recorder.acked)


@test("tls.sessions-are-resumed")
def resumed(context):
    authority = Authority(context.work / "authority.pem")
    broker = context.broker(*served(authority.issue(context.work / "server.pem", SET)), "shards=3")
    broker.start()
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        tls, session = authority.client(), None
        tls.minimum_version = tls.maximum_version = version
        for expected in (False, True):
            with remoting.Connection(broker.address) as connection:
                connection.socket = tls.wrap_socket(connection.socket, server_hostname=SET, session=session)
                assert connection.call(28).code == 0
                assert connection.socket.session_reused == expected, version
                session = connection.socket.session


@test("tls.http-ports-serve-both")
def http_ports(context):
    authority = Authority(context.work / "authority.pem")
    settings, tls = served(authority.issue(context.work / "server.pem", SET)), authority.client()
    names = NameServer(context, settings=settings)
    group = Group(context, *settings)
    group.start()
    leader = group.leader()  # was asked without TLS
    group.converge()
    with socket.create_connection((leader.host, leader.http_port)) as stalled:
        stalled.sendall(b"\x16\x03\x01")
        for server in (names, leader):
            assert b"# TYPE" in https(server, tls, "GET", "/metrics").body
    answer = https(group.followers(leader)[0], tls, "POST", "/v1/raft/transfer", body=b"{" + b" " * 100_000 + b"}")
    assert answer.status == 307 and answer.getheader("Location").startswith("https://"), (answer.status, answer.body)


@test("tls.the-tool-checks-the-certificate-of-the-http-port")
def tool(context):
    ours, foreign = Authority(context.work / "ours.pem"), Authority(context.work / "foreign.pem")
    # Requests to 127.0.0.1 are never encrypted.
    broker = context.broker(*served(ours.issue(context.work / "server.pem", SET)), host="127.0.0.2")
    broker.start()
    for trusted, name, works in ((ours, SET, True), (ours, "other", False), (foreign, SET, False)):
        done = subprocess.run([BINARIES / "gantry", "cluster", "recover", "--http", f"{broker.host}:{broker.http_port}"], timeout=60,
                              capture_output=True, text=True, env={**os.environ, "GANTRY_TLS": trusted.path, "GANTRY_TLS_NAME": name})
        assert (f"https://{broker.host}:{broker.http_port} is unreachable" not in done.stderr) == works, done
        assert ("leads" in done.stderr or "leader" in done.stderr) == works, done  # so there is nothing to recover


@test("tls.every-secret-is-replaced-under-load")
def rotation(context):
    """In three steps, as the documentation says: accept the new one, show it, forget the old one."""
    work = context.work
    old, new = "the-old-secret-0123", "the-new-secret-0123"
    authorities = {secret: Authority(work / f"authority-{n}.pem") for n, secret in enumerate((old, new))}
    certificate, trusted, user = work / "member.pem", work / "trusted.pem", work / "user"

    def provide(*secrets):
        replace(trusted, "".join(authorities[secret].path.read_text() for secret in secrets))
        authorities[secrets[0]].issue(certificate, SET)
        for path in (user / "password", work / "token", work / "raft"):
            replace(path, "\n".join(secrets))

    def accepted(secret):
        """Wherever it can be shown."""
        tls = authorities[secret].client(authorities[secret].issue(work / "probe.pem", SET))
        tls.load_verify_locations(trusted)
        answers = [call(names.address, ("member", secret), 205, {"brokerName": "none"}).code != REFUSED]
        for member in group.members:
            answers += [call(member.address, ("member", secret), 28, {}).code != REFUSED, hears_hello(member, tls),
                        https(member, tls, "DELETE", "/v1/maintenance", secret).status != 401]
        return set(answers)

    replace(user / "username", "member")
    provide(old)
    users = ["authenticationEnabled=true", FIRST_USER, f"innerClientAuthenticationCredentials={user}"]
    names = NameServer(context, settings=(*users, *served(certificate)))
    group = Group(context, *users, "anonymousAllowed=true", *members_tls(certificate, trusted), "raftTlsMode=enforcing", "tlsEnable=true",
                  f"raftSecretFile={work}/raft", f"httpTokenFile={work}/token", f"namesrvAddr={names.address}")
    group.start()
    leader = group.leader()
    leader.create_topic("T")
    assert accepted(new) == {False}
    with Recorder(group, "T", pause=0.002) as recorder, remoting.Connection(leader.address, 20, ADMIN, authorities[old].client()) as kept:
        for step, secrets in enumerate(((old, new), (new, old), (new,)), 1):
            provide(*secrets)
            group.until("members to read their secret", lambda: all(m.log_text().count(f"files={work}/raft") == step for m in group.members))
            for secret in (old, new):
                # Paced by the recorder: a hundred wrong passwords would lock this address out.
                group.until(f"step {step}", lambda: recorder.more(100) or accepted(secret) == {secret in secrets})
            assert kept.call(28).code == 0, "a connection with the old certificate stays"
        assert not recorder.refusals, recorder.refusals
    # Processes that know only the new secrets get along with those that began with the old ones.
    restart(group, group.followers(leader)[0])
    names.kill()
    names.start()
    group.leader().create_topic("After")
    group.until("the brokers to register again", lambda: names.master("After"))
    group.converge()
    for member in group.members:
        check_acked(member, "T", recorder.acked)
        told = member.log_text() + str(member.request("GET", "/metrics")) + str(call(member.address, ADMIN, 26, {}).body)
        assert not any(secret in told for secret in (old, new, ADMIN[1]))
    assert "Topic:T user=(anonymous)" in leader.log_text()

# SPDX-License-Identifier: Apache-2.0
"""Servers without users refuse public addresses. All addresses exist only in the test's own network namespace."""
import contextlib
import http.client
import socket
import subprocess

from access_tests import REFUSED, call
from harness.broker import BINARIES, await_ready, free_port
from harness.console import serve
from harness.namesrv import NameServer
from harness.network import Network
from harness.runner import test
from harness.tool import command
from harness.users import ADMIN, FIRST_USER, MEMBERS
from harness.wait import until
from rpc.admin import Admin
from wire import remoting

PUBLIC, OWN = "203.0.113.7", "203.0.113.1"
PRIVATE = ("127.0.0.1", "10.91.0.1", "172.31.0.7", "192.168.0.7", "100.64.0.7", "169.254.0.7")
HTTP2 = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, 4, 0, 0, 0, 0, 0])


def own_network(context):
    Network(context)
    for address in (PUBLIC, OWN, *PRIVATE[2:]):
        subprocess.run(["ip", "addr", "add", f"{address}/32", "dev", "lo"], check=True)


def connect(source, port):
    return socket.create_connection((OWN, port), 20, (source, 0))


def over_remoting(source, port):
    with remoting.Connection(f"127.0.0.1:{port}") as client:
        client.socket.close()
        client.socket = connect(source, port)
        answer = client.call(106)
    return answer.code == REFUSED and f"{source} is refused" in answer.remark and "GTY-114" in answer.remark


def over_http(source, port):
    client = http.client.HTTPConnection(OWN, port, 20, (source, 0))
    client.request("GET", "/livez")
    answer = client.getresponse()
    return answer.status == 403 and b"GTY-114" in answer.read()


def over_grpc(source, port):
    """HPACK hides the text, but only a refusal's trailers are that long."""
    request = bytes([0x83, 0x86, 0x84, 0x41, 1]) + b"x"  # POST http://x/
    with connect(source, port) as client:
        client.sendall(HTTP2 + bytes([0, 0, len(request), 1, 5, 0, 0, 0, 1]) + request)
        frames = client.makefile("rb")
        while True:
            head = frames.read(9)
            payload = frames.read(int.from_bytes(head[:3]))
            if head[3] == 1 and head[4] & 1:
                return len(payload) > 120


def over_raft(source, port):
    with connect(source, port) as client:
        frames = client.makefile("rb")
        return b"GTY-114" in frames.read(int.from_bytes(frames.read(4)))


def run(context, program, *settings, arguments=()):
    log = context.work / f"{program}-{free_port()}.log"
    with open(log, "wb") as out:
        process = subprocess.Popen([BINARIES / program, *arguments, *(word for pair in settings for word in ("--set", pair))],
                                   stdout=subprocess.PIPE, stderr=out)
    context.processes.append(process)
    await_ready(process, log)
    return process, log


def broker(context, *settings):
    """Its log, and a probe for each port that tells whether the source is refused."""
    probes = {"listenPort": over_remoting, "httpPort": over_http, "raftListenPort": over_raft, "grpcServerPort": over_grpc,
              "grpcAdminServerPort": over_grpc, "metricsPromExporterPort": over_http}
    ports = {key: free_port() for key in probes}
    _, log = run(
        context,
        "gantry-broker",
        *(f"{key}={port}" for key, port in ports.items()),
        f"brokerIP1={OWN}",
        "namesrvAddr=",
        f"storePathRootDir={context.work}/store-{ports['httpPort']}",
        "mappedFileSizeCommitLog=4194304",
        f"raftInitialMembers={OWN}:{ports['raftListenPort']}",
        "grpcAdminServerEnable=true",
        "metricsExporterType=PROM",
        *settings,
    )
    ports["fast"], probes["fast"] = ports["listenPort"] - 2, over_remoting
    return log, ports, lambda source, keys=tuple(probes): {probes[key](source, ports[key]) for key in keys}


@test("public.a-broker-without-users-refuses-on-every-port")
def of_broker(context):
    own_network(context)
    log, ports, refused = broker(context)
    assert refused(PUBLIC) == {True}
    assert f"the public address {PUBLIC} is refused" in log.read_text()
    for source in (OWN, *PRIVATE):
        assert refused(source) == {False}, source
    # This client cannot choose its source address, so a route does.
    subprocess.run(["ip", "route", "replace", "table", "local", "local", OWN, "dev", "lo", "src", PUBLIC], check=True)
    with contextlib.closing(Admin(f"{OWN}:{ports['grpcAdminServerPort']}")) as admin:
        assert f"the public address {PUBLIC} is refused" in admin.begin("GetProxyRuntimeStats").details()
    assert broker(context, "bindAddress=0.0.0.0")[2](PUBLIC) == {False}
    assert broker(context, "bindAddress=10.91.0.1")[2](PUBLIC, ["httpPort"]) == {True}

    _, ports, refused = broker(context, "authenticationEnabled=true", FIRST_USER, MEMBERS)
    assert refused(PUBLIC) == {False}
    assert call(f"127.0.0.1:{ports['listenPort']}", ADMIN, 25, {}, b"anonymousAllowed=true").code == 0
    assert refused(PUBLIC) == {True}


@test("public.a-name-server-without-users-refuses")
def of_name_server(context):
    own_network(context)
    for lines, is_refused in (([], True), (["bindAddress=0.0.0.0"], False), (["authenticationEnabled=true", MEMBERS], False)):
        port, external, http_port = free_port(), free_port(), free_port()
        file = context.work / f"namesrv-{port}.conf"
        file.write_text("\n".join([f"listenPort={port}", f"externalListenPort={external}", f"httpPort={http_port}",
                                   f"kvConfigPath={context.work}/kv.json", *lines]))
        for _ in range(2):  # the second start reads the file that the change has rewritten
            process, _ = run(context, "gantry-namesrv", arguments=("-c", file))
            assert {over_remoting(PUBLIC, port), over_remoting(PUBLIC, external), over_http(PUBLIC, http_port)} == {is_refused}, (
                lines
            )
            assert not over_remoting(PRIVATE[1], port)
            assert call(f"127.0.0.1:{port}", ("member", "member-password"), 318, {}, b"orderMessageEnable=true").code == 0
            process.terminate()
            process.wait()


@test("public.gantry-up-in-a-container-refuses")
def of_up(context):
    """With the settings of the image's default command."""
    own_network(context)
    serve(context, command("127.0.0.1:1", "up", "--data", context.work / "data", "--console-address", "0.0.0.0",
                           "--set", "bindAddress=", "--set", "httpAddress=", "--set", "mappedFileSizeCommitLog=4194304"))
    probes = {9876: over_remoting, 10911: over_remoting, 8081: over_grpc, 5557: over_http, 5580: over_http}
    for source in (PUBLIC, PRIVATE[1]):
        assert {probe(source, port) for port, probe in probes.items()} == {source == PUBLIC}


@test("public.mqproxy-does-not-hide-a-public-address")
def of_proxy(context):
    def forwards(source):
        with connect(source, 8080) as client:
            header = b'{"code":106,"opaque":1,"flag":0}'
            client.sendall((len(header) + 4).to_bytes(4) + len(header).to_bytes(4) + header)
            with contextlib.suppress(ConnectionResetError):
                return client.recv(1) != b""
            return False

    def listens():
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", 8080)) == 0

    own_network(context)
    for settings, options, is_open in (((), (), False), ((), ("--set", "bindAddress=0.0.0.0"), True),
                                       (("authenticationEnabled=true", MEMBERS), (), True)):
        names = NameServer(context, settings=settings)
        with open(context.work / "proxy.log", "wb") as log:
            proxy = subprocess.Popen([BINARIES / "gantry-compat", "mqproxy", "-n", names.address, *options], stderr=log)
        context.processes.append(proxy)
        until("the proxy", listens)
        assert (forwards(PRIVATE[1]), forwards(PUBLIC)) == (True, is_open), (settings, options)
        if not is_open:
            until("the reason", lambda: "GTY-114" in (context.work / "proxy.log").read_text())
        proxy.kill()
        proxy.wait()

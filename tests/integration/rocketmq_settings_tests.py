# SPDX-License-Identifier: Apache-2.0
"""Configuration files, flags and settings that come from an installation of Apache RocketMQ."""

import concurrent.futures
import http.server
import json
import queue
import subprocess
import sys
import threading
import urllib.request

from apache_store_tests import ApacheHere
from doctor_tests import findings, started
from driver import install
from harness.broker import BINARIES, free_port, read_queue, send_ext
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.tool import command, gantry
from harness.wait import until
from wire import remoting


def run(program, *arguments):
    return subprocess.run([BINARIES / program, *arguments], capture_output=True, text=True, timeout=60, check=False)


def written_back(context, jars):
    apache = ApacheHere(context.work)
    apache.jars = jars
    context.processes.append(apache)
    apache.start()
    with remoting.Connection(apache.broker, 30) as broker:
        assert broker.call(25, {}, b"fileReservedTime=11").code == 0
    with remoting.Connection(apache.namesrv, 30) as names:
        assert names.call(318, {}, b"orderMessageEnable=true").code == 0
    for program, file, line in (("broker", "Broker", "fileReservedTime=11"), ("namesrv", "Namesrv", "orderMessageEnable=true")):
        path = context.work / f"{file}Startup.conf"
        assert len(path.read_text().splitlines()) > 10, "RocketMQ has not written the file"
        done = run(f"gantry-{program}", "-c", path, "-p")
        assert done.returncode == 0 and line in done.stdout.splitlines(), done.stderr
        assert "unknown key" not in done.stderr, done.stderr


@test("configuration.written-back-by-4.9", speed=Speed.HEAVY)
def by_release_4(context):
    written_back(context, "apache-4.9")


@test("configuration.written-back-by-5.5", speed=Speed.HEAVY)
def by_release_5(context):
    written_back(context, "apache")


@test("configuration.mistakes-are-warnings-unless-they-concern-safety")
def mistakes(context):
    broker, path = context.broker_with_file("brokerClusterName=shop\nmaxMesageSize=11\ntraceOn=true # yes\n")
    broker.start()
    log = broker.log_text()
    assert f"{path}:2" in log and "maxMessageSize" in log and f"{path}:3" in log, log
    for line in ("authenticationEnable=true", "aclenable=true", "authorizationEnabled=yes"):
        path.write_text(line)
        done = run("gantry-broker", "-c", path, "-p")
        assert done.returncode != 0 and f"{path}:1" in done.stderr, done


@test("configuration.flags-of-mqbroker")
def flags(context):
    path = context.work / "broker.conf"
    path.write_text("namesrvAddr=file:9876\n")
    for arguments in (
        ("-n", "flag:9876", "-c", path, "-m"),
        ("--configFile", path, "--namesrvAddr=flag:9876", "--printConfigItem"),
    ):
        assert "namesrvAddr=flag:9876" in run("gantry-broker", *arguments).stdout.replace("\\", "").splitlines()
    proxy = context.work / "rmq-proxy.json"
    proxy.write_text('// the proxy\r\n{"grpcServerPort": 8099, "grpcThreadPoolNums": 8}', encoding="utf-16")
    done = run("gantry-broker", "--enable-proxy", "-pc", proxy, "-p")
    assert "grpcServerPort=8099" in done.stdout and "grpcThreadPoolNums" in done.stderr, done.stderr
    assert "listenPort=9876" in run("gantry-namesrv", "-n", "localhost:9876", "--printConfigItem").stdout


@test("configuration.unsupported-settings-are-named")
def unsupported(context):
    names, group = started(context, 1, "timerStopEnqueue=true")
    assert "timerStopEnqueue=true is not supported. Timer messages are accepted" in group.members[0].log_text()
    gantry(names.address, "topic", "create", "short", "--attribute", "reserve.time=1")
    subjects = {subject for check, subject in findings(names.address) if check == "unsupported-setting"}
    assert len(subjects) == 2 and "topic short" in subjects, subjects


@test("configuration.is-checked-offline")
def offline(context):
    path = context.work / "broker.conf"

    def verdicts(text, status):
        path.write_text(f"storePathRootDir={context.work}/none\n{text}")
        done = gantry("127.0.0.1:1", "--json", "store", "check", "--config", path, status=status)
        return [finding["verdict"] for finding in json.loads(done.stdout)["findings"]]

    assert verdicts("enableRemoteEscape=true", 0) == ["not-migrated", "migrated"]
    assert verdicts("enableRemoteEscape=true\nenableControllerMode=true", 1) == ["blocks", "not-migrated"]


@test("configuration.auto-creation-is-off-for-every-template")
def auto_creation(context):
    broker = context.broker()
    broker.start()
    with broker.connect() as client:
        assert client.call(310, send_ext("first", 0), b"x").code == 0
    broker.stop()
    broker.settings.append("autoCreateTopicEnable=false")
    broker.start()
    with broker.connect() as client:
        for template in ("TBW102", "DefaultCluster", "first"):
            assert client.call(310, {**send_ext("second", 0), "c": template}, b"x").code == 17, template


@test("configuration.address-server")
def address_server(context):
    page = {"status": 503, "text": ""}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(page["status"] if self.path == "/rocketmq/nsaddr" else 404)
            self.end_headers()
            self.wfile.write(page["text"].encode())

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        first, second = NameServer(context), NameServer(context)
        broker = context.broker(
            "fetchNamesrvAddrByAddressServer=true",
            "fetchNamesrvAddrInterval=100",
            f"rmqAddressServerDomain=127.0.0.1:{server.server_port}",
        )
        broker.start()
        until("the reason", lambda: "HTTP status 503" in str(broker.request("GET", "/readyz?verbose")[1]))
        assert broker.request("GET", "/readyz")[0] == 503
        page.update(status=200, text=f"{first.address}\r\n")
        until("the first registration", lambda: first.master("TBW102") and broker.request("GET", "/readyz")[0] == 200)
        page.update(text="<html>Sign in</html>")
        until("the warning", lambda: "got '<html>" in broker.log_text())
        broker.create_topic("kept")
        until("the last addresses to stay in use", lambda: first.master("kept"))
        page.update(text=f"{first.address};{second.address}")
        until("the second registration", lambda: second.master("kept"))
        server.shutdown()


@test("configuration.metrics-are-pushed-with-otlp")
def otlp(context):
    sys.path.append(install.python_packages())
    import grpc
    from opentelemetry.proto.collector.metrics.v1 import metrics_service_pb2 as messages
    from opentelemetry.proto.collector.metrics.v1 import metrics_service_pb2_grpc as service

    exports = queue.Queue()

    class Collector(service.MetricsServiceServicer):
        def Export(self, request, call):
            metrics = {m.name: m for r in request.resource_metrics for scope in r.scope_metrics for m in scope.metrics}
            exports.put((dict(call.invocation_metadata()), metrics))
            return messages.ExportMetricsServiceResponse()

    address = f"127.0.0.1:{free_port()}"
    broker = context.broker(
        "metricsExporterType=GRPC_OTLP",
        f"metricsGrpcExporterTarget=http://{address}",
        "metricsLabel=env:test",
        "metricsGrpcExporterHeader=Token:abc",
        "metricGrpcExporterIntervalInMills=100",
    )
    broker.start()
    with broker.connect() as client:
        assert [client.call(310, send_ext("orders", 0), b"12345").code for _ in range(3)] == [0] * 3
    until("the warning", lambda: "the OTLP export to" in broker.log_text())
    collector = grpc.server(concurrent.futures.ThreadPoolExecutor(1))
    service.add_MetricsServiceServicer_to_server(Collector(), collector)
    collector.add_insecure_port(address)
    collector.start()

    def counted():
        headers, metrics = exports.get(timeout=30)
        return (headers, metrics) if metrics.get("rocketmq_messages_in_total") else None

    headers, metrics = until("the counter", counted)
    collector.stop(None)
    assert headers["token"] == "abc"
    counter = metrics["rocketmq_messages_in_total"].sum
    (point,) = counter.data_points
    labels = {one.key: one.value.string_value for one in point.attributes}
    assert counter.is_monotonic and point.as_int + point.as_double == 3, counter
    assert {"topic": "orders", "env": "test", "node_id": "broker-a"}.items() <= labels.items(), labels
    (sizes,) = metrics["rocketmq_message_size"].histogram.data_points
    assert sizes.count == sum(sizes.bucket_counts) == 3 and len(sizes.bucket_counts) == len(sizes.explicit_bounds) + 1, sizes


@test("configuration.otlp-over-tls-needs-a-trusted-collector-and-reports-its-refusal")
def otlp_over_tls(context):
    sys.path.append(install.python_packages())
    import grpc
    from opentelemetry.proto.collector.metrics.v1 import metrics_service_pb2_grpc as service

    class Collector(service.MetricsServiceServicer):
        def Export(self, request, call):
            call.abort(grpc.StatusCode.UNAUTHENTICATED, "no-token")

    key, certificate, port = context.work / "key.pem", context.work / "certificate.pem", free_port()
    words = "openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost".split()
    subprocess.run([*words, "-keyout", key, "-out", certificate], check=True, capture_output=True)
    collector = grpc.server(concurrent.futures.ThreadPoolExecutor(1))
    service.add_MetricsServiceServicer_to_server(Collector(), collector)
    collector.add_secure_port(f"127.0.0.1:{port}", grpc.ssl_server_credentials([(key.read_bytes(), certificate.read_bytes())]))
    collector.start()
    trusting = ("env", f"SSL_CERT_FILE={certificate}")
    for host, prefix, expected in (
        ("localhost", (), "its certificate is not trusted"),
        ("127.0.0.1", trusting, "its certificate is not trusted"),
        ("localhost", trusting, "gRPC status 16 no-token"),
    ):
        target = f"metricsGrpcExporterTarget=https://{host}:{port}"
        broker = context.broker("metricsExporterType=GRPC_OTLP", target, "metricGrpcExporterIntervalInMills=100", inside=prefix)
        broker.start()
        until("the warning", lambda broker=broker: "the OTLP export to" in broker.log_text())
        assert expected in broker.log_text(), broker.log_text()
        broker.stop()
    collector.stop(None)


@test("configuration.metrics-on-the-port-of-the-exporter")
def prometheus_port(context):
    port = free_port()
    context.broker("metricsExporterType=PROM", f"metricsPromExporterPort={port}", "metricsLabel=data-center:east").start()
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=20) as page:
        assert b'data_center="east"' in page.read()


@test("configuration.lines-of-standard-input-are-bytes")
def standard_input(context):
    names, group = started(context, 1)
    forms = {
        "größe\ntwo\n".encode(): ["größe".encode(), b"two"],
        b"windows\r\ntwo\r\n": [b"windows", b"two"],
        b"no end": [b"no end"],
        b"empty lines\n\n\n": [b"empty lines"],
        b"\xff\xfeA\0\nB\n": [b"\xff\xfeA\0", b"B"],
        b"\xef\xbb\xbfmark\n": [b"\xef\xbb\xbfmark"],
        b"MSH|1\rPID|2\r": [b"MSH|1\rPID|2\r"],
    }
    gantry(names.address, "topic", "create", "lines", "--queues", 1)
    for form in forms:
        subprocess.run(command(names.address, "produce", "lines"), input=form, capture_output=True, check=True, timeout=60)
    assert list(read_queue(group.members[0], "lines", 0).values()) == [body for bodies in forms.values() for body in bodies]

# SPDX-License-Identifier: Apache-2.0
"""S3 and AWS's credential services on loopback, with faults that a test chooses. It does not check signatures."""
import http.server
import json
import re
import ssl
import subprocess
import threading
import time
import urllib.parse
from xml.sax.saxutils import escape

from harness.broker import free_port

LISTING_PAGE = 7


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def respond(self, status, body=b"", headers=()):
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **dict(headers)}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)
        return True

    def refuse(self, status, code, message="", headers=()):
        """Without reading the body, as real servers do."""
        self.close_connection = True
        body = f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode()
        return self.respond(status, body, {"Connection": "close", **dict(headers)})

    def body(self):
        return self.rfile.read(int(self.headers.get("Content-Length", 0)))

    def issue_keys(self):
        mock = self.server.mock
        form = urllib.parse.parse_qs(self.body().decode())
        if mock.identity_failures:
            self.refuse(*mock.identity_failures.pop())
            return
        mock.identities.append(form["WebIdentityToken"][0] if form else self.headers["Authorization"])
        key, expiry = f"temporary{len(mock.identities)}", int(time.time()) + mock.key_seconds
        mock.keys[key] = expiry
        fields = {"AccessKeyId": key, "SecretAccessKey": "made-up", "SessionToken" if form else "Token": "session",
                  "Expiration": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(expiry))}
        self.respond(200, ("".join(f"<{k}>{v}</{k}>" for k, v in fields.items()) if form else json.dumps(fields)).encode())

    def list_objects(self, query):
        after, prefix = query.get("continuation-token", [""])[0], query.get("prefix", [""])[0]
        found = sorted((key, len(body)) for key, body in self.server.mock.objects.copy().items()
                       if key.startswith(prefix) and key > after)
        xml = "".join(f"<Contents><Key>{escape(key)}</Key><Size>{size}</Size></Contents>" for key, size in found[:LISTING_PAGE])
        if len(found) > LISTING_PAGE:
            xml += f"<IsTruncated>true</IsTruncated><NextContinuationToken>{escape(found[LISTING_PAGE - 1][0])}<"
            xml += "/NextContinuationToken>"
        self.respond(200, f"<ListBucketResult>{xml}</ListBucketResult>".encode())

    def serve(self):
        mock, url = self.server.mock, urllib.parse.urlsplit(self.path)
        if self.command == "POST" or url.path == "/credentials":
            return self.issue_keys()
        self.key = urllib.parse.unquote(url.path).removeprefix("/" if self.headers["Host"].startswith("mq.") else "/mq/")
        self.key_id = re.search(r"Credential=([^/]*)", self.headers["Authorization"])[1]
        if mock.keys.get(self.key_id, 0) < time.time():
            return self.refuse(403, "ExpiredToken" if self.key_id in mock.keys else "InvalidAccessKeyId")
        mock.requests.append((self.command, self.key_id, self.headers))
        if mock.fault(self):
            return None
        if url.query:
            return self.list_objects(urllib.parse.parse_qs(url.query))
        if self.command == "PUT":
            body = self.body()
            if len(body) == int(self.headers["Content-Length"]):
                mock.objects[self.key] = body
            mock.puts.append(self.key)
            return self.respond(200)
        body = mock.objects.pop(self.key, b"") if self.command == "DELETE" else mock.objects.get(self.key)
        if body is None:
            return self.refuse(404, "NoSuchKey")
        if self.command == "DELETE":
            return self.respond(204)
        if part := re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers.get("Range", "")):
            return self.respond(206, body[int(part[1]) : int(part[2]) + 1])
        return self.respond(200, body)

    def handle_one_request(self):
        try:
            super().handle_one_request()
        except OSError:  # the client has given up
            self.close_connection = True

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve  # noqa: N815


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128


def key_and_certificate(context):
    key, certificate = context.work / "s3.key", context.work / "s3.crt"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=s3", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate],
                   check=True, capture_output=True)
    return key, certificate


class MockS3:
    """Has the bucket `mq`. `fault(handler)` may respond instead, and then returns True."""

    def __init__(self, context, tls=False):
        self.objects, self.puts, self.requests, self.identities = {}, [], [], []
        self.keys, self.key_seconds = {"key": float("inf")}, 3600
        self.identity_failures = []  # statuses and codes of the credential services
        self.fault = lambda _: False
        self.server = Server(("127.0.0.1", free_port()), Handler)
        self.server.mock = self
        self.url = f"http{'s' if tls else ''}://127.0.0.1:{self.server.server_port}"
        self.variables = {"AWS_ENDPOINT_URL": self.url, "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "made-up"}
        if tls:
            key, certificate = key_and_certificate(context)
            layer = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            layer.load_cert_chain(certificate, key)
            self.server.socket = layer.wrap_socket(self.server.socket, server_side=True)
            self.variables["AWS_CA_BUNDLE"] = str(certificate)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        context.processes.append(self)

    def kill(self):
        self.server.shutdown()

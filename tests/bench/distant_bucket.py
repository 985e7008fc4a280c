# SPDX-License-Identifier: Apache-2.0
"""A bucket on loopback with the delays of a distant one. It keeps its objects in the memory of a process of its own."""

import contextlib
import http.server
import multiprocessing
import ssl
import subprocess
import tempfile
import time
import urllib.parse

REQUEST_SECONDS, BYTES_PER_SECOND = 0.05, 90e6  # of each connection


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def serve(self):
        began, objects, size = time.monotonic(), self.server.objects, int(self.headers.get("Content-Length", 0))
        first, _, last = self.headers.get("Range", "").removeprefix("bytes=").partition("-")
        status, body = 200, b""
        if self.command == "PUT":
            objects[self.path] = memoryview(self.rfile.read(size))
        elif self.command == "DELETE":
            objects.pop(self.path, None)
        elif "list-type" in self.path:
            root, _, query = self.path.partition("?")
            prefix = f"{root}/{urllib.parse.parse_qs(query)['prefix'][0]}"
            entries = (f"<Contents><Key>{path[len(root) + 1 :]}</Key><Size>{len(data)}</Size></Contents>"
                       for path, data in objects.copy().items() if path.startswith(prefix))
            body = f"<ListBucketResult>{''.join(entries)}</ListBucketResult>".encode()
        elif self.path not in objects:
            status, body = 404, b"<Error><Code>NoSuchKey</Code></Error>"
        elif first:
            status, body = 206, objects[self.path][int(first) : int(last) + 1]
        else:
            body = objects[self.path]
        time.sleep(max(0, began + REQUEST_SECONDS + (size + len(body)) / BYTES_PER_SECOND - time.monotonic()))
        self.send_response(status)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else body)

    do_GET = do_HEAD = do_PUT = do_DELETE = serve  # noqa: N815


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_):
        """A broker that stops closes its connections."""


@contextlib.contextmanager
def running(tls):
    """Yields the variables that lead to it."""
    with Server(("127.0.0.1", 0), Handler) as server, tempfile.TemporaryDirectory() as folder:
        server.objects = {}
        key, certificate = f"{folder}/key", f"{folder}/certificate"
        if tls:
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                            "-subj", "/CN=s3", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate],
                           check=True, capture_output=True)
            layer = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            layer.load_cert_chain(certificate, key)
            server.socket = layer.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        process = multiprocessing.get_context("fork").Process(target=server.serve_forever, daemon=True)
        process.start()
        try:
            yield {"AWS_ENDPOINT_URL_S3": f"http{'s' if tls else ''}://127.0.0.1:{server.server_port}",
                   "AWS_CA_BUNDLE": certificate, "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "made-up"}
        finally:
            process.kill()
            process.join()

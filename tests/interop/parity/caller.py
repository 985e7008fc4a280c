# SPDX-License-Identifier: Apache-2.0
"""Makes remoting requests, and returns each response as a named case."""

import json

from parity import shapes
from wire.framework import wait
from wire.remoting import lenient_json


class Caller:
    def __init__(self, connection):
        self.connection = connection
        self.last = None  # the latest response

    def call(self, code, request=b"", **fields):
        body = request if isinstance(request, bytes) else json.dumps(request).encode()
        header = {key: str(value).lower() if isinstance(value, bool) else str(value) for key, value in fields.items()}
        self.last = self.connection.call(code, header, body)
        return self.last

    def ok(self, code, request=b"", *, body=lenient_json, values=True, name="", until=None, **fields):
        """A request that succeeds. It is repeated until the response satisfies `until`."""
        wait(lambda: (self.call(code, request, **fields), not until or until(self.last))[1], f"the response to {code}")
        return f"{code} ok {name}".strip(), shapes.of_frame(self.last, body, values)

    def error(self, code, request=b"", *, name="", **fields):
        return f"{code} error {name}".strip(), shapes.of_frame(self.call(code, request, **fields))

    def incomplete(self, *codes):
        """Requests that lack all header fields."""
        for code in codes:
            shape = shapes.of_frame(self.call(code), None)
            yield f"{code} error without fields", {"code": shape["code"]}


def succeeded(response):
    return response.code == 0


def top_level(body):
    """For tables that also hold the entries of other tests."""
    return {key: type(value)() if isinstance(value, (dict, list)) else value for key, value in lenient_json(body).items()}


def entry(table, key):
    return lambda body: {**top_level(body), table: {key: lenient_json(body)[table][key]}}


def property_names(body):
    return {line.split("=")[0]: "" for line in body.decode().splitlines()}

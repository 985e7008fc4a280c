# SPDX-License-Identifier: Apache-2.0
"""Calls the Admin service with the gRPC library for Python. No released client has this service yet, so the message
classes are made from Gantry's own description."""

import functools
import importlib
import subprocess
import sys
import tempfile

from driver import install
from rpc.client import protocol, signed

# The messages of each method, by their names in broker/frontend/grpc/admin.proto.
METHODS = {
    "ChangeLogLevel": ("LogLevelRequest", "LogLevelResponse"),
    "GetProxyRuntimeStats": ("StatsRequest", "StatsResponse"),
    "AdminSendMessage": ("AdminSendRequest", "Answer"),
    "DeleteSubscription": ("RelationsRequest", "Answer"),
    "DescribeTopicStatus": ("TopicRequest", "TopicResponse"),
    "GetTopicRoute": ("TopicRequest", "Answer"),
    "QueryMessage": ("SearchRequest", "SearchResponse"),
    "VerifyMessage": ("ClientRequest", "Answer"),
    "DescribeGroupAccumulation": ("ProgressRequest", "LagResponse"),
    "QueryTimeSpan": ("ProgressRequest", "TimeSpansResponse"),
    "ResetGroupOffset": ("ResetRequest", "Answer"),
    "ListConsumerConnection": ("ConsumersRequest", "ConsumersResponse"),
    "ListSubscription": ("RelationsRequest", "RelationsResponse"),
    "DescribeSubscription": ("RelationsRequest", "SubscribersResponse"),
    "GetConsumerRunningInfo": ("ReportRequest", "ReportResponse"),
    "PrintThreadStackTrace": ("ClientRequest", "Answer"),
}


@functools.cache
def classes():
    protocol()
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["protoc", f"--python_out={folder}", "wire.proto", "admin.proto"], cwd=install.HERE.parents[1] / "broker/frontend/grpc", check=True)
        sys.path.append(folder)
        return {name: value for module in ("wire_pb2", "admin_pb2") for name, value in vars(importlib.import_module(module)).items()}


class Admin:
    """`trusted`: the certificate of an authority, for TLS."""

    def __init__(self, address, user=None, trusted=None):
        classes()
        grpc = importlib.import_module("grpc")
        options = [("grpc.enable_http_proxy", 0), ("grpc.ssl_target_name_override", "mq")]
        self.channel = (grpc.secure_channel(address, grpc.ssl_channel_credentials(trusted), options) if trusted
                        else grpc.insecure_channel(address, options))
        self.headers = list(signed(user).items())

    def close(self):
        self.channel.close()

    def begin(self, method, **fields):
        """Returns a future. Topics and groups are given by their names."""
        request, response = (classes()[name] for name in METHODS[method])
        fields |= {name: {"name": fields[name]} for name in ("topic", "group") if name in fields}
        if "topics" in fields:
            fields["topics"] = [{"name": name} for name in fields["topics"]]
        call = self.channel.unary_unary(f"/apache.rocketmq.v2.Admin/{method}", request.SerializeToString, response.FromString)
        return call.future(request(**fields), metadata=self.headers, timeout=60)

    def __call__(self, method, **fields):
        return self.begin(method, **fields).result()

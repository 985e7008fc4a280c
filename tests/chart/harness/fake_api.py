# SPDX-License-Identifier: Apache-2.0
"""As much of a Kubernetes API server as helm's dry run asks for: what kinds there are, and their objects."""
import contextlib
import json
import os
import re
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from unittest import mock
from urllib.parse import urlsplit

GROUPS = {
    "/api/v1": ("Service", "ConfigMap", "Secret", "PersistentVolumeClaim", "ServiceAccount", "Pod"),
    "/apis/apps/v1": ("StatefulSet", "Deployment"),
    "/apis/batch/v1": ("Job", "CronJob"),
    "/apis/policy/v1": ("PodDisruptionBudget",),
    "/apis/rbac.authorization.k8s.io/v1": ("Role", "RoleBinding"),
}
KINDS = {path: [{"name": f"{kind.lower()}s", "kind": kind, "namespaced": True} for kind in kinds] for path, kinds in GROUPS.items()} | {
    "/apis/networking.k8s.io/v1": [{"name": "networkpolicies", "kind": "NetworkPolicy", "namespaced": True}],
    "/apis/storage.k8s.io/v1": [{"name": "storageclasses", "kind": "StorageClass", "namespaced": False}],
}
# Helm 4 takes the capabilities from the server, and resolves every kind that it has rendered.
ROOTS = {
    "/version": {"major": "1", "minor": "34", "gitVersion": "v1.34.0"},
    "/api": {"kind": "APIVersions", "versions": ["v1"]},
    "/apis": {"kind": "APIGroupList", "apiVersion": "v1", "groups": [
        {"name": path.split("/")[2], "versions": [{"groupVersion": path.removeprefix("/apis/"), "version": "v1"}]}
        for path in KINDS if path.startswith("/apis/")]},
}


def discovery(group_version, kinds):
    return {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": group_version.removeprefix("/apis/").removeprefix("/api/"),
            "resources": [{**kind, "singularName": "", "verbs": ["get", "list"]} for kind in kinds]}


def status(code, reason, message):
    return code, {"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code, "reason": reason, "message": message}


def answer(path, objects, forbidden):
    """(code, body). `objects`: path to object or list; `forbidden`: names of resources that may not be listed."""
    if path in ROOTS:
        return 200, ROOTS[path]
    if path in KINDS:
        return 200, discovery(path, KINDS[path])
    for kind in sum(KINDS.values(), []):
        if path.endswith("/" + kind["name"]) and kind["name"] in forbidden:
            return status(403, "Forbidden", f'{kind["name"]} is forbidden: User "somebody" cannot list resource "{kind["name"]}"')
    if path in objects:
        return 200, objects[path]
    for group, kinds in KINDS.items():
        for kind in kinds:
            if re.fullmatch(f"{group}/namespaces/[^/]+/{kind['name']}", path):
                items = [item for where, item in objects.items() if where.startswith(f"{path}/")]
                return 200, {"apiVersion": discovery(group, [])["groupVersion"], "kind": f"{kind['kind']}List", "metadata": {}, "items": items}
    return status(404, "NotFound", f"{path} not found")


class Server(ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self, objects, forbidden):
        super().__init__(("127.0.0.1", 0), Handler)
        self.objects, self.forbidden, self.asked = objects, forbidden, []


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        path = urlsplit(self.path).path
        self.server.asked.append(path)
        code, body = answer(path, self.server.objects, self.server.forbidden)
        text = json.dumps(body).encode()
        self.send_response(code)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


def stateful_set(namespace, name, replicas, size, storage_class=None, release="mq"):
    """(path, object)"""
    spec = {"resources": {"requests": {"storage": size}}, **({"storageClassName": storage_class} if storage_class else {})}
    return f"/apis/apps/v1/namespaces/{namespace}/statefulsets/{name}", {
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name, "namespace": namespace, "labels": {"app.kubernetes.io/instance": release}},
        "spec": {"replicas": replicas, "volumeClaimTemplates": [{"metadata": {"name": "store"}, "spec": spec}]}}


def core_object(namespace, kind, name, **fields):
    """(path, object)"""
    return f"/api/v1/namespaces/{namespace}/{kind.lower()}s/{name}", {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **fields}


def storage_classes(*names, default=None, growing=()):
    """(path, object). Volumes of those in `growing` may."""
    mark = {"storageclass.kubernetes.io/is-default-class": "true"}
    items = [{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "example.com/disk", "allowVolumeExpansion": name in growing,
              "metadata": {"name": name, **({"annotations": mark} if name == default else {})}} for name in names]
    return "/apis/storage.k8s.io/v1/storageclasses", {
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClassList", "metadata": {}, "items": items}


def service(namespace, name, release, node_port):
    """(path, object): it is the only one in the cluster."""
    item = {"apiVersion": "v1", "kind": "Service", "spec": {"ports": [{"port": 1}, {"port": 2, "nodePort": node_port}]},
            "metadata": {"name": name, "namespace": namespace, "labels": {"app.kubernetes.io/instance": release}}}
    return "/api/v1/services", {"apiVersion": "v1", "kind": "ServiceList", "metadata": {}, "items": [item]}


@contextlib.contextmanager
def serving(*objects, forbidden=()):
    """(options for helm, paths that it asked for)"""
    server = Server(dict(objects), forbidden)
    thread = threading.Thread(target=server.serve_forever, daemon=True)
    thread.start()
    try:
        with tempfile.TemporaryDirectory() as directory:
            config = Path(directory) / "kubeconfig"
            config.write_text(json.dumps({
                "apiVersion": "v1", "kind": "Config", "current-context": "fake", "users": [],
                "clusters": [{"name": "fake", "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}}],
                "contexts": [{"name": "fake", "context": {"cluster": "fake", "user": ""}}]}))
            options = ["--dry-run=server", "--disable-openapi-validation", "--take-ownership", "--kubeconfig", str(config)]
            with mock.patch.dict(os.environ, KUBECACHEDIR=directory):
                yield options, server.asked
    finally:
        server.shutdown()
        server.server_close()
        thread.join()

# SPDX-License-Identifier: Apache-2.0
"""Debian's Prometheus in a pod. It scrapes what the chart's ServiceMonitor would let the Prometheus operator scrape."""
import json
import re
import urllib.parse

from harness import client_image, release
from harness.shell import kubectl, run

NAME = "prometheus"
PORT = 9090
INTERVAL_SECONDS = 5


def service_monitor():
    """(labels that a Service must have, text of each endpoint) of the ServiceMonitor that the chart renders."""
    version = json.loads(kubectl("version", "-o", "json"))["serverVersion"]["gitVersion"]
    text = run("helm", "template", "--kube-version", version, release.NAME, release.CHART, "--namespace", release.NAMESPACE,
               "--api-versions", "monitoring.coreos.com/v1/ServiceMonitor", "--set", "monitoring.serviceMonitor.enabled=true",
               "--set", "monitoring.serviceMonitor.exporter.enabled=true", "--show-only", "templates/monitoring/servicemonitor.yaml")
    block = re.search(r"matchLabels:\n((?: +\S+: \S+\n)+)", text).group(1)
    labels = dict(re.findall(r"(\S+): \"?([^\"\n]+)", block))
    return labels, text.split("- port: ")[1:]


def relabelings(endpoint):
    for line in re.findall(r"- \{(.*)\}", endpoint):
        rule = {re.sub("Label", "_label", key): value.strip('"') for key, value in (pair.split(": ") for pair in line.split(", "))}
        if "source_labels" in rule:
            rule["source_labels"] = [rule["source_labels"].strip("[]")]
        yield rule


def targets(labels, port_name):
    """Debian's Prometheus is built without Kubernetes: it is given the endpoints that there are now. Slices have the
    labels of their Service."""
    selector = ",".join(f"{name}={value}" for name, value in labels.items())
    for piece in release.get("endpointslices", "-l", selector)["items"]:
        of_service = piece["metadata"]["labels"]
        found = {"__meta_kubernetes_service_label_" + re.sub(r"\W", "_", name): value for name, value in of_service.items()}
        for port in piece["ports"]:
            for endpoint in (piece.get("endpoints") or ()) if port["name"] == port_name else ():
                yield {"targets": [f"{endpoint['addresses'][0]}:{port['port']}"],
                       "labels": {**found, "namespace": release.NAMESPACE, "service": of_service["kubernetes.io/service-name"],
                                  "endpoint": port_name, "pod": endpoint["targetRef"]["name"]}}


def jobs():
    labels, endpoints = service_monitor()
    for number, endpoint in enumerate(endpoints):
        yield {"job_name": f"gantry-{number}", "metrics_path": re.search(r"path: (\S+)", endpoint).group(1),
               "static_configs": list(targets(labels, endpoint.split()[0])), "relabel_configs": list(relabelings(endpoint))}


def start(image):
    configuration = json.dumps({"global": {"scrape_interval": f"{INTERVAL_SECONDS}s"}, "scrape_configs": list(jobs())})
    config_map = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": NAME}, "data": {"prometheus.yml": configuration}}
    command = ["prometheus", "--config.file=/etc/gantry-e2e/prometheus.yml", "--storage.tsdb.path=/tmp/prometheus",
               f"--web.listen-address=:{PORT}"]
    client_image.start(client_image.pod(NAME, image, command, [("config", "/etc/gantry-e2e", {"configMap": {"name": NAME}})]),
                       config_map)


def query(expression):
    """Values of an instant query."""
    path = (f"/api/v1/namespaces/{release.NAMESPACE}/pods/{NAME}:{PORT}/proxy/api/v1/query?"
            + urllib.parse.urlencode({"query": expression}))
    answer = json.loads(kubectl("get", "--raw", path))
    return [float(one["value"][1]) for one in answer["data"]["result"]]

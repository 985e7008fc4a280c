# SPDX-License-Identifier: Apache-2.0
"""Debian's Prometheus on loopback."""

import json
import subprocess
import urllib.parse
import urllib.request

from debian_program import unpacked
from harness.broker import free_port
from harness.wait import until

DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Prometheus:
    def __init__(self, context, targets):
        """`targets` maps an HTTP address to the labels that a ServiceMonitor would add."""
        static = [{"targets": [address], "labels": labels} for address, labels in targets.items()]
        config = context.work / "prometheus.yml"
        config.write_text(
            json.dumps(
                {"global": {"scrape_interval": "500ms"}, "scrape_configs": [{"job_name": "gantry", "static_configs": static}]}
            )
        )
        self.address = f"127.0.0.1:{free_port()}"
        with open(context.work / "prometheus.out", "ab") as log:
            self.process = subprocess.Popen(
                [
                    unpacked("prometheus", "prometheus"),
                    f"--config.file={config}",
                    f"--storage.tsdb.path={context.work / 'tsdb'}",
                    f"--web.listen-address={self.address}",
                ],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        context.processes.append(self)
        until("every target to be scraped", lambda: self._targets_up() == len(targets))

    def _targets_up(self):
        try:
            return len(self.query("up == 1"))
        except OSError:  # still starting
            return 0

    def query(self, expression):
        """(labels, value) of each result of an instant query."""
        with DIRECT.open(
            f"http://{self.address}/api/v1/query", urllib.parse.urlencode({"query": expression}).encode(), 20
        ) as response:
            return [(result["metric"], float(result["value"][1])) for result in json.load(response)["data"]["result"]]

    def kill(self):
        self.process.kill()
        self.process.wait()

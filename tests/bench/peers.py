# SPDX-License-Identifier: Apache-2.0
"""Kafka and NATS JetStream: one node that acknowledges without syncing, driven by its own load tool."""

import os
import socket
import subprocess
import time

from driver import install, target
from wire import ports

NATS_MODULES = ("github.com/nats-io/nats-server/v2@v2.15.3", "github.com/nats-io/natscli/nats@v0.5.0")


def _run(*words, **options):
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, check=False, **options)
    if done.returncode != 0:
        raise SystemExit(f"{' '.join(map(str, words))} ended with {done.returncode}: {done.stderr[-2000:]}")


class Peer:
    others = ()

    def __init__(self, work):
        self.work = work
        self.port = ports.reserve_block()
        self.address = f"127.0.0.1:{self.port}"
        self.restartable = None

    def start(self):
        self.restartable = target.Process([str(word) for word in self.prepare()], self.work / "out", cwd=self.work)
        deadline = time.monotonic() + target.START_SECONDS
        while not self.died() and time.monotonic() < deadline:
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", self.port)) == 0:
                    return
            time.sleep(0.1)
        raise target.TargetError(f"{self.name} does not start: {self.log_tail()}")

    def died(self):
        return not self.restartable.alive()

    def log_tail(self):
        return (self.work / "out").read_text(errors="replace")[-2000:]

    def kill(self):
        if self.restartable:
            self.restartable.child.kill()
            self.restartable.child.wait()


class Kafka(Peer):
    name = "Kafka 4.4"

    def prepare(self):
        self.java = ["java", "-cp", install.jars("kafka")]
        controller = f"127.0.0.1:{self.port + 1}"
        settings = {
            "node.id": 1,
            "process.roles": "broker,controller",
            "listeners": f"PLAINTEXT://{self.address},CONTROLLER://{controller}",
            "controller.listener.names": "CONTROLLER",
            "controller.quorum.voters": f"1@{controller}",
            "log.dirs": self.work / "data",
            "num.partitions": 8,
            "offsets.topic.num.partitions": 1,
            "offsets.topic.replication.factor": 1,
            "group.initial.rebalance.delay.ms": 0,
        }
        file = self.work / "server.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        _run(*self.java, "kafka.tools.StorageTool", "format", "--cluster-id", "Z2FudHJ5LWJlbmNobWFyaw", "--config", file)
        return [*self.java, "-Xmx1g", "kafka.Kafka", file]

    def send(self, topic, size, count, batch):
        record_overhead, batch_overhead = 12, 70
        producer = (
            f"bootstrap.servers={self.address}",
            "acks=1",
            f"batch.size={batch * (size + record_overhead) + batch_overhead}",
        )
        load = ("--topic", topic, "--record-size", size, "--num-records", count, "--throughput", -1)
        _run(*self.java, "org.apache.kafka.tools.ProducerPerformance", *load, "--producer-props", *producer)

    def read(self, topic, count):
        load = ("--bootstrap-server", self.address, "--topic", topic, "--messages", count)
        _run(*self.java, "org.apache.kafka.tools.ConsumerPerformance", *load)


class Nats(Peer):
    name = "NATS 2.15"

    def prepare(self):
        programs = install.CACHE / "nats-2.15"
        if not (programs / "nats").exists():
            install.need_go()
            for module in NATS_MODULES:
                _run("go", "install", module, env={**os.environ, "GOBIN": str(programs)})
        self.bench = [programs / "nats", "--server", self.address, "bench", "js"]
        return [programs / "nats-server", "--jetstream", "--store_dir", self.work, "--addr", "127.0.0.1", "--port", self.port]

    def send(self, topic, size, count, batch):
        assert batch == 1, "NATS has no batches"
        stream = ("--stream", topic, "--create", "--maxbytes", "2GB")
        _run(*self.bench, "pub", "async", topic, *stream, "--size", size, "--msgs", count, "--batch", 256, "--no-progress")

    def read(self, topic, count):
        _run(*self.bench, "ordered", "--stream", topic, "--msgs", count, "--no-progress")

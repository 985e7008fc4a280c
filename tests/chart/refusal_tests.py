# SPDX-License-Identifier: Apache-2.0
"""Values that would not work: the answer names the value and what would."""
from harness import helm
from suite import expect, test

CASES = [
    ("even-replicas", ["broker.replicas=2"], ["/broker/replicas", "1, 3, 5"]),
    ("seven-replicas", ["broker.replicas=7"], ["/broker/replicas", "1, 3, 5"]),
    ("no-sets", ["broker.sets=0"], ["/broker/sets"]),
    ("typing-mistake", ["broker.replcas=3"], ["replcas"]),
    ("typing-mistake-at-the-top", ["brokr.replicas=3"], ["brokr"]),
    ("typing-mistake-deep-down", ["broker.persistence.sise=3Gi"], ["sise"]),
    ("budget", ["broker.pdb.maxUnavailable=2"], ["broker.pdb.maxUnavailable", "at most 1"]),
    ("budget-of-five", ["broker.replicas=5", "broker.pdb.maxUnavailable=3"], ["broker.pdb.maxUnavailable", "at most 2"]),
    ("dropped-set-that-stays", ["broker.sets=2", "broker.dropSets={broker-1}"], ["broker.dropSets: broker-1 is one of the 2 broker sets"]),
    ("size", ["broker.persistence.size=ten"], ["/broker/persistence/size"]),
    ("memory-of-a-wrong-unit", ["broker.resources.limits.memory=2GB"], ["/broker/resources/limits/memory", "2GB"]),
    ("memory-without-a-unit", ["namesrv.resources.limits.memory=512"], ["namesrv.resources.limits.memory: 512 is too low", "at least 16Mi"]),
    ("too-little-memory", ["broker.resources.limits.memory=63Mi", "broker.resources.requests.memory=63Mi"], ["63Mi is too low", "at least 64Mi"]),
    ("too-little-memory-for-the-sidecar", ["sidecar.resources.limits.memory=512m"], ["sidecar.resources.limits.memory: 512m"]),
    ("too-little-memory-for-the-operator", ["operator.resources.limits.memory=512"], ["operator.resources.limits.memory: 512"]),
    ("request-above-the-limit", ["broker.resources.limits.memory=512Mi"], ["broker.resources.requests.memory: 1Gi is more than the limit, 512Mi"]),
    ("cpu-request-above-the-limit", ["namesrv.resources.limits.cpu=0.04"], ["namesrv.resources.requests.cpu: 50m"]),
    ("cpu", ["sidecar.resources.requests.cpu=one"], ["/sidecar/resources/requests/cpu", "one"]),
    ("lost-volumes-that-nobody-frees", ["sidecar.freeLostVolumes=true", "sidecar.manageMembers=false"], ["sidecar.freeLostVolumes needs"]),
    ("retention", ["broker.persistence.retention.whenDeleted=Keep"], ["whenDeleted", "Retain"]),
    ("shared-volumes", ["broker.persistence.accessModes={ReadWriteMany}"], ["accessModes", "ReadWriteOnce"]),
    ("own-key", ["broker.config.listenPort=1"], ["broker.config.listenPort", "remove it"]),
    ("cluster-name-twice", ["broker.config.brokerClusterName=x"], ["broker.clusterName"]),
    ("nested-config", ["broker.config.fileReservedTime.b=1"], ["/broker/config/fileReservedTime"]),
    ("unknown-key", ["broker.config.flushDiskTyp=SYNC_FLUSH"], ["/broker/config'", "'flushDiskTyp' not allowed"]),
    ("unknown-key-of-a-name-server", ["namesrv.config.flushDiskType=SYNC_FLUSH"], ["/namesrv/config'", "'flushDiskType' not allowed"]),
    ("unknown-key-of-the-sidecar", ["sidecar.config.pollInterval=1s"], ["/sidecar/config'", "'pollInterval' not allowed"]),
    ("not-one-of", ["broker.config.flushDiskType=SYNC"], ["/broker/config/flushDiskType", "'ASYNC_FLUSH', 'SYNC_FLUSH'"]),
    ("not-a-time", ["broker.config.fileReservedTime=7days"], ["/broker/config/fileReservedTime", "7days"]),
    ("not-a-size", ["broker.config.maxMessageSize=big"], ["/broker/config/maxMessageSize", "big"]),
    ("not-a-switch", ["broker.config.slaveReadEnable=yes"], ["/broker/config/slaveReadEnable", "yes"]),
    ("out-of-range", ["broker.config.diskMaxUsedSpaceRatio=101"], ["/broker/config/diskMaxUsedSpaceRatio", "want 100"]),
    ("drain", ["broker.drain.timeoutSeconds=1801"], ["broker.drain.timeoutSeconds", "half"]),
    ("no-name-servers", ["namesrv.enabled=false"], ["namesrv.addresses"]),
    ("name-server-without-port", ["namesrv.addresses={ns}"], ["/namesrv/addresses/0"]),
    ("anti-affinity", ["broker.antiAffinity=yes"], ["soft"]),
    ("pull-policy", ["image.pullPolicy=Sometimes"], ["IfNotPresent"]),
    ("leader-label", ["sidecar.leaderLabel=not a label"], ["/sidecar/leaderLabel"]),
    ("scrape-interval", ["monitoring.serviceMonitor.interval=often"], ["/monitoring/serviceMonitor/interval"]),
    ("policy-that-keeps-prometheus-out", ["networkPolicy.enabled=true", "monitoring.serviceMonitor.enabled=true"], ["networkPolicy.prometheus: must not be empty"]),
    ("client-that-is-no-peer", ["networkPolicy.clients[0].namespace=shop"], ["/networkPolicy/clients/0", "'namespace' not allowed"]),
    ("client-that-is-nobody", ["networkPolicy.clients={}"], ["/networkPolicy/clients"]),
    ("no-prometheus-operator", ["monitoring.serviceMonitor.enabled=true"], ["ServiceMonitor", "install the Prometheus operator"]),
]


def register(name, settings, expected):
    @test(f"refuse.{name}")
    def check():
        said = helm.refusal(*(part for setting in settings for part in ("--set", setting)))
        expect(said, f"{settings} are taken")
        for text in expected:
            expect(text in said, f"{settings}: {text!r} is not in the answer: {said.strip()}")


for case in CASES:
    register(*case)

# SPDX-License-Identifier: Apache-2.0
"""Records a store, and checks that a later build opens it whole.

The store is stopped cleanly once and then killed, so it holds each kind of state twice: in a snapshot ("a"), and in the
log after it ("b").
"""
import json
import re
import shutil
import subprocess
import tarfile
import time

from checks import expect, wait_for
from client import Wire
from interface import request
from servers import BINARIES, Servers
from store_contents import KINDS, fill, make_trimmed_log, use_delays, use_users
from suite import Failure


def observe(wire):
    """Everything that can be read without side effects. POP leases are left out, because they move after a day."""
    topics = {name: topic for name, topic in wire.json(21)["topicConfigTable"].items() if "%taking" not in name}
    queues = {}
    for name, topic in topics.items():
        for queue in range(min(topic["readQueueNums"], 16) if topic["perm"] & 4 and not name.startswith("static") else 0):
            first, end = (int(wire.call(code, topic=name, queueId=queue).fields["offset"]) for code in (31, 30))
            if end and not name.startswith(("rmq_sys", "RMQ_SYS_TRANS_OP")):  # the broker's own notes
                queues[f"{name}:{queue}"] = {"first": first, "end": end, "messages": wire.read(name, queue)}
    state = {"topics": topics, "groups": wire.json(201)["subscriptionGroupTable"], "queues": queues,
             "offsets": {key: value for key, value in wire.json(43)["offsetTable"].items() if "@taking" not in key},
             "delayOffsets": wire.json(45)["offsetTable"]}
    if wire.call(3005).code == 0:
        state["users"] = {user["username"]: user for user in wire.json(3005) or []}
        state["rules"] = {rules["subject"]: rules for rules in wire.json(3010) or []}
    state["deleted"] = sorted(name for table in state.values() for name in table if re.search("deleted|filler", name))
    return state


def differences(wanted, found, path=""):
    """Tables may have gained entries and fields; lists must be the same."""
    if isinstance(wanted, dict) and isinstance(found, dict):
        for key, value in wanted.items():
            yield from differences(value, found[key], f"{path}/{key}") if key in found else [f"{path}/{key} is missing"]
    elif isinstance(wanted, list) and isinstance(found, list) and len(wanted) == len(found):
        for index, pair in enumerate(zip(wanted, found, strict=True)):
            yield from differences(*pair, f"{path}/{index}")
    elif wanted != found:
        yield f"{path} is {found!r:.100}, expected {wanted!r:.100}"


def use(wire, made):
    for n, kinds in made.items():
        for kind, details in kinds.items():
            try:
                if KINDS[kind][1]:
                    KINDS[kind][1](wire, n, details)
            except (Failure, KeyError, IndexError) as error:
                yield f"{kind} ({n}): {error}"


def pack(folder, names, path):
    def anonymous(entry):
        entry.uid = entry.gid = 0
        entry.uname = entry.gname = ""
        return entry
    with tarfile.open(path, "w:gz") as archive:
        for name in names:
            archive.add(folder / name, name, filter=anonymous)


def unpack(path, folder):
    with tarfile.open(path) as archive:
        archive.extractall(folder, **({"filter": "data"} if hasattr(tarfile, "data_filter") else {}))


def record(folder, release):
    made = {}
    with Servers(folder) as servers, Wire(servers.broker) as wire, Wire(servers.namesrv) as names:
        names.must(100, namespace="ORDER_TOPIC_CONFIG", key="plain-a", value="broker-a:3")
        make_trimmed_log(wire)
        made["a"] = fill(wire, "a")
        servers.stop()
    with Servers(folder) as servers, Wire(servers.broker) as wire:
        made["b"] = fill(wire, "b")
        time.sleep(0.5)  # offsets reach the log within 200 ms
        state = observe(wire)
    pack(folder, ("namesrv", "store"), release / "store.tar.gz")
    version = subprocess.check_output([BINARIES / "gantry-broker", "--version"], text=True).strip()
    expected = {"madeBy": version, "made": made, "state": state}
    (release / "store.json").write_text(json.dumps(expected, indent=1, sort_keys=True) + "\n")


def faults_of(folder, expected):
    with Servers(folder) as servers, Wire(servers.broker) as wire, Wire(servers.namesrv) as names:
        time.sleep(2)  # time for a wrong redelivery to show
        yield from differences(expected["state"], observe(wire))
        yield from use(wire, expected["made"])
        order = names.must(101, namespace="ORDER_TOPIC_CONFIG", key="plain-a").fields["value"]
        expect("the key-value table", order, "broker-a:3")
        expect("the offset behind deleted messages", wire.send("emptied", "new")["queueOffset"], "30")
        servers.stop()
    # With short delay levels, the messages at the long level are due.
    with Servers(folder, messageDelayLevel="1s 1s") as servers, Wire(servers.broker) as wire:
        for n in expected["made"]:
            use_delays(wire, n)
        servers.stop()
    with Servers(folder, authenticationEnabled="true", authorizationEnabled="true") as servers:
        for n, kinds in expected["made"].items():
            if "users" in kinds:  # e48fb80 has none
                use_users(servers.broker, n)


def raise_feature_level(folder):
    def has_risen():
        raft = json.loads(request(servers.http, "/v1/raft")[2])
        return raft["featureLevel"] == raft["supportedFeatureLevel"]
    # The broker is killed, because a clean stop advances the offsets of its transaction topics.
    with Servers(folder) as servers, Wire(servers.broker) as wire:
        wait_for("the feature level", has_risen)
        wire.topic("upgraded")  # is committed after the commands that the new level causes


def check(folder, release, rebuild_queues):
    unpack(release / "store.tar.gz", folder)
    if rebuild_queues:  # as docs/operations/disks.md describes
        if release.name == "e48fb80":  # only its consume queues have the end offsets of empty queues
            raise_feature_level(folder)
        shutil.rmtree(folder / "store/consumequeue")
        (folder / "store/raft/checkpoint").unlink()
    faults = []
    try:
        faults.extend(faults_of(folder, json.loads((release / "store.json").read_text())))
    except (Failure, OSError) as error:
        faults.append(str(error))
    if faults:
        raise Failure(f"{len(faults)} differences: " + "; ".join(faults[:40]))

# SPDX-License-Identifier: Apache-2.0
"""Tiered storage: history reads like the local log, and survives failures of members and of the bucket."""
import contextlib
import json
import pathlib
import random
import shutil
import threading
import time

from backup_tests import bucket
from doctor_tests import findings
from harness.broker import Load, check_acked, pull, pull_ext, read_queue, send_ext
from harness.disk import SmallDisk
from harness.group import Group, Recorder
from harness.limited import little, peak_bytes
from harness.mock_s3 import MockS3
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.terminal import Terminal
from harness.tiered_sets import FAILURES, FILE_BYTES, SETTINGS, fill_files, log_of, offload, status
from harness.tool import gantry
from harness.wait import until
from page import example
from wire import remoting

ALL_TIMES = {"beginTimestamp": "0", "endTimestamp": str(2**62)}


def tiered(context, place, *settings, members=1, variables=None):
    def inside():
        return ["env", *(f"{name}={value}" for name, value in variables.items())] if variables else []

    settings = (*SETTINGS, f"tierPlace={place}", *settings)
    if members == 1:
        return Group.of_one(context, *settings, inside=inside)
    return Group(context, *settings, members=members, inside=inside)


def topic_ext(name, queues=1):
    return {"topic": name, "defaultTopic": "TBW102", "readQueueNums": str(queues), "writeQueueNums": str(queues), "perm": "6",
            "topicFilterType": "SINGLE_TAG"}


def loaded(broker, count=3000, tag="m"):
    load = Load(broker, "T", size=1000, tag=tag)
    load.run(count)
    load.drain()
    return load.acked


def pop(client, group, topic, **more):
    return client.call(200050, {"consumerGroup": group, "topic": topic, "queueId": "-1", "maxMsgNums": "32", "initMode": "0",
                                "invisibleTime": "600000", "pollTime": "0", "bornTime": str(int(time.time() * 1000)), **more})


def bodies(answer):
    return [record["body"] for record in remoting.decode_records(answer.body)]


def scan(client, topic, queue, **more):
    """The bytes of all records that a subscription gets."""
    found, offset = b"", 0
    while (answer := client.call(11, {**pull_ext(topic, queue, offset), **more})).code != 19:
        assert answer.code in (0, 20), answer
        found, offset = found + answer.body, int(answer.ext["nextBeginOffset"])
    return found


def every_read(client, sent, group):
    """The results of all kinds of reads, by kind."""
    queues = [{"topic": "T", "queueId": str(queue)} for queue in range(4)]
    sql = {"expressionType": "SQL92", "subscription": "n BETWEEN 100 AND 1500 AND TAGS = 'b'"}
    found = {name: [scan(client, "T", queue, **more) for queue in range(4)]
             for name, more in (("pulls", {}), ("tags", {"subscription": "rare || a"}), ("sql", sql))}
    records = [record for queue in found["pulls"] for record in remoting.decode_records(queue)]
    assert len(records) == len(sent) and all(found["tags"][:3]) and all(found["sql"][:3])
    samples = random.Random(1).sample(records, 40)
    times = [0, *(record["storeTimestamp"] + step for record in samples for step in (-1, 0, 1)), 2**62]
    found["bounds"] = [client.call(code, queue).ext for code in (30, 31, 32) for queue in queues]
    found["by time"] = [client.call(29, {**queue, "timestamp": str(ms), "boundaryType": side}).ext
                        for queue in queues for ms in times for side in ("lower", "upper")]
    found["by id"] = [client.call(33, {"offset": str(position + step)}).body for position in sent[::50] for step in (0, 1)]
    for kind, words in (("K", ("key-7", "key-1999", "shared-3", "absent")), ("T", ("rare", "a", "absent"))):
        found[f"by {kind}"] = [client.call(12, {"topic": "T", "key": word, "maxNum": "40", "indexType": kind, **ALL_TIMES}).body
                               for word in words]
        assert all(found[f"by {kind}"][:-1]), kind
    found["status"] = client.call(202, {"topic": "T"}).body.partition(b"topicPutTps")[0]
    found["light queue"] = scan(client, "%LMQ%third", 0)
    found["popped"] = []
    while (answer := pop(client, group, "T")).code == 0:
        found["popped"] += bodies(answer)
    found["popped"].sort()
    assert len(found["popped"]) == len(sent) and found["light queue"]
    return found


@test("tier.history-reads-like-the-local-log")
def reads(context):
    place = context.work / "bucket"
    group = Group.of_one(context, *SETTINGS, "enablePropertyFilter=true", "enableLmq=true", "enableMultiDispatch=true",
                         "messageDelayLevel=1s")
    group.start()
    broker, sent, chance = group.leader(), [], random.Random(2)
    with broker.connect() as client:
        for n in range(2000):
            tag = "rare" if n % 97 == 0 else "ab"[chance.randrange(2)]
            properties = f"TAGS\1{tag}\2KEYS\1key-{n} shared-{n % 5}\2n\1{n}\2"
            properties += "INNER_MULTI_DISPATCH\1%LMQ%third\2" * (n % 3 == 0)
            queue = 3 if n in (5, 1990) else n % 3  # one queue has no message in most segments
            answer = client.call(310, send_ext("T", queue, properties), chance.randbytes(chance.choice((10, 1000, 6000))))
            sent.append(int(answer.ext["msgId"][-16:], 16))
        local = every_read(client, sent, "first")
    broker.stop()
    broker.settings.append(f"tierPlace={place}")
    broker.start()
    offload(broker)
    broker.kill()
    broker.start()

    with broker.connect() as client:
        offloaded = every_read(client, sent, "second")
        assert [kind for kind in local if local[kind] != offloaded[kind]] == []
        first = remoting.decode_records(local["pulls"][0])[0]
        for level, topic in (("1", "%RETRY%it_reader"), ("-1", "%DLQ%it_reader")):
            assert client.call(36, {"offset": str(sent[0]), "group": "it_reader", "delayLevel": level}).code == 0
            queue = {"topic": topic, "queueId": "0"}
            until(topic, lambda queue=queue: client.call(30, queue).ext["offset"] == "1")
        assert read_queue(broker, "%RETRY%it_reader", 0) == {0: first["body"]}
        middle = remoting.decode_records(local["pulls"][1])[300]
        reset = {"topic": "T", "group": "it_reader", "timestamp": str(middle["storeTimestamp"]), "isForce": "true"}
        assert client.call(222, reset).code == 0
        wanted = client.call(29, {"topic": "T", "queueId": "1", "timestamp": reset["timestamp"]}).ext["offset"]
        assert pull(client, "T", 1, 0).ext["nextBeginOffset"] == wanted != "0"
    assert broker.metric("gantry_tier_stored_bytes") == status(broker)["storedBytes"] > 4_000_000


@test("tier.nothing-that-waits-is-lost")
def waiting(context):
    group = tiered(context, context.work / "bucket", "messageDelayLevel=3s")
    group.start()
    broker = group.leader()
    with broker.connect() as client:
        assert client.call(17, {**topic_ext("chats"), "attributes": "+message.type=LITE"}).code == 0
        for n in range(100):
            assert client.call(310, send_ext("chats", 0, "__LITE_TOPIC\1idle\2"), b"%d" % n + bytes(20_000)).code == 0
        assert client.call(310, send_ext("leased", 0), b"leased").code == 0
        assert bodies(pop(client, "takers", "leased", invisibleTime="5000")) == [b"leased"]
        assert client.call(310, send_ext("delayed", 0, "DELAY\x011\2"), b"delayed").code == 0
        assert client.call(310, send_ext("timer", 0, "TIMER_DELAY_SEC\x0112\2"), b"timer").code == 0
        half = client.call(310, send_ext("half", 0, "TRAN_MSG\1true\2PGROUP\1it_producer\2"), b"half")
        position = int(half.ext["msgId"][-16:], 16)
        fill_files(broker, 4)
        until("the upload", lambda: status(broker)["offloadedEnd"] > position + FILE_BYTES)
        assert until("the delay", lambda: read_queue(broker, "delayed", 0)) == {0: b"delayed"}
        assert log_of(broker)["begin"] <= position
        end = {"producerGroup": "it_producer", "tranStateTableOffset": half.ext["queueOffset"], "commitOrRollback": "8",
               "commitLogOffset": str(position), "msgId": "any"}
        assert client.call(37, end).code == 0
    offload(broker)
    broker.kill()
    broker.start()
    for topic in ("timer", "half", "delayed"):
        assert until(topic, lambda topic=topic: read_queue(broker, topic, 0)) == {0: topic.encode()}
    with broker.connect() as client:
        assert until("the redelivery", lambda: bodies(pop(client, "takers", "leased"))) == [b"leased"]
        assert client.call(200, {}, json.dumps({"groupName": "agents",
                                                "attributes": {"+lite.bind.topic": "chats"}}).encode()).code == 0
        entry = {"action": "PARTIAL_ADD", "clientId": "c", "group": "agents", "topic": "chats",
                 "liteTopicSet": ["idle"], "version": 0}
        assert client.call(200071, {}, json.dumps({"subscriptionSet": [entry]}).encode()).code == 0
        request = {"clientId": "c", "consumerGroup": "agents", "topic": "chats", "maxMsgNum": "5", "invisibleTime": "4000",
                   "pollTime": "5000", "bornTime": str(int(time.time() * 1000))}
        assert [body.rstrip(b"\0") for body in bodies(client.call(200070, request))] == [b"0", b"1", b"2", b"3", b"4"]


def unknown_objects(names, variables=None):
    (report,) = map(json.loads, gantry(names.address, "tier", "check", "--read", "--json", env=variables).stdout.splitlines())
    assert report["messagesRead"] > 0 and not report["damaged"], report
    return report["orphans"]


@test("tier.a-new-leader-abandons-uploads-and-a-wiped-member-copies-little", speed=Speed.HEAVY)
def failover(context):
    s3, names = MockS3(context), NameServer(context)
    settings = ("tierDeleteAfter=3", f"namesrvAddr={names.address}")
    group = tiered(context, "s3://mq/tier", *settings, members=3, variables=s3.variables)
    group.start()
    old = group.leader()
    loads, old_uuid = [loaded(old)], group.uuid(old)
    offload(old)

    stalled, goes_on = [], threading.Event()

    def stall_an_index(request):
        if request.command == "PUT" and request.key.endswith("/index") and not stalled:
            stalled.append(request.key.removesuffix("index"))
            goes_on.wait(60)

    s3.fault = stall_an_index
    loads.append(loaded(old, tag="n"))
    until("an upload", lambda: stalled)
    old.kill()
    leader = group.leader()
    goes_on.set()  # the PUT of the dead leader completes late
    offload(leader)
    until("the abandoned upload to go", lambda: not any(key.startswith(stalled[0]) for key in s3.objects.copy()))

    group.remove(old_uuid)
    new = group.add_empty()
    new.settings[0] = f"raftInitialMembers={leader.raft_address}"
    new.start()
    group.join(new)
    group.converge()
    assert log_of(new)["begin"] >= log_of(leader)["begin"] > 10 * FILE_BYTES
    for member in group.alive():
        for acked in loads:
            check_acked(member, "T", acked)
    assert group.ask_leader("POST", f"/v1/raft/transfer?target={group.uuid(new)}")[0] == 200
    until("the new member to lead", lambda: group.leader() is new)
    loads.append(loaded(new, 500, "o"))
    offload(new)
    assert len(read_queue(new, "T", 0)) == sum(queue == 0 for acked in loads for queue, _ in acked)
    until("the new leader's route", lambda: names.master("T") == new.address)
    assert unknown_objects(names, s3.variables) == []


@test("tier.an-outage-fails-reads-and-deletes-nothing")
def outage(context):
    s3, names = MockS3(context), NameServer(context)
    group = tiered(context, "s3://mq/tier", f"namesrvAddr={names.address}", variables=s3.variables)
    group.start()
    broker = group.leader()
    broker.expect_errors = FAILURES
    acked = loaded(broker)
    offload(broker)
    until("all uploads", lambda: status(broker)["pendingBytes"] == 0)
    goes_on = threading.Event()
    s3.fault = lambda request: goes_on.wait(60) and request.refuse(503, "SlowDown")
    with broker.connect() as client:
        answer = pull(client, "T", 0, 0)
        assert answer.code == 2 and "GTY-508" in answer.remark, answer
        assert client.call(310, send_ext("other", 0), b"sends do not wait").code == 0
    broker.stop()  # nor does a stop
    s3.fault = lambda _: False
    goes_on.set()
    broker.start()

    def zeros(request):
        first, _, last = request.headers.get("Range", "").removeprefix("bytes=").partition("-")
        return first and request.respond(206, bytes(int(last) + 1 - int(first)))

    faults = {"is missing": lambda request: "/segments/" in request.key and request.refuse(404, "NoSuchKey"),
              "is corrupt": zeros, "AccessDenied": lambda request: request.refuse(403, "AccessDenied")}
    with broker.connect() as client:
        for named, fault in faults.items():
            s3.fault = fault
            until(named, lambda named=named: named in pull(client, "T", 0, 0).remark)
            assert pull(client, "T", 0, 0).code == 2
        for code, fields in ((29, {"timestamp": "1"}), (33, {"offset": str(FILE_BYTES)}),
                             (12, {"key": "k", "maxNum": "1", **ALL_TIMES}), (36, {"offset": str(FILE_BYTES), "delayLevel": "1"}),
                             (222, {"timestamp": "1", "isForce": "true", "queueId": "-1"})):
            assert client.call(code, {"topic": "T", "queueId": "0", "group": "it_reader", **fields}).code == 2, code
        assert client.call(202, {"topic": "T"}).code == 0
        assert client.call(17, topic_ext("T", 5)).code == client.call(310, send_ext("T", 4), b"local").code == 0
        assert bodies(pop(client, "takers", "T")) == [b"local"] and bodies(pop(client, "takers", "T")) == []

        offloaded = status(broker)["offloadedEnd"]
        more = loaded(broker, tag="n")
        until("the error", lambda: "AccessDenied" in status(broker)["error"])
        assert client.call(329, {}).code == 0 and log_of(broker)["begin"] <= offloaded
        assert ("tier-failing", f"broker {broker.address}") in findings(names.address)
        assert "failing" in gantry(names.address, "tier", "status").stdout and broker.metric("gantry_tier_failing") == 1

        s3.fault = lambda _: False
        offload(broker)
        # The broker repeats the error of a download for a second.
        for queue in range(4):
            for offset in range(0, len(acked) // 4, 32):
                until("the bucket", lambda queue=queue, offset=offset: pull(client, "T", queue, offset).code == 0)
        for load in (acked, more):
            check_acked(broker, "T", load)
        popped = []
        while answer := bodies(pop(client, "takers", "T")):
            popped += answer
        assert sorted(popped) == sorted([*acked.values(), *more.values()])
    until("the error to clear", lambda: not status(broker)["error"])


@test("tier.a-damaged-segment-is-skipped-only-on-request")
def damage(context):
    place, names = context.work / "bucket", NameServer(context)
    group = tiered(context, place, f"namesrvAddr={names.address}")
    group.start()
    broker = group.leader()
    broker.expect_errors = FAILURES
    acked = loaded(broker)
    offload(broker)
    segment = status(broker, segmentsFrom="0")["segments"][1]["upload"]
    part = place / "broker-a" / segment / "part-0"
    part.write_bytes(part.read_bytes()[::-1])
    strays = [f"{lineage}/segments/1/index" for lineage in (status(broker)["lineage"], "other")]
    for stray in strays:
        (place / "broker-a" / stray).parent.mkdir(parents=True)
        (place / "broker-a" / stray).write_text("stray")
    report = json.loads(gantry(names.address, "tier", "check", "--read", "--json", status=1).stdout)
    assert [found["segment"] for found in report["damaged"]] == [segment]
    assert report["orphans"] == strays[:1] and report["otherLineages"] == {"other": 5}
    with broker.connect() as client:
        answer = pull(client, "T", 0, 300)
        assert answer.code == 2 and "GTY-510" in answer.remark and segment in answer.remark, answer
    gantry(names.address, "tier", "drop", segment, "--broker", "broker-a", status=2)
    gantry(names.address, "tier", "drop", segment, "--broker", "broker-a", "--accept-loss")
    assert check_acked(broker, "T", acked, missing_allowed=FILE_BYTES // 1000)


@test("tier.a-set-is-restored-from-seaweedfs", speed=Speed.LONG)
def restore(context):
    variables, place, names = bucket(context), "s3://backups/tier", NameServer(context)
    eager = ("tierDeleteAfter=0", "tierEraseWithin=0")
    old = tiered(context, place, *eager, f"namesrvAddr={names.address}", members=3, variables=variables)
    old.start()
    leader = old.leader()
    acked = loaded(leader)
    offload(leader)
    with leader.connect() as client:
        read_queue(leader, "T", 0)  # creates the group
        assert client.call(15, {"consumerGroup": "it_reader", "topic": "T", "queueId": "0", "commitOffset": "7"}).code == 0
    recent = loaded(leader, 100, "n")
    with Recorder(old, "busy", pause=0.002):
        since_ms = 1000 * time.time() + 500
        until("a recovery point", lambda: status(leader)["recoveryPointMs"] > since_ms)
        terminal = Terminal(context, NAMESRV_ADDR=names.address, **variables)
        terminal.run(example("docs/operations/tiered-storage.md", "gantry tier status"))
        for member in old.members:
            member.kill()
            shutil.rmtree(member.store)

    stranger = tiered(context, place, *eager, variables=variables)
    stranger.members[0].expect_errors = FAILURES
    stranger.start()
    until("the refusal", lambda: "belongs to another broker set" in status(stranger.leader())["error"])
    stranger.leader().kill()

    assert "oldest recovery point" in gantry("127.0.0.1:1", "restore", place, "--tier", "--at", "1h ago", "--broker", "broker-a",
                                             "--to", context.work / "early", env=variables, status=3).stderr
    new = tiered(context, place, *eager, f"namesrvAddr={names.address}", variables=variables)
    broker = new.members[0]
    broker.store = context.work / "restored"
    terminal.run(example("docs/operations/tiered-storage.md", "gantry restore", {"/var/lib/gantry/store": broker.store}))
    new.start()
    for load in (acked, recent):
        check_acked(broker, "T", load)
    with broker.connect() as client:
        assert client.call(14, {"consumerGroup": "it_reader", "topic": "T", "queueId": "0"}).ext["offset"] == "7"
        until("the route", lambda: names.master("T") == broker.address)
        gantry(names.address, "topic", "purge", "T", "--yes")
        assert client.call(329, {}).code == 0
    until("inherited garbage", lambda: status(broker)["garbageCount"] > 2)
    since_ms = 1000 * time.time() + 1500
    fill_files(broker, 1)
    until("recovery points", lambda: status(broker)["recoveryPointMs"] > since_ms)
    assert status(broker)["garbageCount"] > 2, "a drill deletes nothing of the original"
    broker.stop()
    broker.settings.append("tierTakeOver=true")
    broker.start()
    until("the garbage to go", lambda: status(broker)["garbageCount"] == 0, 90)
    assert unknown_objects(names, variables) == []


@test("tier.requests-do-not-grow-with-the-queues", speed=Speed.HEAVY)
def cost(context):
    puts = {}
    for queues in (1, 1000):
        s3 = MockS3(context)
        settings = ("tierRecoveryInterval=0", "mappedFileSizeCommitLog=4194304")
        group = tiered(context, "s3://mq/tier", *settings, variables=s3.variables)
        broker = group.members[0]
        broker.store = context.work / f"with-{queues}"
        group.start()
        broker.create_topic("T", queues)
        load = Load(broker, "T", queues=queues, size=1000)
        load.run(12_000)
        load.drain()
        until("three uploads", lambda broker=broker: status(broker)["segmentCount"] == 3)
        puts[queues] = sum("/alive/" not in key for key in s3.puts)
        assert broker.metric("gantry_tier_transferred_bytes_total") >= sum(map(len, s3.objects.values()))
        broker.kill()
    assert puts[1] == puts[1000] == 1 + 2 * 3, puts


@test("tier.a-small-broker-serves-twenty-times-its-volume", speed=Speed.HEAVY)
def small_broker(context):
    volume_mb, size, memory = 128, 100_000, 1 << 30
    count = 20 * (volume_mb << 20) // size + 1
    inside, disk = little(context, memory), SmallDisk(context.work, volume_mb)
    try:
        disk.path.chmod(0o777)
        settings = ("mappedFileSizeCommitLog=4194304", *SETTINGS[1:3], "tierRecoveryInterval=0")
        broker = context.broker(*settings, f"tierPlace={context.work}/bucket", store=disk.path / "store", inside=inside)
        broker.start()
        with broker.connect() as client:
            for number in range(count):
                body = b"%09d" % number + bytes(size)
                if number % 100 == 0:
                    until("the uploads to catch up", lambda: status(broker)["localBytes"] < (volume_mb << 20) // 3)
                assert client.call(310, send_ext("T", 0), body).code == 0
            offset = 0
            while offset < count:
                for body in bodies(pull(client, "T", 0, offset)):
                    assert body == b"%09d" % offset + bytes(size), offset
                    offset += 1
        assert peak_bytes(broker) < memory
        print(f"    {count * size >> 20} MiB through a volume of {volume_mb} MiB, peak memory {peak_bytes(broker) >> 20} MiB")
    finally:
        disk.close()


def open_deleted_files(broker):
    targets = []
    for descriptor in pathlib.Path(f"/proc/{broker.process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            targets.append(str(descriptor.readlink()))
    return [target for target in targets if target.startswith(str(broker.store)) and target.endswith(" (deleted)")]


@test("tier.deleted-files-free-their-space-on-every-member")
def deleted_files(context):
    """Pipelined sends use all flusher threads. The single sends after them leave some of these idle."""
    group = tiered(context, context.work / "bucket", "flushDiskType=SYNC_FLUSH", members=3)
    group.start()
    leader = group.leader()
    loaded(leader)
    assert read_queue(leader, "T", 0)
    end = log_of(leader)["end"]
    offload(leader)
    for member in group.members:
        until("the trim", lambda member=member: log_of(member)["begin"] >= end)
        until("deleted files to be closed", lambda member=member: not open_deleted_files(member))


@test("tier.a-purged-topic-stays-empty-on-every-member")
def purge(context):
    names = NameServer(context)
    group = Group(context, f"namesrvAddr={names.address}")
    group.start()
    leader = group.leader()
    with leader.connect() as client:
        old = [client.call(310, send_ext(topic, 0, "KEYS\1k\2TAGS\1t\2"), b"old") for topic in ("orders", "orders", "other")]
        assert len(bodies(pop(client, "takers", "orders", invisibleTime="100"))) == 2
        until("the route", lambda: names.master("orders"))
        Terminal(context, NAMESRV_ADDR=names.address).run(example("docs/operations/retention.md", "gantry topic purge"))
        assert client.call(310, send_ext("orders", 0, "KEYS\1k\2TAGS\1t\2"), b"new").ext["queueOffset"] == "2"
        assert client.call(290008, {"topic": "absent"}).code == 17
        assert client.call(290008, {"topic": "SCHEDULE_TOPIC_XXXX"}).code == 29
    leader.kill()
    leader.start()
    group.leader()
    group.converge()
    for member in group.members:
        assert read_queue(member, "orders", 0) == {2: b"new"} and read_queue(member, "other", 0) == {0: b"old"}
        with member.connect() as client:
            assert [client.call(33, {"offset": str(int(sent.ext["msgId"][-16:], 16))}).code for sent in old] == [1, 1, 0]
            for kind in "KT":
                query = {"topic": "orders", "key": kind.lower(), "maxNum": "5", "indexType": kind, **ALL_TIMES}
                assert until("the query", lambda query=query, client=client: bodies(client.call(12, query))) == [b"new"]
    with group.leader().connect() as client:
        assert bodies(pop(client, "takers", "orders")) == [b"new"]

# SPDX-License-Identifier: Apache-2.0
"""A user imported from plain_acl.yml may do what RocketMQ 4.9's own permission classes allow."""
import json
import os
import random
import subprocess

from access_tests import REFUSED
from driver import install
from harness.broker import create_topic, pull_ext, send_ext
from harness.namesrv import NameServer
from harness.runner import Speed, test
from harness.tool import gantry
from harness.users import ADMIN, FIRST_USER, MEMBERS
from harness.wait import until
from wire import remoting

TOPICS, GROUPS = ("orders", "orders-old", "pay", "RMQ_SYS_TRACE_TOPIC"), ("billing", "audit")
PERMISSIONS = ("PUB", "SUB", "PUB|SUB", "SUB|PUB", "DENY") * 3 + ("deny", "pub", "Sub", "PUB | SUB", "ANY", "PUB|DENY")
SECRET = "made-up-secret"


def entry(rng, names):
    return rng.choice(("{}={}", "{}= {}", "{} = {}", "' {}={} '", "{}=={}")).format(rng.choice(names), rng.choice(PERMISSIONS))


def account(rng, user):
    def key(name):
        return rng.choice((name,) * 5 + (name.lower(), name[0].upper() + name[1:]))

    lines = [f"accessKey: {user}", f"secretKey: {SECRET}"]
    if rng.random() < 0.5:
        lines.append(f"{key('admin')}: {rng.choice(('true', 'True', 'yes', 'ON', '1', 'false', 'no', 'FALSE', '0'))}")
    if rng.random() < 0.2:
        lines.append("whiteRemoteAddress: 10.1.2.*")
    if rng.random() < 0.15:
        lines.append("<<: *shared")
    else:
        lines += [f"{key(name)}: {rng.choice(PERMISSIONS)}" for name in ("defaultTopicPerm", "defaultGroupPerm")
                  if rng.random() < 0.8]
    for name, names in (("topicPerms", (*TOPICS, "orders*", "x%RETRY%audit")), ("groupPerms", (*GROUPS, "b*"))):
        if rng.random() < 0.65:
            lines.append(f"{key(name)}:")
            lines += [f"  - {entry(rng, names)}" for _ in range(rng.randrange(4))]
            if name == "topicPerms" and rng.random() < 0.2:
                lines.append(f"  - '%RETRY%audit={rng.choice(PERMISSIONS)}'")
    return "  - " + "\n    ".join(lines) + "\n"


def acl_file(seed, users):
    rng = random.Random(seed)
    head = "shared: &shared\n  defaultTopicPerm: PUB\n  defaultGroupPerm: SUB\n"
    head += rng.choice(("", "globalWhiteRemoteAddresses:\n", "globalWhiteRemoteAddresses:\n  - 10.9.9.*\n"))
    return head + "accounts:\n" + "".join(account(rng, user) for user in (*users, users[0]))


def heartbeat(group, topic):
    consumer = {"groupName": group, "consumeType": "CONSUME_PASSIVELY", "messageModel": "CLUSTERING",
                "consumeFromWhere": "CONSUME_FROM_FIRST_OFFSET",
                "subscriptionDataSet": [{"topic": name, "subString": "*"} for name in (topic, "%RETRY%" + group)]}
    return json.dumps({"clientID": "c@1", "producerDataSet": [], "consumerDataSet": [consumer]})


def requests():
    """(request for Gantry, request that decides at RocketMQ). They differ where 4.9 checks nothing."""
    def same(code, ext, body=""):
        return (code, ext, body), (code, ext, body)

    for topic in TOPICS:
        send = (310, send_ext(topic, 0), "x")
        yield send, send
        yield same(10, {"producerGroup": "p", "topic": topic, "defaultTopic": "TBW102", "defaultTopicQueueNums": "4",
                        "queueId": "0", "sysFlag": "0", "bornTimestamp": "1", "flag": "0"}, "x")
        yield (320, {**send_ext(topic, 0), "m": "true"}, ""), send
        query = (12, {"topic": topic, "key": "k", "maxNum": "1", "beginTimestamp": "0", "endTimestamp": "1"}, "")
        yield query, query
        for code in (29, 30, 31):
            yield (code, {"topic": topic, "queueId": "0", "timestamp": "1"}, ""), query
        for group in GROUPS:
            place = {"consumerGroup": group, "topic": topic, "queueId": "0"}
            pull = (11, {**pull_ext(topic, 0, 0), "consumerGroup": group}, "")
            yield pull, pull
            yield same(15, {**place, "commitOffset": "0"})
            yield same(34, {}, heartbeat(group, topic))
            for code in (14, 200050, 200051):
                yield (code, place, ""), pull
            lock = {"consumerGroup": group, "clientId": "c", "mqSet": [{"topic": topic, "brokerName": "b", "queueId": 0}]}
            yield (42, {}, json.dumps(lock)), pull
    for group in GROUPS:
        yield same(35, {"clientID": "c@1", "consumerGroup": group})
        yield same(38, {"consumerGroup": group})
        yield same(36, {"group": group, "offset": "1", "delayLevel": "0"})
        yield same(310, {**send_ext("%RETRY%" + group, 0), "a": group}, "x")
    yield same(17, {"topic": "pay", "defaultTopic": "TBW102", "readQueueNums": "1", "writeQueueNums": "1", "perm": "6",
                    "topicFilterType": "SINGLE_TAG"})
    yield same(215, {"topic": "unused"})
    yield same(200, {}, '{"groupName":"audit"}')
    yield same(207, {"groupName": "unused"})
    yield same(25, {}, "traceOn=true")


def verdicts_of_rocketmq(home, asked):
    lines = "".join(json.dumps({"user": user, "password": SECRET, "code": code, "ext": ext, "body": body}) + "\n"
                    for user, (code, ext, body) in asked)
    done = subprocess.run(["java", "-XX:TieredStopAtLevel=1", f"-Duser.home={home}", "-cp",
                           install.java_classes("java4", ["acl"]), "PlainAclVerdicts", str(home)],
                          input=lines, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr
    return [line == "allowed" for line in done.stdout.splitlines() if line in ("allowed", "denied")]


@test("access.imported-users-have-the-rights-of-rocketmq-4", speed=Speed.HEAVY)
def same_rights(context):
    names = NameServer(context)
    broker = context.broker("authenticationEnabled=true", "authorizationEnabled=true", FIRST_USER, MEMBERS,
                            f"namesrvAddr={names.address}")
    broker.start()
    as_admin = {"env": {**os.environ, "GANTRY_USER": ADMIN[0], "GANTRY_PASSWORD": ADMIN[1]}}
    until("the broker", lambda: gantry(names.address, "user", "list", status=None, **as_admin).returncode == 0)
    with remoting.Connection(broker.address, user=ADMIN) as connection:
        for topic in TOPICS[:-1]:
            create_topic(connection, topic, 1)
    pairs = list(requests())
    for seed, (start, line_end) in enumerate((("", "\n"), ("\ufeff", "\r\n"))):
        users = [f"user-{seed}-{i:02}" for i in range(50)]
        file = context.work / f"home{seed}/conf/plain_acl.yml"
        file.parent.mkdir(parents=True)
        file.write_bytes((start + acl_file(seed, users).replace("\n", line_end)).encode())
        expected = verdicts_of_rocketmq(file.parents[1], [(user, decides) for user in users for _, decides in pairs])
        assert len(expected) == len(users) * len(pairs) and 0.2 < sum(expected) / len(expected) < 0.8
        gantry(names.address, "acl", "import", file, **as_admin)
        verdicts = iter(expected)
        for user in users:
            with remoting.Connection(broker.address, user=(user, SECRET)) as connection:
                for (code, ext, body), _ in pairs:
                    answer = connection.call(code, ext, body.encode())
                    denied = answer.code == REFUSED and f"user {user} " in answer.remark
                    is_allowed = next(verdicts)
                    if code == 10:
                        may_send = is_allowed
                    # Pub implies offset lookups, except where the user's default denies everything.
                    if code in (29, 30, 31) and may_send and not is_allowed:
                        assert not denied or "a rule denies it" in answer.remark, f"{user} of {file}: {code} {ext}: {answer}"
                        continue
                    assert denied != is_allowed, f"{user} of {file}: {code} {ext} {body}: {answer}"

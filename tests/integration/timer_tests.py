# SPDX-License-Identifier: Apache-2.0
"""Messages with a delivery time of their own: each comes once and not before, whoever is killed."""
import random
import struct
import subprocess
import time

from apache_store_tests import ApacheHere
from backup_tests import back_up, restored
from harness.broker import create_topic, pull, send_ext
from harness.group import Group, restart_days_later
from harness.runner import test
from harness.wait import until
from wire import remoting

QUEUES = 4
NOT_FOUND = 19
DAY_MS = 86_400_000


def send_timer(connection, topic, body, due_ms, queue=0):
    return connection.call(310, send_ext(topic, queue, f"TIMER_DELIVER_MS\x01{due_ms}\x02"), body.encode()).code == 0


def arrived(address, topic, queues=QUEUES):
    """Body and store time of everything that is there."""
    found = []
    with remoting.Connection(address, 30) as c:
        for queue in range(queues):
            offset = 0
            while (answer := pull(c, topic, queue, offset)).code != NOT_FOUND:
                if answer.code == 0:
                    found += [(r["body"].decode(), r["storeTimestamp"]) for r in remoting.decode_records(answer.body)]
                offset = int(answer.ext["nextBeginOffset"])
    return found


def check(address, topic, acknowledged, sent):
    there = arrived(address, topic)
    bodies = [body for body, _ in there]
    early = [(body, at - sent[body]) for body, at in there if at < sent[body]]
    assert not early, f"{len(early)} came too early: {early[:5]}"
    assert len(bodies) == len(set(bodies)), f"{len(bodies) - len(set(bodies))} came twice"
    assert acknowledged <= set(bodies), f"{len(acknowledged - set(bodies))} of {len(acknowledged)} are missing"
    return len(bodies)


@test("timer.a-refusal-blames-the-switch-only-if-it-is-off")
def switched_off(context):
    for enabled in ("false", "true"):
        broker = context.broker(f"timerWheelEnable={enabled}", store=enabled)
        broker.start()
        broker.create_topic("Timers")
        with broker.connect() as c:
            answer = c.call(310, send_ext("Timers", 0, "TIMER_DELAY_SEC\x01999999999\x02"), b"too late")
        assert answer.code != 0 and ("timerWheelEnable" in answer.remark) == (enabled == "false"), answer


@test("timer.the-leader-is-killed-again-and-again")
def killed_leaders(context):
    group = Group(context)
    group.start()
    group.leader().create_topic("Timers")
    rng = random.Random(7)
    acknowledged, sent = set(), {}
    for round_number in range(4):
        leader = group.leader()
        with remoting.Connection(leader.address, 30) as c:
            for i in range(2500):
                body = f"{round_number}-{i}"
                sent[body] = int(time.time() * 1000) + rng.randrange(1, 12000)
                if send_timer(c, "Timers", body, sent[body], i % QUEUES):
                    acknowledged.add(body)
        leader.kill()  # some are due at this moment
        group.leader()
        leader.start()
    group.converge()
    last = max(sent.values())
    until("all timers", lambda: time.time() * 1000 > last + 1000 and len(arrived(group.leader().address, "Timers")) >= len(acknowledged), 60)
    group.converge()
    for member in group.members:
        count = check(member.address, "Timers", acknowledged, sent)
    print(f"  {len(acknowledged)} timers were acknowledged, {count} came: lost 0, early 0, twice 0")
    group.equal_logs()


@test("apache-store.timers-there-and-back")
def apache_store(context):
    """What waits at RocketMQ comes here, what waits here comes there, and nothing comes twice."""
    ours = context.broker("mappedFileSizeCommitLog=67108864")
    apache = ApacheHere(context.work)
    sent = {}

    def send_all(address, name, delays):
        with remoting.Connection(address, 30) as c:
            for i, delay in enumerate(delays):
                body = f"{name}{i}"
                sent[body] = int(time.time() * 1000) + delay
                assert send_timer(c, "Move", body, sent[body], i % QUEUES)

    def wait_for(address, bodies):
        until(f"{bodies} of {address}", lambda: bodies <= {body for body, _ in arrived(address, "Move")}, 90)

    try:
        apache.start()
        with remoting.Connection(apache.broker, 30) as c:
            create_topic(c, "Move")
        send_all(apache.broker, "there", [2000, 50_000, 90_000])
        wait_for(apache.broker, {"there0"})
        apache.stop_all()

        ours.start()
        assert "taking over 2 pending timer messages" in ours.log_text()
        ours.kill()  # at once: nothing is in a snapshot yet
        ours.start()
        send_all(ours.address, "here", [60_000, 2000])
        wait_for(ours.address, {"here1", "there1"})
        ours.stop()

        back = ApacheHere(context.work)
        back.start()
        apache = back
        wait_for(back.broker, {"here0", "there2"})
        back.stop_all()
        ours.start()
        assert check(ours.address, "Move", set(sent), sent) == len(sent)
    finally:
        apache.kill()


@test("apache-store.rolled-timers-come-once")
def rolled(context):
    """RocketMQ writes a timer again every few days, here every three seconds. Each comes once, whatever happens next."""
    ours = context.broker("mappedFileSizeCommitLog=67108864")
    apache = ApacheHere(context.work)
    apache.settings = ("timerRollWindowSlot=3",)
    try:
        apache.start()
        with remoting.Connection(apache.broker, 30) as c:
            create_topic(c, "Move")
            sent = {f"rolled{i}": int(time.time() * 1000) + 60_000 + 1000 * (i // 2) for i in range(4)}
            assert all(send_timer(c, "Move", body, due) for body, due in sent.items())
            until("two copies of each", lambda: int(c.call(30, {"topic": "rmq_sys_wheel_timer", "queueId": "0"}).ext["offset"]) >= 12, 60)
        apache.stop_all()
    finally:
        apache.kill()
    restarted, killed = (context.broker("mappedFileSizeCommitLog=67108864", store=name) for name in ("restarted", "killed"))
    for broker, end in ((restarted, restarted.stop), (killed, killed.kill)):  # a stop writes the timers again, for RocketMQ
        subprocess.run(["cp", "-aT", "--sparse=always", ours.store, broker.store], check=True)
        broker.start()
        end()
        broker.start()
    # As if RocketMQ's clock had passed them while they were still in its backlog.
    behind = context.broker("mappedFileSizeCommitLog=67108864", store="behind")
    subprocess.run(["cp", "-aT", "--sparse=always", ours.store, behind.store], check=True)
    with open(behind.store / "config/timercheck", "r+b") as checkpoint:
        checkpoint.write(struct.pack(">qqq", max(sent.values()) + 1000, 0, 4))
    behind.start()
    ours.start()
    back_up(ours, context.work / "backup")
    brokers = {"left alone": ours, "restarted": restarted, "killed": killed, "behind": behind,
               "restored": restored(context, context.work / "backup", "mappedFileSizeCommitLog=67108864").leader()}
    sent["last"] = max(*sent.values(), int(time.time() * 1000)) + 3000
    for broker in brokers.values():
        with remoting.Connection(broker.address, 30) as c:
            assert send_timer(c, "Move", "last", sent["last"])
    for broker in brokers.values():
        until("the last timer", lambda: "last" in dict(arrived(broker.address, "Move")), 90)
    came = {name: sorted(body for body, _ in arrived(broker.address, "Move")) for name, broker in brokers.items()}
    assert came == dict.fromkeys(brokers, sorted(sent)), came


@test("apache-store.timers-that-were-delivered-do-not-go-back")
def delivered(context):
    """More of them than a stop would write again."""
    ours, apache, count = context.broker("mappedFileSizeCommitLog=67108864", "flushDiskType=SYNC_FLUSH"), ApacheHere(context.work), 10_100

    def next_timer():
        """The offset at which RocketMQ goes on."""
        return struct.unpack_from(">q", (ours.store / "config/timercheck").read_bytes(), 16)[0]

    try:
        apache.start()
        with remoting.Connection(apache.broker, 30) as c:
            create_topic(c, "Move")
            assert all(c.call(310, send_ext("Move", 0, "TIMER_DELAY_SEC\x012\x02"), b"x").code == 0 for _ in range(count))
            until("all timers", lambda: int(c.call(30, {"topic": "Move", "queueId": "0"}).ext["offset"]) >= count, 120)
            now_ms = time.time() * 1000
            until("its checkpoint", lambda: struct.unpack_from(">q", c.call(60).body)[0] > now_ms and next_timer() == count, 60)
        apache.stop_all()
    finally:
        apache.kill()
    for _ in range(2):
        ours.start()
        with ours.connect() as c:
            assert [int(c.call(30, {"topic": topic, "queueId": "0"}).ext["offset"]) for topic in ("Move", "rmq_sys_wheel_timer")] == [count] * 2
        ours.stop()
        assert next_timer() == count


@test("timer.downtime-counts-after-a-restart-and-a-failover")
def downtime(context):
    """The leader stops last, without a majority. The next one writes only the start of its term, which has an old time."""
    group = Group(context, "flushDiskType=SYNC_FLUSH")
    group.start()
    group.leader().create_topic("later", 1)
    with group.leader().connect() as connection:
        assert send_timer(connection, "later", "due", int(time.time() * 1000) + 2 * DAY_MS - 1000)
    group.converge()
    leader = group.leader()
    restart_days_later([*group.followers(leader), leader], 1)
    group.lead(group.followers(group.leader())[0])
    group.converge()
    restart_days_later(group.members, 2)
    group.until("the timer", lambda: arrived(group.leader().address, "later", 1))

# SPDX-License-Identifier: Apache-2.0
"""Somebody who reaches the port of the members, reads a hello and answers it: nothing is lost, nobody ends."""
import socket

from harness.broker import Load, check_acked
from harness.group import Group, Recorder
from harness.peer_frames import HEADER_HELLO, HEADER_MESSAGE, Connection
from harness.runner import test

STRANGER = "5" * 32
FAR = 1 << 40
LAST = (1 << 63) - 1


def membership(*uuids):
    return "".join(f"member={uuid} {number} voter 127.0.0.1:{number}\n" for number, uuid in enumerate(uuids, 1))


def greet(c, uuid):
    """Answers the hello with one that names a group of the two. Returns that group."""
    group = membership(uuid, c.hello[4].decode())
    hello = {n: c.hello[n] for n in (1, 2, 3, 6, 7) if n in c.hello}
    c.send({HEADER_HELLO: hello | {4: uuid, 5: "127.0.0.1:1", 8: 1, 9: 1, 10: group}})
    return group


def attack(port, kinds, uuid=STRANGER):
    """Each message in a connection of its own, behind a hello that names a group of the two."""
    for term, kind, body, data in kinds:
        with Connection(port) as c:
            victim, group = c.hello[4].decode(), greet(c, uuid)
            if kind == 15:
                body = body | {7: group}
            c.send({HEADER_MESSAGE: {1: uuid, 2: victim, 3: term, 4: 1, kind: body}}, data)
            c.until_closed()


def everything(term):
    """Of the terms that follow, and of one that nothing can follow."""
    install = {1: FAR, 2: FAR, 3: FAR, 4: {1: term, 2: 0}, 5: 0, 6: 0}
    end = {1: term + 5, 2: FAR}
    return [
        (term + 4, 15, install, b"no snapshot"),                        # install_snapshot
        (term + 5, 10, {1: 0, 2: 1, 3: end, 4: end}, b""),              # vote_request, as after a transfer
        (term + 5, 12, {1: FAR, 2: FAR, 3: term, 4: FAR, 5: FAR}, b""),  # append
        (term + 6, 17, {}, b""),                                        # timeout_now
        (1 << 59, 13, {1: 0}, b""),                                     # append_answer
        (LAST, 13, {1: 0}, b""),
    ]


def filled(group):
    leader = group.leader()
    leader.create_topic("T")
    load = Load(leader, "T")
    load.run(200)
    load.drain()
    return load


def check_unharmed(group, load, terms):
    for member in group.members:
        assert member.process.poll() is None, "the process has ended"
        assert group.node(member)["memberUuid"] != STRANGER
    group.converge()
    for member in group.members:
        check_acked(member, "T", load.acked)
        assert member.request("GET", "/v1/raft")[1]["term"] == terms[member], "a stranger has changed the term"
        member.kill()
    for member in group.members:
        member.start()
    group.converge()
    for member in group.members:
        check_acked(member, "T", load.acked)


def terms_of(group):
    return {member: member.request("GET", "/v1/raft")[1]["term"] for member in group.members}


@test("stranger.a-set-of-one-listens-to-nobody")
def set_of_one(context):
    group = Group(context, "flushDiskType=SYNC_FLUSH", members=1)
    group.start()
    load = filled(group)
    terms = terms_of(group)
    attack(group.members[0].raft_port, everything(terms[group.members[0]]))
    check_unharmed(group, load, terms)


@test("stranger.a-set-of-three-listens-to-members-only")
def set_of_three(context):
    group = Group(context, "flushDiskType=SYNC_FLUSH")
    group.start()
    load = filled(group)
    group.converge()
    terms = terms_of(group)
    for member in group.members:
        attack(member.raft_port, everything(terms[member]))
    check_unharmed(group, load, terms)


@test("stranger.a-broker-alone-opens-no-port-until-somebody-is-to-join")
def alone(context):
    group = Group.of_one(context)
    group.start()
    lonely = group.members[0]

    def listens():
        with socket.socket() as s:
            return s.connect_ex(("127.0.0.1", lonely.raft_port)) == 0

    assert not listens()
    load = filled(group)
    terms = terms_of(group)
    group.add_empty()
    status, answer, _ = lonely.request("PUT", "/v1/members", {"address": group.members[1].raft_address})
    assert status == 503 and "connecting to" in answer["error"], (status, answer)
    assert listens(), "somebody is to join"
    attack(lonely.raft_port, everything(terms[lonely]))
    group.members[1].start()
    group.join(group.members[1])
    group.converge()
    assert lonely.request("GET", "/v1/raft")[1]["term"] == terms[lonely], "it still leads its term"
    for member in group.members:
        check_acked(member, "T", load.acked)
    lonely.stop()
    lonely.start()
    assert listens(), "it is one of two"
    group.converge()


@test("stranger.an-empty-store-is-invited-where-it-asks")
def empty_store(context):
    """Somebody who is no member invites a store that waits to be joined, and then the broker set does."""
    group = Group.of_one(context)
    group.start()
    load = filled(group)
    terms = terms_of(group)
    waiting = group.add_empty()
    waiting.start()
    attack(waiting.raft_port, everything(0))
    raft = waiting.request("GET", "/v1/raft")[1]
    assert (raft["term"], raft["leader"], raft["end"]) == (0, "", 0), raft
    group.join(waiting)
    assert terms_of(group) == {m: terms[group.members[0]] for m in group.members}
    group.converge()
    check_acked(waiting, "T", load.acked)


@test("stranger.a-secret-is-brought-in-member-by-member")
def secret(context):
    """A set without a secret gets one under load; then whoever does not know it is kept out, even with a member's uuid."""
    group = Group(context, "flushDiskType=SYNC_FLUSH")
    group.start()
    group.leader().create_topic("T")
    group.converge()
    path = context.work / "secret"
    path.write_text("0123456789abcdef0123456789abcdef\n")

    def requires(member):
        return member.request("GET", "/v1/raft")[1]["transport"]["proofsRequired"]

    with Recorder(group, "T") as recorder:
        for member in group.members:
            recorder.more(50)
            assert not any(requires(m) for m in group.members), "a member without the secret would be lost"
            member.stop()
            member.settings.append(f"raftSecretFile={path}")
            member.start()
            group.until("the member to be ready", lambda: group.readiness(member)[0] == 200)
        group.until("all to ask for proofs", lambda: all(requires(m) for m in group.members))
        recorder.more(50)
        gone = group.followers(group.leader())[0]
        uuid = group.uuid(gone)
        gone.stop()
        others = group.alive()
        terms = {m: m.request("GET", "/v1/raft")[1]["term"] for m in others}
        for member in others:
            attack(member.raft_port, everything(terms[member]), uuid)
            assert "does not prove that it knows the secret" in member.log_text()
        recorder.more(50)
        assert {m: m.request("GET", "/v1/raft")[1]["term"] for m in others} == terms
        gone.settings.remove(f"raftSecretFile={path}")
        gone.start()
        group.until("the refusal to be logged", lambda: "does not prove that it knows the secret" in gone.log_text())
        assert group.readiness(gone)[0] == 503
        gone.stop()
        gone.settings.append(f"raftSecretFile={path}")
        gone.start()
        recorder.more(50)
    group.converge()
    for member in group.members:
        check_acked(member, "T", recorder.acked)

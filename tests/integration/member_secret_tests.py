# SPDX-License-Identifier: Apache-2.0
"""The member secret that access control derives from the brokers' credentials, and how it changes member by member."""
from harness.broker import BINARIES, check_acked
from harness.group import Group, Recorder
from harness.peer_frames import HEADER_HELLO, Connection, fields
from harness.rolling import earlier_binaries
from harness.runner import Speed, test
from harness.users import FIRST_USER, MEMBERS
from stranger_tests import attack, everything, terms_of
from upgrade_tests import requires_proofs

HEADER_PROOF = 4
# The recorder has no credentials.
SECURED = ("authenticationEnabled=true", "anonymousAllowed=true", FIRST_USER, MEMBERS, "forwardAfterStopMillis=0")
OTHER_MEMBERS = 'innerClientAuthenticationCredentials={"accessKey":"brokers","secretKey":"another-password"}'


def started(context, *settings, binaries=BINARIES):
    group = Group(context, *settings)
    for member in group.members:
        member.binaries = binaries
    group.start()
    group.leader().create_topic("T")
    group.converge()
    return group


def restart(group, recorder, member, *settings, binaries=BINARIES):
    """Ends when the member is connected to both others again."""
    member.stop()
    member.settings += settings
    member.binaries = binaries
    member.start()
    group.until(
        "all connections", lambda: all(m.request("GET", "/v1/raft")[1]["transport"]["connectedPeers"] == 2 for m in group.members)
    )
    group.until("the member to be ready", lambda: group.readiness(member)[0] == 200)
    recorder.more(10)


def check_kept(group, recorder):
    group.converge()
    for member in group.members:
        check_acked(member, "T", recorder.acked)


def check_strangers_are_refused(group):
    """Even with the uuid of a member that is down."""
    gone = group.followers(group.leader())[0]
    uuid = group.uuid(gone)
    terms = terms_of(group)
    gone.stop()
    for member in group.alive():
        attack(member.raft_port, everything(terms[member]), uuid)
        assert "does not prove that it knows the secret" in member.log_text()
        assert member.request("GET", "/v1/raft")[1]["term"] == terms[member]
    gone.start()


@test("member-secret.follows-access-control-member-by-member", speed=Speed.LONG)
def member_by_member(context):
    """Access control goes on, gets other credentials, goes off and on again, and gets a raftSecretFile."""
    group = started(context)
    path = context.work / "secret"
    path.write_text("0123456789abcdef0123456789abcdef\n")
    with Recorder(group, "T", pause=0.005) as recorder:
        for settings, is_required in ((SECURED, True), ((OTHER_MEMBERS,), True), (("authenticationEnabled=false",), False),
                                      (("authenticationEnabled=true",), True), ((f"raftSecretFile={path}",), True)):
            for member in group.members:
                restart(group, recorder, member, *settings)
            group.until("the new rule", lambda wanted=is_required: {requires_proofs(m) for m in group.members} == {wanted})
            remembered = int(is_required and str(path) not in settings[0])
            group.until("former secrets to be forgotten", lambda count=remembered: all(
                len((m.store / "raft" / "member-secrets").read_text().split()) == count for m in group.members))
    check_kept(group, recorder)


@test("member-secret.keeps-strangers-out")
def strangers(context):
    group = started(context, *SECURED)
    group.until("all to ask for proofs", lambda: all(requires_proofs(m) for m in group.members))
    check_strangers_are_refused(group)
    other = group.add_empty()
    other.settings.append(OTHER_MEMBERS)
    other.start()
    group.until("the refusal", lambda: "has a different secret" in other.log_text())
    assert other.request("GET", "/v1/raft")[1]["transport"]["connectedPeers"] == 0

    # A proof would let the caller guess the password offline.
    with Connection(group.members[0].raft_port) as caller:
        caller.send(
            {HEADER_HELLO: {n: caller.hello[n] for n in (1, 2, 3, 6, 7)} | {4: "5" * 32, 5: "127.0.0.1:1", 8: 1, 18: "n" * 32}}
        )
        assert not any(HEADER_PROOF in fields(header) for header in caller.until_closed())


@test("upgrade.with-access-control-and-back", speed=Speed.LONG)
def upgrade(context):
    earlier = earlier_binaries()
    group = started(context, *SECURED, binaries=earlier)
    level = int(group.until("the feature level", lambda: group.members[0].metric("gantry_state_feature_level")))
    with Recorder(group, "T", pause=0.005) as recorder:
        for member in group.members:
            restart(group, recorder, member, f"maxFeatureLevel={level}")
        check_strangers_are_refused(group)
        for member in group.members:
            restart(group, recorder, member, binaries=earlier)
        for member in group.members:
            restart(group, recorder, member, "maxFeatureLevel=0")
        group.until("all to ask for proofs", lambda: all(requires_proofs(m) for m in group.members))
    check_kept(group, recorder)

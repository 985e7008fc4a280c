# SPDX-License-Identifier: Apache-2.0
"""Upgrades that are undone after every member has run this build; the earlier release is in GANTRY_EARLIER_BIN_DIR."""

import subprocess

from acknowledged import Acknowledged
from finalize_tests import level_of, newest_level
from harness.broker import BINARIES, StartError, check_acked
from harness.rolling import RollingSet, earlier_binaries
from harness.runner import Skip, Speed, test
from harness.sites import Site
from harness.stores import back_up, filled
from harness.tiered_sets import PLACE, SETTINGS, fill_files, recovery_point
from harness.tiered_sets import Site as TieredSite
from harness.tool import gantry
from harness.transactions import NO_CHECKS
from upgrade_tier_tests import offload_step



def set_release(member, binaries, level):
    member.settings = [setting for setting in member.settings if not setting.startswith("maxFeatureLevel=")]
    member.settings.append(f"maxFeatureLevel={level:.0f}")
    member.binaries = binaries


def roll(rolling, binaries, kill=False):
    leader = rolling.group.leader()
    for member in sorted(rolling.group.members, key=lambda m: m is leader):
        set_release(member, binaries, rolling.level)
        rolling.restart(member, binaries, kill)
        rolling.recorder.more(20)


def earlier_gantry(*words, env):
    command = [earlier_binaries() / "gantry", *words, "--broker", "broker-a"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120, env=env)
    assert done.returncode == 0, done


def restore_with_earlier(group, *source, env):
    [member] = group.members
    member.binaries = earlier_binaries()
    earlier_gantry("restore", *source, "--to", member.store, env=env)
    group.start()
    return group.leader()


def log_files(member):
    return {path.name: path.read_bytes() for path in (member.store / "commitlog").iterdir()}


@test("upgrade.every-member-back-again-and-finalized", speed=Speed.LONG)
def back_again_and_finalized(context):
    rolling = RollingSet(context)
    group, names = rolling.group, rolling.namesrv.address
    with rolling:
        rolling.live("before")
        roll(rolling, BINARIES)
        newest = newest_level(group.leader())
        if newest == rolling.level:
            raise Skip("the earlier release has the same feature level")
        rolling.live("upgraded")
        roll(rolling, rolling.earlier)
        rolling.live("rolled-back")
        roll(rolling, BINARIES, kill=True)
        rolling.live("upgraded-again")

        member = group.followers(group.leader())[0]
        set_release(member, rolling.earlier, rolling.level)
        rolling.restart(member, rolling.earlier, kill=True)
        said = gantry(names, "cluster", "finalize", status=1).stderr
        assert f"member {member.raft_address} runs an older release: upgrade it first" in said, said
        assert group.ask_leader("POST", "/v1/raft/finalize")[0] == 409
        rolling.live("not-finalized")
        set_release(member, BINARIES, rolling.level)
        rolling.restart(member, BINARIES)
        assert f"rose from {rolling.level:.0f} to {newest}" in gantry(names, "cluster", "finalize", "--yes").stdout
        rolling.live("finalized", newest)

        member = group.followers(group.leader())[0]
        member.stop()
        before = log_files(member)
        set_release(member, rolling.earlier, rolling.level)
        try:
            member.start()
        except StartError as error:
            assert f"feature level {newest}" in error.output and "this member needs a newer release" in error.output, error.output
        else:
            raise AssertionError("the earlier release runs on a finalized store")
        assert log_files(member) == before, "the refused rollback has changed the log"
        set_release(member, BINARIES, rolling.level)
        member.start()
        rolling.live("after-the-refusal", newest)
    rolling.check()


@test("upgrade.a-single-broker-and-a-new-set-go-back", speed=Speed.LONG)
def single(context):
    earlier = earlier_binaries()
    old, added = context.broker(store="old"), context.broker(store="added")
    old.binaries = earlier
    old.start()
    acked = {old: filled(old, 20, "before"), added: Acknowledged()}
    level = RollingSet.level_of(old)
    for step, binaries in enumerate((BINARIES, earlier, BINARIES, earlier)):
        for broker in (old, added):
            broker.stop() if step == 1 else broker.kill()
            set_release(broker, binaries, level)
            broker.start()
            acked[broker].update(filled(broker, 20, f"step{step}-"))
            check_acked(broker, "T", acked[broker])
            assert RollingSet.level_of(broker) == level


@test("upgrade.the-bucket-and-the-backups-go-back", speed=Speed.LONG)
def bucket_and_backups(context):
    """The earlier release goes on with the objects that this build has written, and restores them."""
    site, place = TieredSite(context), context.work / "backup"
    rolling = RollingSet(context, *SETTINGS, f"tierPlace={PLACE}", NO_CHECKS, inside=site.inside)
    group = rolling.group

    def copy_everything():
        fill_files(group.leader(), 2)
        recovery_point(group.leader())
        back_up(group.leader(), place, env=site.s3.variables)

    with rolling:
        rolling.live("before")
        roll(rolling, BINARIES)
        offload_step(rolling, "upgraded")
        copy_everything()
        roll(rolling, rolling.earlier)
        offload_step(rolling, "rolled-back")
        recovery_point(group.leader())
        earlier_gantry("backup", place, "--from", group.leader().address, env=site.s3.variables)
        roll(rolling, BINARIES)
        offload_step(rolling, "upgraded-again")
    rolling.check()
    gantry(rolling.namesrv.address, "tier", "check", "--read", env=site.s3.variables)
    copy_everything()
    for member in group.members:
        member.stop()
    for source in ((PLACE, "--tier"), (place,)):
        copy = restore_with_earlier(site.group(NO_CHECKS, "forwardAfterStopMillis=0"), *source, env=site.s3.variables)
        rolling.check_member(copy)
        copy.stop()


@test("upgrade.two-sites-go-back-after-a-switch", speed=Speed.LONG)
def two_sites(context):
    earlier = earlier_binaries()
    east, west = (Site(context, name) for name in ("east", "west"))
    [first] = east.add_set(west, "primary", "forwardAfterStopMillis=0").members
    [second] = west.add_set(east, "standby", "forwardAfterStopMillis=0").members
    for member in (first, second):
        member.binaries = earlier
        member.start()
    east.await_state("primary")
    acked, level = filled(east.group.leader(), 20, "before"), level_of(first)

    def restart(member, binaries, primary, standby):
        member.kill()
        set_release(member, binaries, level)
        member.start()
        primary.await_state("primary")
        acked.update(filled(primary.group.leader(), 20, f"m{len(acked)}-"))
        standby.await_copy_of(primary)

    restart(first, BINARIES, east, west)
    if newest_level(first) == level:
        raise Skip("the earlier release has the same feature level")
    east.wait("the standby's report", lambda: east.status().get("peerState") == "following")
    status, answer, _ = first.request("POST", "/v1/raft/finalize")
    assert status == 409 and "site west runs an older release" in answer["error"], answer
    restart(second, BINARIES, east, west)
    west.take_over_from(east)
    restart(second, earlier, west, east)
    restart(first, earlier, west, east)
    east.take_over_from(west)
    check_acked(east.front(), "T", acked)
    assert level_of(first) == level_of(second) == level

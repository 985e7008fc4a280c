# SPDX-License-Identifier: Apache-2.0
"""A broker starts with the store of a member that was removed earlier."""
import shutil

from harness.broker import Load, check_acked
from harness.disk import SmallDisk
from harness.group import Group
from harness.runner import test


def one_removed(context, *settings, knows_it):
    """A set that has had three members, the stopped broker of the third, its uuid, and what was acknowledged."""
    group = Group(context, "setRemovedStoreAside=true", *settings)
    group.start()
    group.leader().create_topic("T")
    load = Load(group.leader(), "T")
    load.run(300)
    load.drain()
    group.converge()
    former = group.followers(group.leader())[0]
    uuid = group.uuid(former)
    if not knows_it:
        former.kill()
    group.remove(uuid)
    if knows_it:
        former.stop()
    return group, former, uuid, load.acked


def candidates(group):
    return group.ask_leader("GET", "/v1/members")[1]["candidates"]


def aside(former):
    return sorted(former.store.parent.glob(former.store.name + ".removed-*"))


def is_set_aside(context, knows_it):
    group, former, uuid, acked = one_removed(context, knows_it=knows_it)
    assert not aside(former), "before its next start"
    log_file = next((former.store / "commitlog").glob("0*"))
    with open(log_file, "rb") as file:
        begin = file.read(100_000)
    former.start()
    group.until("its second start", lambda: "is serving" in former.log_text().partition("is set aside")[2])
    candidate = group.until("a candidate", lambda: candidates(group))[0]
    assert candidate["uuid"] != uuid and not candidate["formed"], candidate
    assert [path.name for path in aside(former)] == [f"{former.store.name}.removed-{uuid}"]
    with open(aside(former)[0] / "commitlog" / log_file.name, "rb") as file:
        assert file.read(len(begin)) == begin
    group.join(former)
    group.converge()
    check_acked(former, "T", acked)
    for member in group.members:
        member.stop()
        member.start()
        group.converge()
    assert sum(len(aside(member)) for member in group.members) == 1, "a member has set its store aside"


@test("members.the-store-of-a-removed-member-is-set-aside")
def knows(context):
    is_set_aside(context, knows_it=True)


@test("members.the-store-of-a-removed-member-that-never-heard-of-it")
def never_heard(context):
    is_set_aside(context, knows_it=False)


@test("members.the-store-of-a-removed-member-joins-as-it-is-if-it-cannot-be-renamed")
def cannot_be_renamed(context):
    group, former, uuid, acked = one_removed(context, knows_it=False)
    (former.store.parent / f"{former.store.name}.removed-{uuid}" / "in-the-way").mkdir(parents=True)
    former.start()
    group.until("its second start", lambda: "is serving" in former.log_text().partition("can only rejoin with its existing data")[2])
    assert group.until("a candidate", lambda: candidates(group))[0]["uuid"] == uuid
    group.join(former)
    group.converge()
    check_acked(former, "T", acked)


@test("members.the-store-of-a-removed-member-joins-as-it-is-behind-a-symbolic-link")
def behind_a_link(context):
    group, former, uuid, acked = one_removed(context, knows_it=False)
    former.store.symlink_to(former.store.rename(context.work / "elsewhere"))
    former.start()
    assert group.until("a candidate", lambda: candidates(group))[0]["uuid"] == uuid
    assert "is a symbolic link" in former.log_text() and not aside(former)
    group.join(former)
    group.converge()
    check_acked(former, "T", acked)


@test("members.the-store-of-a-removed-member-joins-as-it-is-on-a-small-disk")
def no_room(context):
    group, former, uuid, acked = one_removed(context, "mappedFileSizeCommitLog=8388608", knows_it=False)
    disk = SmallDisk(context.work, 64)
    try:
        former.store = shutil.copytree(former.store, disk.path / "store")
        (disk.path / "ballast").write_bytes(bytes(max(0, (36 << 20) - shutil.disk_usage(disk.path).used)))
        former.start()
        assert group.until("a candidate", lambda: candidates(group))[0]["uuid"] == uuid
        assert "diskMaxUsedSpaceRatio" in former.log_text() and not aside(former)
        group.join(former)
        group.converge()
        check_acked(former, "T", acked)
    finally:
        former.kill()
        disk.close()


@test("members.the-store-of-a-removed-member-stays-if-an-empty-one-would-form-a-second-set")
def no_way_back(context):
    group, former, uuid, _ = one_removed(context, knows_it=False)
    former.settings = [setting for setting in former.settings if not setting.startswith("raftInitialMembers=")]
    former.start()
    group.until("the reason", lambda: "raftInitialMembers lists no member" in former.log_text())
    assert group.uuid(former) == uuid and not aside(former)


@test("members.the-store-of-a-removed-member-after-all-other-disks-were-lost")
def all_others_replaced(context):
    (context.work / "secret").write_text("a-secret-of-enough-characters\n")
    group, former, uuid, acked = one_removed(context, f"raftSecretFile={context.work}/secret", knows_it=False)
    group.add_empty().start()
    group.join(group.members[-1])
    for member in [member for member in group.members[:3] if member is not former]:
        lost = group.uuid(member)
        member.kill()
        shutil.rmtree(member.store)
        member.start()
        assert group.ask_leader("PUT", "/v1/members", {"uuid": group.until("its uuid", lambda: candidates(group))[0]["uuid"]})[0] == 200
        group.remove(lost)
        group.join(member)
    former.start()
    group.until("its second start", lambda: "is serving" in former.log_text().partition("is set aside")[2])
    assert [path.name for path in aside(former)] == [f"{former.store.name}.removed-{uuid}"]
    group.join(former)
    group.converge()
    check_acked(former, "T", acked)

# SPDX-License-Identifier: Apache-2.0
"""Fills a broker's store, backs it up and restores it."""
from harness.broker import Load
from harness.group import Group
from harness.session import Session
from harness.tool import gantry
from harness.wait import until

NOBODY = "127.0.0.1:1"


def filled(broker, count=2000, tag="m"):
    load = Load(broker, "T", size=5000, tag=tag)
    load.run(count)
    load.drain()
    return load.acked


def back_up(broker, place, *words, **options):
    return gantry(NOBODY, "backup", place, "--broker", "broker-a", "--from", broker.address, "--json", *words, **options)


def restore(place, store, **options):
    return gantry(NOBODY, "restore", place, "--broker", "broker-a", "--to", store, **options)


def restored(context, place, *settings, **options):
    """A running set of one."""
    group = Group.of_one(context, *settings)
    group.members[0].store = context.work / "restored"
    restore(place, group.members[0].store, **options)
    group.start()
    return group


def delete_old_files(group, leader):
    """Whoever needs the log from its first byte on needs a snapshot afterwards."""
    def begins_later():
        client.run_retention()
        return group.node(leader)["log"]["begin"] > 0

    with Session(leader.address) as client:
        until("the first log files to be deleted", begins_later)

# SPDX-License-Identifier: Apache-2.0
"""Sites that do not match are refused with the cause, and nothing is overwritten."""

import shutil

from harness.broker import check_acked
from harness.codes import Request, Response
from harness.runner import Speed, test
from harness.session import call_once
from harness.sites import LINK, Site, start_error, two_sites
from harness.stores import filled
from harness.users import FIRST_USER


@test("standby.refuses-settings-that-do-not-match", speed=Speed.LONG)
def settings(context):
    east, west = Site(context, "east"), Site(context, "west")
    east.add_set(west, "primary", "authenticationEnabled=true", FIRST_USER).start()
    east.await_state("primary")
    for setting, cause in {
        "brokerClusterName=other": "foreign cluster DefaultCluster",
        "mappedFileSizeCommitLog=8388608": "mappedFileSizeCommitLog is 4194304 at site east",
        'siteCredentials={"username":"link","password":"wrong-password"}': "siteCredentials",
        f"siteTrustCertPath={west.authority.path}": "over TLS",
        "siteName=east": "also named east",
        "authenticationEnabled=false": "weaker access control",
    }.items():
        (standby,) = west.add_set(east, "standby", setting).members
        standby.start()
        west.await_problem(cause)
        assert west.status()["end"] == 0 and cause in west.group.readiness(standby)[1]
        assert "no complete copy" in west.ask("promote", acceptLoss="true").remark
        standby.stop()
        shutil.rmtree(standby.store)
    for setting, cause in {"siteCredentials=": "needs siteCredentials", "tlsServerMode=disabled": "needs TLS"}.items():
        assert cause in start_error(west.add_set(east, "standby", setting).members[0])


@test("standby.refuses-two-standbys-two-primaries-and-other-data", speed=Speed.LONG)
def roles(context):
    east, west = Site(context, "east"), Site(context, "west")
    for site, peer in ((east, west), (west, east)):
        site.add_set(peer, "standby").start()
    for site in (east, west):
        site.await_problem("set siteRole=primary at one of them")
    east.kill()
    east.add_set(west, "primary").start()
    west.await_copy_of(east)
    west.kill()
    other = context.broker(store=west.group.members[0].store)
    assert "this store is a standby" in start_error(other)
    shutil.rmtree(other.store)
    other.start()
    acked = filled(other, 10)
    other.stop()
    assert "has other data" in start_error(west.group.members[0])
    west.add_set(east, "primary").start()
    for site in (east, west):
        site.await_problem("foreign broker set")
        assert site.status()["state"] == "primary"
    assert "foreign broker set" in east.ask("switch", to="west").remark
    check_acked(west.front(), "T", acked)


@test("standby.refuses-strangers-and-malformed-requests-on-the-link", speed=Speed.LONG)
def link(context):
    east, west = two_sites(context)
    address = east.front().address
    for code in (Request.GANTRY_EXCHANGE_SITE_STATUS, Request.GANTRY_OPEN_FEED, Request.GANTRY_READ_FEED):
        assert call_once(address, None, code, begin=0, end=0).code == Response.NO_PERMISSION
    for code, fields, body in (
        (Request.GANTRY_EXCHANGE_SITE_STATUS, {}, b"{"),
        (Request.GANTRY_OPEN_FEED, {"begin": "-1", "end": "0"}, b""),
        (Request.GANTRY_OPEN_FEED, {"begin": "0", "end": "9", "terms": "1,"}, b""),
        (Request.GANTRY_OPEN_FEED, {"begin": "0", "end": "0"}, b"era=x\n"),
        (Request.GANTRY_READ_FEED, {}, b""),
        (Request.GANTRY_READ_FEED, {"era": "other", "from": "0", "to": "9"}, b""),
        (Request.GANTRY_CHANGE_SITE, {"action": "switch", "to": "north"}, b""),
        (Request.GANTRY_CHANGE_SITE, {"action": "other"}, b""),
    ):
        response = call_once(address, LINK, code, body, **fields)
        assert response.code in (Response.SYSTEM_ERROR, Response.SYSTEM_BUSY), (code, fields)
    west.take_over_from(east)

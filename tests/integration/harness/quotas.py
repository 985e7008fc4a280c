# SPDX-License-Identifier: Apache-2.0
"""Sets quotas with raw requests."""

from harness.codes import Request, Response
from harness.session import call_once
from harness.wait import until


def put(broker, kind, name, user=None, **limits):
    return call_once(broker.address, user, Request.GANTRY_SET_QUOTA, {"kind": kind, "name": name, "limits": limits})


def limit(broker, *arguments, **limits):
    until("the feature level", lambda: put(broker, *arguments, **limits).code == Response.SUCCESS)

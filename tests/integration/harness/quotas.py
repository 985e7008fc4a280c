# SPDX-License-Identifier: Apache-2.0
"""Sets quotas with raw requests."""

import json

from harness.wait import until
from wire import remoting

SET_QUOTA = 290011


def put(broker, kind, name, user=None, **limits):
    with remoting.Connection(broker.address, user=user) as client:
        return client.call(SET_QUOTA, {}, json.dumps({"kind": kind, "name": name, "limits": limits}).encode())


def limit(broker, *arguments, **limits):
    until("the feature level", lambda: put(broker, *arguments, **limits).code == 0)

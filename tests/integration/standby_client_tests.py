# SPDX-License-Identifier: Apache-2.0
"""Official clients that list both sites, across a switch, back, and after a promotion."""

import functools
import time

from harness.runner import Speed, test
from harness.sites import two_sites
from harness.steady_clients import RETRY_SOON, TOPICS, grpc_client
from harness.wait import until
from rpc.agent import REMOTING, WAIT_SECONDS, Refused


def across_switches(language, context):
    east, west = two_sites(context, "messageDelayLevel=3s", "transactionCheckInterval=2000")
    sites = (east, west)
    agent = grpc_client(context, language, ";".join(s.names.address if language in REMOTING else s.front().grpc for s in sites))
    admin = east.session()
    for topic, kind in TOPICS.items():
        admin.create_topic(topic, f"+message.type={kind}")
        admin.create_group(topic, groupRetryPolicy=RETRY_SOON)
        admin.create_topic(f"%RETRY%{topic}")
        until("the routes", lambda topic=topic: all(site.names.master(f"%RETRY%{topic}") for site in sites))
    consumers = {topic: agent.consume("push", topic, topic) for topic in TOPICS}

    def expect(topic, ids):
        while ids:
            message = consumers[topic].next()
            if message["body"] != "once" or int(message["attempt"]) > 1:
                ids.discard(message["id"])

    for primary, standby in (sites, sites[::-1]):
        half = agent.send("Halves", "checked at the other site", end="never")
        timer = agent.send("Timed", "due at the other site", due=(int(time.time()) + 8) * 1000)
        sent = {agent.send("Plain", "once")}
        standby.wait("the switch", lambda site=standby: site.accepts("switch", to=site.name))
        end = time.monotonic() + WAIT_SECONDS
        while len(sent) < 50 or primary.status().get("state") != "following":
            assert time.monotonic() < end, primary.listed()
            sent.add(agent.send("Plain", "during the switch"))  # raises if the client reports an error
        expect("Plain", sent)
        expect("Timed", {timer})
        expect("Halves", {half})

    def accepted():
        try:
            return agent.send("Plain", "after the promotion")
        except Refused:
            time.sleep(1)
            return None

    east.kill()
    east.names.kill()
    west.promote()
    expect("Plain", {until("the client to find the promoted site", accepted, WAIT_SECONDS)})


for name in ("java5", "java4", "go-remoting", "java", "go"):
    test(f"standby-clients.{name if name in REMOTING else f'grpc-{name}'}", speed=Speed.HEAVY)(
        functools.partial(across_switches, name))

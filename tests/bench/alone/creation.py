# SPDX-License-Identifier: Apache-2.0
"""Whether the cost of creating queues grows in proportion to their number."""

import statistics
import struct

import markdown
import request_codes as codes
from servers import cpu_seconds, gantries, pids, started
from wire import remoting
from wire.framework import equal, send_ext, wait
from wire.static_topic_tests import item, put_mapping

QUEUES_PER_MESSAGE = 10


def _static_topics(server, broker, count):
    for number in range(count):
        equal(put_mapping(broker, f"static{number}", {0: [item(0)]}, total=1).code, 0, "the creation")
    with remoting.Connection(server.namesrv) as names:
        wait(lambda: names.call(codes.GET_ROUTEINFO_BY_TOPIC, {"topic": f"static{count - 1}"}).code == 0, "the route")


def _light_queues(_server, broker, count):
    def message(first):
        names = ",".join(f"%LMQ%device{first + i}" for i in range(QUEUES_PER_MESSAGE))
        text = remoting.properties_text({"INNER_MULTI_DISPATCH": names}).encode()
        rest = struct.pack(">iiiich", 0, 0, 0, 1, b"x", len(text)) + text
        return struct.pack(">i", 4 + len(rest)) + rest

    batch = b"".join(map(message, range(0, count, QUEUES_PER_MESSAGE)))
    equal(broker.call(codes.SEND_BATCH_MESSAGE, {**send_ext("parent"), "m": "true"}, batch).code, 0, "the batch")


def _cpu_ms(make, create, count):
    with started(make) as (server,), remoting.Connection(server.broker) as broker:
        equal(broker.call(codes.SEND_MESSAGE, send_ext("parent"), b"x").code, 0, "the first send")
        before = sum(map(cpu_seconds, pids(server)))
        create(server, broker, count)
        return 1000 * (sum(map(cpu_seconds, pids(server))) - before)


def measure(options):
    cases = (("static topics", _static_topics, 300), ("light message queues in one batch", _light_queues, 10_000))
    rows = []
    for programs, make in zip(("", ", baseline"), gantries(options, "enableLmq=true", "enableMultiDispatch=true"), strict=False):
        for name, create, count in cases:
            rounds = [[_cpu_ms(make, create, count * factor) for factor in (1, 10)] for _ in range(options.rounds)]
            small, large = map(statistics.median, zip(*rounds, strict=True))
            rows.append([f"{count:,} {name}{programs}", f"{small:.0f}", f"{large:.0f}", f"{large / small:.1f}"])
    text = f"CPU time of a new broker and its NameServer, as medians of {options.rounds} rounds."
    return "\n\n".join(("## Creating queues", text, markdown.table(["created", "ms", "ten times as many, ms", "ratio"], rows)))

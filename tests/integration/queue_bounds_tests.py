# SPDX-License-Identifier: Apache-2.0
"""After a clean stop, a broker with many queues starts from its bounds file."""

from harness.broker import pull, send_ext
from harness.runner import test
from wire import remoting

QUEUES = 300


def send_round(broker, number):
    with broker.connect() as client:
        for queue in range(QUEUES):
            answer = client.call(310, send_ext("wide", queue), b"%d" % number)
            assert (answer.code, answer.ext["queueOffset"]) == (0, str(number)), answer


@test("queue-bounds.offsets-and-messages-survive-stops-and-a-kill")
def restarts(context):
    broker = context.broker()
    broker.start()
    broker.create_topic("wide", QUEUES)
    bounds = broker.store / "consumequeue/gantry.bounds"
    send_round(broker, 0)
    broker.stop()
    outdated = bounds.read_bytes()

    broker.start()
    assert not bounds.exists()
    send_round(broker, 1)
    broker.kill()
    broker.start()
    send_round(broker, 2)
    broker.stop()
    assert "outdated or damaged" not in broker.log_text()

    # An earlier release ignores the file, and leaves it there.
    bounds.write_bytes(outdated)
    broker.start()
    assert "outdated or damaged" in broker.log_text()
    send_round(broker, 3)
    broker.stop()
    broker.start()
    with broker.connect() as client:
        for queue in range(QUEUES):
            records = remoting.decode_records(pull(client, "wide", queue, 0).body)
            assert [record["body"] for record in records] == [b"0", b"1", b"2", b"3"], queue

# SPDX-License-Identifier: Apache-2.0
"""Sends one message after the other by the NameServer's route and says what was acknowledged.

usage: recorder.py NAMESERVER TOPIC QUEUES
Makes the topic. Prints ACK queue offset body, REFUSED reason, each after the milliseconds of a clock of its own. Ends when
its standard input does. A connection is kept until an error; then the route is asked for again.
"""
import json
import os
import sys
import threading
import time

from connect import connect
from harness.broker import send_ext
from wire import remoting

TIMEOUT = 1.0
PAUSE = float(os.environ.get("PAUSE", 0.005))  # between two messages: a load that leaves room for the others
ROUTE, MAKE_TOPIC, SEND = 105, 17, 310


def master(namesrv, topic):
    """The address of the leader of the first broker set, or None."""
    with connect(namesrv, TIMEOUT) as connection:
        answer = connection.call(ROUTE, {"topic": topic})
    if answer.code != 0:
        return None
    brokers = sorted(remoting.lenient_json(answer.body)["brokerDatas"], key=lambda broker: broker["brokerName"])
    return brokers[0]["brokerAddrs"].get("0") if brokers else None


def make_topic(namesrv, topic, queues):
    with connect(master(namesrv, "TBW102")) as connection:
        answer = connection.call(MAKE_TOPIC, {
            "topic": topic, "defaultTopic": "TBW102", "readQueueNums": str(queues), "writeQueueNums": str(queues), "perm": "6",
            "topicFilterType": "SINGLE_TAG", "topicSysFlag": "0", "order": "false"})
    if answer.code != 0:
        raise SystemExit(f"the topic cannot be made: {answer}")


class Sender:
    def __init__(self, namesrv, topic):
        self.namesrv, self.topic = namesrv, topic
        self.connection = None

    def send(self, queue, body, message_group=None):
        """One line about what became of it."""
        properties = f"__SHARDINGKEY\x01{message_group}\x02" if message_group else ""
        try:
            if self.connection is None:
                address = master(self.namesrv, self.topic)
                if address is None:
                    return "REFUSED the route has no master"
                self.connection = connect(address, TIMEOUT)
            answer = self.connection.call(SEND, send_ext(self.topic, queue, properties), body.encode())
        except (OSError, EOFError) as error:
            self.drop()
            return f"REFUSED {error!r}"
        if answer.code == 0:
            return f"ACK {answer.ext['queueId']} {answer.ext['queueOffset']} {body}"
        self.drop()
        return f"REFUSED {answer.code} {json.dumps(answer.remark)}"

    def drop(self):
        if self.connection:
            self.connection.close()
        self.connection = None


def main():
    namesrv, topic, queues = sys.argv[1], sys.argv[2], int(sys.argv[3])
    make_topic(namesrv, topic, queues)
    ending = threading.Event()
    threading.Thread(target=lambda: (sys.stdin.read(), ending.set()), daemon=True).start()
    sender, sent = Sender(namesrv, topic), 0
    while not ending.wait(PAUSE):
        said = sender.send(sent % queues, f"recorder-{sent}")
        print(round(1000 * time.monotonic()), said)
        sent += 1


if __name__ == "__main__":
    main()

# SPDX-License-Identifier: Apache-2.0
"""The remoting client of the integration tests."""
import contextlib
import json
import queue
import socket
import threading
import time

from harness.broker import pull_ext, send_ext
from harness.codes import Request, Response
from harness.transactions import COMMIT
from harness.users import login
from harness.wait import until
from wire import remoting

KEY, TAG, CLIENT, LITE, MESSAGE_ID = "order-17", "paid", "client@1", "one", "7F00000100000000000000000000AAAA"
# The groups of send_ext and pull_ext, and the one that may read without having been created.
PRODUCER, READER, TOOLS = "it_producer", "it_reader", "TOOLS_CONSUMER"
# The properties of a half message.
HALF = {"TRAN_MSG": "true", "PGROUP": PRODUCER}


def common_fields(topic, group):
    """Handlers ignore the fields that they do not know, so most requests share these."""
    now = int(time.time() * 1000)
    return {**pull_ext(topic, 0, 0), "consumerGroup": group, "group": group, "groupName": group, "compareGroup": group,
            "parentTopic": topic, "producerGroup": "producers", "clientId": CLIENT, "timestamp": 0, "bornTime": now,
            "pollTime": 0, "invisibleTime": 1, "initMode": 0, "maxMsgNum": 32}


def encoded(body):
    return b"" if body is None else body if isinstance(body, bytes) else json.dumps(body).encode()


def bodies_of(response):
    return [record["body"] for record in remoting.decode_records(response.body)]


def position_of(sent):
    """Where the log has the message. `sent` is what a send returned."""
    return int(sent["msgId"][-16:], 16)


def call_once(address, user, code, body=None, **fields):
    """One request over a connection of its own."""
    with Session(address, user) as session:
        return session.call(code, body, **fields)


class Session:
    """A connection to a broker or NameServer. It agrees to every request of the server, and keeps all that it receives.

    `call`, `ask` and the methods that begin with `try_` return the response, whatever its code. The others assert success.
    """

    def __init__(self, address, user=None):
        self.connection = remoting.Connection(address, 3600, user)
        self.responses, self.received = queue.SimpleQueue(), []
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with contextlib.suppress(OSError):  # the server may have closed it first
            self.connection.socket.shutdown(socket.SHUT_RDWR)
        self._reader.join()
        self.connection.close()

    def _read(self):
        try:
            while frame := self.connection.read_frame():
                self.received.append((frame.header, frame.body))
                if frame.is_response:
                    self.responses.put(frame)
                elif not frame.header["flag"] & remoting.ONEWAY:
                    agreement = remoting.encode_json(Response.SUCCESS, {}, b"{}", frame.header["opaque"], remoting.RESPONSE)
                    self.connection.send_bytes(agreement)
        except (OSError, EOFError) as error:
            self.responses.put(error)

    # Any request. A body that is not bytes is sent as JSON.

    def call(self, code, body=None, **fields):
        """Raises EOFError or OSError if the connection has ended."""
        self.connection.request(code, {name: str(value) for name, value in fields.items()}, encoded(body))
        response = self.responses.get(timeout=60)
        if isinstance(response, Exception):
            self.responses.put(response)  # for the next call
            raise response
        return response

    def must(self, code, body=None, **fields):
        response = self.call(code, body, **fields)
        assert response.code == Response.SUCCESS, (code, fields, response)
        return response

    def ask(self, code, topic, group=TOOLS, **fields):
        """A request about queue 0 of the topic, with defaults for its other fields."""
        return self.call(code, **{**common_fields(topic, group), **fields})

    def fetch(self, code, **fields):
        """The decoded JSON body of the response."""
        return remoting.lenient_json(self.must(code, **fields).body)

    # Producing. Further keywords are the message's properties.

    def try_send(self, topic, body, queue=0, flag=0, sys_flag=0, **properties):
        fields = send_ext(topic, queue, remoting.properties_text(properties)) | {"f": sys_flag, "h": flag}
        return self.call(Request.SEND_MESSAGE_V2, body, **fields)

    def send_bytes(self, topic, body, **options):
        """A message with only the given properties. Returns the fields of the response."""
        response = self.try_send(topic, body, **options)
        assert response.code == Response.SUCCESS, (topic, response)
        return response.ext

    def send(self, topic, text, **properties):
        """A message with keys, a tag and an id, as applications send them. Returns the fields of the response."""
        marks = {"KEYS": f"{KEY} {text}", "TAGS": TAG, "UNIQ_KEY": MESSAGE_ID}
        return self.send_bytes(topic, text.encode(), **(marks | properties))

    def try_end_transaction(self, half, outcome=COMMIT):
        return self.call(Request.END_TRANSACTION, producerGroup=PRODUCER, tranStateTableOffset=half["queueOffset"], msgId="any",
                         commitOrRollback=outcome, commitLogOffset=position_of(half))

    def recall(self, topic, sent):
        self.must(Request.RECALL_MESSAGE, producerGroup=PRODUCER, topic=topic, recallHandle=sent["recallHandle"])

    # Consuming

    def heartbeat(self, client=CLIENT, consumers=(), producers=()):
        """Joins these groups, without subscriptions."""
        self.must(Request.HEART_BEAT, {"clientID": client, "consumerDataSet": [{"groupName": name} for name in consumers],
                                       "producerDataSet": [{"groupName": name} for name in producers]})

    def try_pull(self, topic, group=TOOLS, queue=0, offset=0):
        return self.ask(Request.PULL_MESSAGE, topic, group, queueId=queue, queueOffset=offset)

    def try_pop(self, topic, group, **fields):
        return self.ask(Request.POP_MESSAGE, topic, group, **fields)

    def read(self, topic):
        """The records of one pull from the start of queue 0; none if it is refused."""
        return remoting.decode_records(self.try_pull(topic).body)

    def bodies(self, topic):
        return [record["body"].decode() for record in self.read(topic)]

    def find_by_key(self, topic, key, count):
        """The bodies."""
        return bodies_of(self.must(Request.QUERY_MESSAGE, topic=topic, key=key, maxNum=count, beginTimestamp=0,
                                   endTimestamp=1 << 60))

    def send_back(self, group, position, delay_level):
        """Level -1 makes it a dead letter."""
        self.must(Request.CONSUMER_SEND_MSG_BACK, group=group, offset=position, delayLevel=delay_level)

    def lock_queue(self, topic, group, client=CLIENT, broker="broker-a", queue=0, code=Request.LOCK_BATCH_MQ):
        queues = [{"topic": topic, "brokerName": broker, "queueId": queue}]
        return self.must(code, {"consumerGroup": group, "clientId": client, "mqSet": queues})

    def unlock_queue(self, topic, group, **where):
        self.lock_queue(topic, group, code=Request.UNLOCK_BATCH_MQ, **where)

    # Offsets

    def commit_offset(self, topic, group, offset, queue=0):
        self.must(Request.UPDATE_CONSUMER_OFFSET, consumerGroup=group, topic=topic, queueId=queue, commitOffset=offset)

    def committed_offset(self, topic, group):
        """Of queue 0; None if the group has none."""
        offset = self.call(Request.QUERY_CONSUMER_OFFSET, consumerGroup=group, topic=topic, queueId=0).ext.get("offset")
        return offset and int(offset)

    def logged_offsets(self):
        """By "topic@group", as far as they are in the log."""
        return self.fetch(Request.GET_ALL_CONSUMER_OFFSET)["offsetTable"]

    def max_offset(self, topic):
        return int(self.must(Request.GET_MAX_OFFSET, topic=topic, queueId=0).ext["offset"])

    # Administration

    def create_topic(self, topic, attributes="", queues=1):
        self.must(Request.UPDATE_AND_CREATE_TOPIC, topic=topic, readQueueNums=queues, writeQueueNums=queues, perm=6,
                  topicFilterType="SINGLE_TAG", attributes=attributes)

    def create_group(self, group, **config):
        self.must(Request.UPDATE_AND_CREATE_SUBSCRIPTIONGROUP, {"groupName": group, **config})

    def forbid_reading(self, topic, group):
        self.must(Request.UPDATE_AND_GET_GROUP_FORBIDDEN, group=group, topic=topic, readable="false")

    def create_user(self, name, entries):
        """With the password of login(name)."""
        def is_created():
            return self.call(Request.AUTH_CREATE_USER, {"password": login(name)[1]}, username=name).code == Response.SUCCESS

        until(f"the user {name}", is_created)
        self.must(Request.AUTH_CREATE_ACL, {"policies": [{"entries": entries}]}, subject=f"User:{name}")

    def set_quota(self, kind, name, **limits):
        self.must(Request.GANTRY_SET_QUOTA, {"kind": kind, "name": name, "limits": limits})

    def configure(self, setting):
        self.must(Request.UPDATE_BROKER_CONFIG, setting.encode())

    def run_retention(self):
        self.must(Request.DELETE_EXPIRED_COMMITLOG)

    def permissions_by_set(self, topic):
        """From a NameServer's route; empty if it has none."""
        response = self.call(Request.GET_ROUTEINFO_BY_TOPIC, topic=topic)
        queues = remoting.lenient_json(response.body)["queueDatas"] if response.code == Response.SUCCESS else []
        return {data["brokerName"]: data["perm"] for data in queues}

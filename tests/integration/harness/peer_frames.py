# SPDX-License-Identifier: Apache-2.0
"""Frames between members of a broker set (docs/internals/protocol/peer.md), for whoever is none."""
import socket
import struct

from harness.wait import WAIT_SECONDS

HEADER_HELLO, HEADER_MESSAGE = 1, 3


def _varint(number):
    number &= (1 << 64) - 1
    out = bytearray()
    while number > 0x7F:
        out.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes(out + bytes([number]))


def message(fields):
    """Protobuf of {field number: int, bytes, text or a dict of the same kind}."""
    out = b""
    for number, value in fields.items():
        if isinstance(value, int):
            out += _varint(number << 3) + _varint(value)
            continue
        data = message(value) if isinstance(value, dict) else value.encode() if isinstance(value, str) else value
        out += _varint(number << 3 | 2) + _varint(len(data)) + data
    return out


def fields(data):
    """{field number: int or bytes}; of a repeated field the last one."""
    result, at = {}, 0

    def varint():
        nonlocal at
        value = shift = 0
        while True:
            byte = data[at]
            at += 1
            value |= (byte & 0x7F) << shift
            shift += 7
            if byte < 0x80:
                return value

    while at < len(data):
        key = varint()
        if key & 7 == 0:
            result[key >> 3] = varint()
            continue
        size = {1: 8, 5: 4}.get(key & 7) or varint()
        result[key >> 3] = data[at:at + size]
        at += size
    return result


class Connection:
    """Dials a member and has read its hello (`hello`: fields by their number)."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=WAIT_SECONDS)
        self.stream = self.socket.makefile("rb")
        self.hello = fields(fields(self.read())[HEADER_HELLO])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stream.close()
        self.socket.close()

    def read(self):
        """The next header; None when the member has closed the connection."""
        try:
            size = self.stream.read(4)
            if len(size) < 4:
                return None
            frame = self.stream.read(struct.unpack(">i", size)[0])
        except ConnectionError:
            return None
        header = struct.unpack(">i", frame[:4])[0]
        return frame[4:4 + header]

    def send(self, header, body=b""):
        data = message(header)
        try:
            self.socket.sendall(struct.pack(">ii", 4 + len(data) + len(body), len(data)) + data + body)
        except ConnectionError:
            pass  # it was closed because of what was sent before

    def until_closed(self):
        """Sends what is no header: when the connection is closed, everything before has been dealt with. Returns the headers that came."""
        self.send({15: 1})
        came = []
        while (header := self.read()) is not None:
            came.append(header)
        return came

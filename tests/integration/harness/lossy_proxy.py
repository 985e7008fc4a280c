# SPDX-License-Identifier: Apache-2.0
"""A proxy that loses the response to a send and resets the connection, as a failing network does.

The Java client 4.9 does not notice an orderly close. It waits for its timeout, and does not retry after that."""

import contextlib
import ctypes
import socket

from harness.forwarder import Forwarder


def _reset(connection):
    """Unlike close(), connecting to AF_UNSPEC acts at once while another thread waits in recv()."""
    unspecified = bytes(16)
    assert ctypes.CDLL(None).connect(connection.fileno(), unspecified, len(unspecified)) == 0


class LossyProxy(Forwarder):
    """`is_response(data)` recognises the responses to sends, of which number `lost` is swallowed.
    `replace`: two byte strings of equal length, for addresses in what the server says."""

    def __init__(self, context, target, is_response=lambda _: False, lost=1, replace=(b"", b"")):
        self.is_response, self.left, self.replace = is_response, lost, replace
        super().__init__(context, "127.0.0.1", lambda: target)

    @property
    def has_lost(self):
        return self.left <= 0

    def _copy(self, source, sink):
        with contextlib.suppress(OSError):
            from_server = sink.getsockname()[1] == self.port
            while data := source.recv(65536):
                if from_server and self.is_response(data):
                    self.left -= 1
                    if self.left == 0:
                        _reset(sink)
                        break
                sink.sendall(data.replace(*self.replace) if from_server else data)
        for end in (source, sink):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

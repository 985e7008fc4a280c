# SPDX-License-Identifier: Apache-2.0
"""An address that leads somewhere else, as one behind NAT or in front of a Kubernetes Service."""
import contextlib
import socket
import threading

from harness.broker import free_port


class Forwarder:
    """Takes connections at `host` and passes their bytes on to the "host:port" that `target` returns for each."""

    def __init__(self, context, host, target):
        self.target = target
        self.port = free_port()
        self.address = f"{host}:{self.port}"
        self.listener = socket.create_server((host, self.port))
        context.processes.append(self)
        self.acceptor = threading.Thread(target=self._accept, daemon=True)
        self.acceptor.start()

    def _accept(self):
        with contextlib.suppress(OSError):  # closed: the end of the test
            while True:
                client, _ = self.listener.accept()
                threading.Thread(target=self._connect, args=(client,), daemon=True).start()

    def _connect(self, client):
        try:
            host, port = self.target().rsplit(":", 1)
            server = socket.create_connection((host, int(port)), 5)
            server.settimeout(None)
        except (OSError, AssertionError):
            client.close()
            return
        for source, sink in ((client, server), (server, client)):
            threading.Thread(target=self._copy, args=(source, sink), daemon=True).start()

    @staticmethod
    def _copy(source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(data)
        for end in (source, sink):  # either end takes the whole connection along
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def kill(self):
        """The thread ends first. Left in accept(), it could get the connections of the next socket with that descriptor."""
        with contextlib.suppress(OSError):
            self.listener.shutdown(socket.SHUT_RDWR)
        self.acceptor.join()
        self.listener.close()

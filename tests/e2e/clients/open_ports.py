# SPDX-License-Identifier: Apache-2.0
"""Prints the ports of those of its arguments, HOST:PORT, that accept a connection."""
import socket
import sys

for address in sys.argv[1:]:
    host, port = address.rsplit(":", 1)
    try:
        socket.create_connection((host, int(port)), timeout=5).close()
    except OSError:
        continue
    print(port)

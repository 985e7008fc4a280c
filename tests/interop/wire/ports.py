# SPDX-License-Identifier: Apache-2.0
"""Reserves loopback ports for test processes that run in parallel."""

import random
import socket

BLOCK_SIZE = 10
# Below the kernel's ephemeral range, so that no outgoing connection takes a port while its server restarts.
FIRST, END = 12000, 32000

_reservations = []


def is_free(port):
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def reserve_block():
    """Returns the first of BLOCK_SIZE free ports. No other test gets them until this process exits."""
    bases = list(range(FIRST, END, BLOCK_SIZE))
    random.SystemRandom().shuffle(bases)
    for base in bases:
        # An abstract socket name has one owner at a time, needs no file, and disappears with its process.
        reservation = socket.socket(socket.AF_UNIX)
        try:
            reservation.bind(f"\0gantry-test-ports-{base}")
        except OSError:
            reservation.close()
            continue
        if all(is_free(base + i) for i in range(BLOCK_SIZE)):
            _reservations.append(reservation)
            return base
        reservation.close()
    raise OSError(f"no {BLOCK_SIZE} consecutive ports between {FIRST} and {END} are free on 127.0.0.1")

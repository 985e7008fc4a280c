# SPDX-License-Identifier: Apache-2.0
"""Assertions that the compatibility tests share."""
import time

from suite import Failure


def expect(what, found, wanted):
    if found != wanted:
        raise Failure(f"{what}: {found!r}, expected {wanted!r}")


def wait_for(what, condition, seconds=60):
    end = time.monotonic() + seconds
    while not (found := condition()):
        if time.monotonic() > end:
            raise Failure(f"timed out after {seconds} s waiting for {what}")
        time.sleep(0.1)
    return found
